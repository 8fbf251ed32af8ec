/** Fields that mutations write and a cluster lacks. Its API server drops them from a webhook's patch without a word. */
import { children, type Expr } from '#engine/cel';
import type { Diagnostic } from '#engine/diagnostics';
import {
  knownVersion,
  linkNative,
  minorOf,
  type NativeSchema,
  type NativeType,
  nativeStruct,
  rulesOf,
} from '#engine/kubernetes';
import type { CompiledMutatingPolicy, CompiledPolicies, CompiledValidatingPolicy } from '#engine/policy';
import { expressionsOf } from '#engine/policy';
import { memoFor, once } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { mutatedKinds } from '../kinds/mutated-kinds.ts';
import { dropsField } from '../versions/recorded-versions.ts';

const warningsByVersion = memoFor<readonly Diagnostic[]>();

/**
 * A warning for each field that a bound policy writes and that a minor version such as `1.25` lacks. Only names that stand in the
 * expressions are found, not those that come from params. And one for `containsCIDR` where the version gets it wrong.
 */
export function clusterWarnings(compiled: CompiledPolicies, kubernetes: string): readonly Diagnostic[] {
  const types = once(() => linkNative(compiled.nativeTypes));
  const bound = [...compiled.validating, ...compiled.mutating].filter(({ bindings }) => bindings.length > 0);

  return bound.flatMap((policy) =>
    warningsByVersion(policy, kubernetes, () => [
      ...('mutations' in policy ? fieldWarnings(policy, types(), kubernetes) : []),
      ...cidrWarnings(policy, kubernetes),
    ]),
  );
}

function cidrWarnings(
  policy: CompiledMutatingPolicy | CompiledValidatingPolicy,
  kubernetes: string,
): readonly Diagnostic[] {
  const { sameStartCidrs } = rulesOf({ kubernetes: knownVersion(kubernetes) });
  if (!sameStartCidrs || !expressionsOf(policy).some(({ source }) => source.includes('containsCIDR'))) return [];

  const message = `\`${policy.name}\` uses \`containsCIDR\`, which in Kubernetes ${kubernetes} is false for most ranges inside`;
  const help = 'write `a.containsIP(b.ip()) && a.prefixLength() <= b.prefixLength()`';
  return [{ severity: 'warning', code: 'function-in-cluster', message, help }];
}

/** The warnings of fields for one policy. */
export function fieldWarnings(
  policy: CompiledMutatingPolicy,
  types: NativeSchema,
  kubernetes: string,
): readonly Diagnostic[] {
  return [...fieldsWrittenBy(policy, types)].flatMap(([field, path]): readonly Diagnostic[] => {
    const drops = dropsField(minorOf(kubernetes), field);
    if (drops === 'no') return [];
    const message = `\`${policy.name}\` writes \`${path}\`, which Kubernetes ${kubernetes} ${drops === 'yes' ? 'drops' : 'may drop'}`;
    const help =
      'the field is newer, or its feature gate is off by default: give such clusters a channel without this policy';
    return [{ severity: 'warning', code: 'field-not-in-cluster', message, help }];
  });
}

/** A place in an object. */
interface Place {
  readonly type: NativeType;
  readonly path: readonly string[];
}

/** Stands for a part of a path that is computed. */
const COMPUTED = '*';

/** `<Go type>.<field>` → one of the paths at which the policy writes it. */
function fieldsWrittenBy(policy: CompiledMutatingPolicy, types: NativeSchema): ReadonlyMap<string, string> {
  const written = new Map<string, string>();
  const variables = new Map(policy.variables.map(({ name, expression }) => [name, syntaxOf(expression.source)[0]]));

  /** Indexes of lists are skipped: a list has the fields of its items. */
  function step(place: Place | undefined, name: string): Place | undefined {
    if (!place) return undefined;
    const { type, path } = place;
    if (type.kind === 'list') return /^(\d+|-|\*)$/.test(name) ? place : step({ type: type.item, path }, name);
    if (type.kind === 'map') return { type: type.item, path: [...path, name] };
    const field = type.kind === 'struct' ? type.fields.get(name) : undefined;
    if (!field) return undefined;
    written.set(`${type.go}.${name}`, [...path, name].join('.'));
    return { type: field.type, path: [...path, name] };
  }

  function visitKind(root: Place, mutations: readonly Expr[]): void {
    const followed = new Set<string>();
    const visit = (expr: Expr | undefined, place: Place | undefined): void => {
      if (!expr) return;
      if (expr.kind === 'struct' && expr.type === 'JSONPatch') {
        const [op, path, value] = ['op', 'path', 'value'].map(
          (name) => expr.fields.find((one) => one.name === name)?.value,
        );
        if (!['remove', 'test'].includes(textOf(op))) visit(value, textOf(path).split('/').slice(1).reduce(step, root));
      } else if (expr.kind === 'struct') {
        const own = place ?? expr.type.split('.').slice(1).reduce(step, root);
        for (const { name, value } of expr.fields) visit(value, step(own, name));
      } else if (expr.kind === 'map') {
        for (const { key, value } of expr.entries) visit(value, step(place, textOf(key)));
      } else if (expr.kind === 'select' && expr.operand.kind === 'ident' && expr.operand.name === 'variables') {
        const use = `${expr.field} ${place?.type.go}`;
        if (followed.has(use)) return;
        followed.add(use);
        visit(variables.get(expr.field), place);
      } else for (const child of children(expr)) visit(child, place);
    };
    for (const mutation of mutations) visit(mutation, undefined);
  }

  const mutations = policy.mutations.flatMap(({ expression }) => syntaxOf(expression?.source ?? ''));
  for (const kind of mutatedKinds([policy], [])) {
    const type = nativeStruct(types, kind);
    if (type) visitKind({ type, path: [] }, mutations);
  }
  return written;
}

function textOf(expr: Expr | undefined): string {
  if (expr?.kind === 'const') return String(expr.value);
  return expr?.kind === 'call' && expr.name === '_+_' ? expr.args.map(textOf).join('') : COMPUTED;
}
