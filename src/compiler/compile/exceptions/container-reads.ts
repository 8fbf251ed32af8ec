/** Where the expressions of a policy read lists of containers. An exception for some containers rests on these places. */

import { checkExpression, type Expr, parse, partsOf, rangesIn, selectionOf, types } from '#engine/cel';
import { NEWEST_VERSION } from '#engine/kubernetes';
import { CONTAINER_LISTS, type CompiledValidatingPolicy } from '#engine/policy';
import { memoFor } from '#engine/values';
import { environment, type VariableDeclaration } from '../expressions/compile-expression.ts';

/** A part of an expression that gives containers, or depends on them. Offsets are in UTF-16 units, and `end` is exclusive. */
export interface ContainerRead {
  /** `spec.containers`; `spec.?initContainers`; `has(context.sysctls)`; or `variables.x`, whose own expression has such a part. */
  readonly kind: 'list' | 'optional' | 'test' | 'variable';
  readonly start: number;
  readonly end: number;
  /** The field, or the name of the variable. */
  readonly name: string;
}

/** Finds the reads in an expression of the policy. */
export type ContainerReader = (source: string) => readonly ContainerRead[];

const readers = memoFor<ContainerReader>();

/**
 * Finds where a policy reads lists of containers. It sees them where they are selected or indexed by their name, but
 * not `spec[list]`.
 */
export function containerReader(
  { variables }: CompiledValidatingPolicy,
  lists: readonly string[] = CONTAINER_LISTS,
): ContainerReader {
  return readers(variables, String(lists), () => readerOf(variables, lists));
}

function readerOf(variables: CompiledValidatingPolicy['variables'], lists: readonly string[]): ContainerReader {
  const declared: VariableDeclaration[] = [];
  const dependent = new Set<string>();
  const cache = new Map<string, readonly ContainerRead[]>();
  for (const { name, expression } of variables) {
    const { reads, type } = analysed(expression.source, declared, dependent, lists);
    declared.push(type ? { name, type } : { name });
    if (reads.length > 0) dependent.add(name);
  }
  return (source) => {
    const reads = cache.get(source) ?? analysed(source, declared, dependent, lists).reads;
    cache.set(source, reads);
    return reads;
  };
}

function analysed(
  source: string,
  variables: readonly VariableDeclaration[],
  dependent: ReadonlySet<string>,
  lists: readonly string[],
): { readonly reads: readonly ContainerRead[]; readonly type?: VariableDeclaration['type'] } {
  const env = environment('validation', { params: true, variables, kubernetes: NEWEST_VERSION });
  const parsing = parse(source, env.dialect);
  if (!('parsed' in parsing)) return { reads: [] };
  const result = checkExpression(parsing.parsed, env);
  if (!('checked' in result)) return { reads: [] };
  const rangeOf = rangesIn(parsing.parsed);
  // By their end, since a macro can repeat a part of its call.
  const reads = new Map<number, ContainerRead>();
  for (const part of partsOf(parsing.parsed.expr)) {
    // An exception removes this list as a whole. The others only become shorter.
    if (
      part.kind === 'select' &&
      part.test &&
      part.field === 'sysctls' &&
      lists.includes(part.field) &&
      rootOf(part) !== 'params'
    )
      reads.set(rangeOf(part).end, { kind: 'test', name: part.field, ...rangeOf(part) });

    const { operand, field: name = '' } = selectionOf(part) ?? {};
    if (!operand || (part.kind === 'select' && part.test)) continue;
    const isVariable = operand.kind === 'ident' && operand.name === 'variables';
    if (isVariable ? !dependent.has(name) : !lists.includes(name) || rootOf(operand) === 'params') continue;
    const isOptional = types.isOptional(result.checked.types.get(part.id) ?? types.DYN);
    const range = rangeOf(part);
    reads.set(range.end, { kind: isVariable ? 'variable' : isOptional ? 'optional' : 'list', name, ...range });
  }
  return { reads: [...reads.values()], type: result.checked.type };
}

/** The name at the beginning of a path like `params.?spec.orValue({}).rules[0]`. */
function rootOf(expr: Expr): string | undefined {
  if (expr.kind === 'ident') return expr.name;
  const inner =
    expr.kind === 'select' ? expr.operand : expr.kind === 'call' ? (expr.target ?? expr.args[0]) : undefined;
  return inner && rootOf(inner);
}
