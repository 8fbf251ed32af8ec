/** Expressions that end otherwise in Kubernetes 1.37 than before. Those that it refuses are found by compiling for it. */
import { type CelType, checkExpression, type Expr, partsOf } from '#engine/cel';
import { environment } from '../expressions/compile-expression.ts';
import type { WrittenExpression } from '../expressions/policy-expressions.ts';
import { typedEnvironment } from '../warnings/type-warnings.ts';
import type { Finder, Subject, UpgradeFinding } from './finder.ts';

export const FINDERS_1_37: readonly Finder[] = [
  missingOptionals,
  emptySearches,
  unequalKinds,
  copiedItems,
  copiedValues,
];

/** `a.b.orValue(…)`, where `a.b` is not an optional. */
function missingOptionals({ written, parsed, variables }: Subject): readonly UpgradeFinding[] {
  const result = checkExpression(parsed, environment(written.use, { params: true, variables }));
  if ('issues' in result) return [];
  const { checked } = result;
  const optional = new Set(variables.flatMap(({ name, type }) => (type && isOptional(type) ? [name] : [])));
  return partsOf(checked.expr).flatMap((expr): readonly UpgradeFinding[] => {
    if (expr.kind !== 'call' || !expr.target || (expr.name !== 'or' && expr.name !== 'orValue')) return [];
    const { target } = expr;
    const isVariable =
      target.kind === 'select' && target.operand.kind === 'ident' && target.operand.name === 'variables';
    if (isVariable && optional.has(target.field)) return [];
    const type = checked.types.get(target.id);
    if ((type && isOptional(type)) || selectsOptionally(target)) return [];
    const offset = checked.offsets.get(expr.id);
    const message = `\`${expr.name}\` is an error from Kubernetes 1.37 on, because the value before it is not an optional`;
    const dot = checked.offsets.get(target.id);
    const isField = !isVariable && (target.kind === 'select' || (target.kind === 'call' && target.name === '_[_]'));
    if (!isField || dot === undefined || offset === undefined)
      return [{ offset, message, help: `leave \`.${expr.name}(…)\` out: it has no effect` }];
    const [mark, rest] = [written.source.charAt(dot), written.source.slice(dot + 1, offset)];
    return [{ offset, message, help: `write \`${mark}?${rest}(…)\`, which is right in every version` }];
  });
}

/** Whether a value of unknown type has a `?` on its way, so that it is an optional. */
function selectsOptionally(expr: Expr): boolean {
  if (expr.kind === 'select') return selectsOptionally(expr.operand);
  if (expr.kind !== 'call') return false;
  const [first] = expr.args;
  return (
    expr.name === '_?._' ||
    expr.name === '_[?_]' ||
    (expr.name === '_[_]' && first !== undefined && selectsOptionally(first))
  );
}

function isOptional(type: CelType): boolean {
  return type.name === 'optional_type';
}

/** `a.indexOf("", 20)` */
function emptySearches({ parsed }: Subject): readonly UpgradeFinding[] {
  return partsOf(parsed.expr).flatMap((expr): readonly UpgradeFinding[] => {
    if (expr.kind !== 'call' || !/^(?:lastI|i)ndexOf$/.test(expr.name) || expr.args.length !== 2) return [];
    const [needle] = expr.args;
    if (needle?.kind !== 'const' || needle.value !== '') return [];
    const message = `\`${expr.name}\` of an empty text is at most the length of the text from Kubernetes 1.37 on`;
    return [{ offset: parsed.offsets.get(expr.id), message, help: 'use the position itself' }];
  });
}

const SCALARS: ReadonlySet<CelType['kind']> = new Set(['bool', 'bytes', 'double', 'int', 'string', 'uint']);
const AGGREGATES: ReadonlySet<CelType['kind']> = new Set(['list', 'map', 'struct']);

/** The calls whose arguments do not fit, when objects have the types of their kinds. */
function misfits(
  subject: Subject,
  name: string,
): readonly { readonly offset: number | undefined; readonly args: readonly CelType[] }[] {
  const { written, parsed, variables, kinds, types: objects } = subject;
  return kinds.flatMap((kind) => {
    const result = checkExpression(parsed, typedEnvironment(written, kind, variables, objects));
    if (!('issues' in result)) return [];
    return result.issues.flatMap((issue) => (issue.code === 'no-overload' && issue.name === name ? [issue] : []));
  });
}

/** `s == ""`, where `s` is a part of a built-in object with fields of its own. */
function unequalKinds(subject: Subject): readonly UpgradeFinding[] {
  return misfits(subject, '_==_').flatMap(({ offset, args: [left, right] }) =>
    left && right && AGGREGATES.has(left.kind) && SCALARS.has(right.kind)
      ? [
          {
            offset,
            message: `comparing a ${left.kind === 'list' ? 'list' : 'map'} with a ${right.kind} is an error from Kubernetes 1.37 on, and false before`,
            help: 'leave the comparison out, or write the other side first',
          },
        ]
      : [],
  );
}

const PATCHES: ReadonlySet<WrittenExpression['use']> = new Set(['applyConfiguration', 'jsonPatch']);

/** `c.env + [Object.spec.containers.env{…}]` */
function copiedItems(subject: Subject): readonly UpgradeFinding[] {
  if (!subject.readsFirst || !PATCHES.has(subject.written.use)) return [];
  const isApply = subject.written.use === 'applyConfiguration';
  return misfits(subject, '_+_').flatMap(({ offset, args }) =>
    args.every(({ kind }) => kind === 'list')
      ? [
          {
            offset,
            message:
              'from Kubernetes 1.37 on, a patch cannot hold items of the object after a match condition has read it',
            help: isApply
              ? 'list only the new items: they are merged with those of the object by their keys'
              : 'add each item with a JSONPatch of its own, whose path ends with `/-`',
          },
        ]
      : [],
  );
}

/** `JSONPatch{…, value: object.metadata.labels}` */
function copiedValues(subject: Subject): readonly UpgradeFinding[] {
  const { written, parsed, variables, kinds, types: objects, readsFirst } = subject;
  if (written.use !== 'jsonPatch') return [];
  return partsOf(parsed.expr).flatMap((expr) => {
    const value =
      expr.kind === 'struct' && expr.type === 'JSONPatch'
        ? expr.fields.find(({ name }) => name === 'value')
        : undefined;
    const root = value && rootOf(value.value);
    if (!value || !root || !(root === 'request' || root === 'namespaceObject' || (readsFirst && root === 'object')))
      return [];
    const isCopied = kinds.some((kind) => {
      const result = checkExpression(
        { ...parsed, expr: value.value },
        typedEnvironment(written, kind, variables, objects),
      );
      return 'checked' in result && AGGREGATES.has(result.checked.type.kind);
    });
    const message = `from Kubernetes 1.37 on, the value of a JSONPatch cannot be a list or map of \`${root}\``;
    const help = 'make a new one: `a.map(x, x)` for a list of texts, `a.transformMap(k, v, v)` for a map of texts';
    return isCopied ? [{ offset: parsed.offsets.get(value.value.id), message, help }] : [];
  });
}

/** The name that a chain of selections begins with. */
function rootOf(expr: Expr): string | undefined {
  if (expr.kind === 'ident') return expr.name;
  return expr.kind === 'select' && !expr.test ? rootOf(expr.operand) : undefined;
}
