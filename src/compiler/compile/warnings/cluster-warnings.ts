/** Fields that mutations write and a cluster lacks. Its API server drops them from a webhook's patch without a word. */

import type { Diagnostic } from '#engine/diagnostics';
import {
  knownVersion,
  linkNative,
  minorOf,
  type NativeSchema,
  type NativeType,
  nativeStruct,
  versionRulesOf,
} from '#engine/kubernetes';
import type { CompiledMutatingPolicy, CompiledPolicies } from '#engine/policy';
import { allPolicies, type CompiledPolicy, expressionsOf } from '#engine/policy';
import { memoFor, once } from '#engine/values';
import { queryExpressions } from '../expressions/queries.ts';
import { ANY_STEPS, type Path } from '../fields/paths.ts';
import { type FieldWrite, ITEM_STEP, writesOf } from '../fields/writes.ts';
import { mutatedKinds } from '../kinds/mutated-kinds.ts';
import { dropsField } from '../versions/recorded-versions.ts';

const warningsByVersion = memoFor<readonly Diagnostic[]>();

/**
 * A warning for each field that a bound policy writes and that a minor version such as `1.25` lacks. Only names that stand in the
 * expressions are found, not those that come from params. And one for `containsCIDR` where the version gets it wrong.
 */
export function clusterWarnings(compiled: CompiledPolicies, kubernetes: string): readonly Diagnostic[] {
  const types = once(() => linkNative(compiled.nativeTypes));
  const bound = allPolicies(compiled).filter(({ bindings }) => bindings.length > 0);

  return bound.flatMap((policy) =>
    warningsByVersion(policy, kubernetes, () => [
      ...('mutations' in policy ? fieldWarnings(policy, types(), kubernetes) : []),
      ...cidrWarnings(policy, kubernetes),
    ]),
  );
}

function cidrWarnings(policy: CompiledPolicy, kubernetes: string): readonly Diagnostic[] {
  const { sameStartCidrs } = versionRulesOf({ kubernetes: knownVersion(kubernetes) });
  if (!sameStartCidrs || !queryExpressions(expressionsOf(policy)).calls('containsCIDR')) return [];

  const message = `\`${policy.name}\` uses \`containsCIDR\`, which in Kubernetes ${kubernetes} is false for most ranges inside`;
  const help = 'write `a.containsIP(b.ip()) && a.prefixLength() <= b.prefixLength()`';
  return [{ severity: 'warning', code: 'function-in-cluster', message, help }];
}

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

/** `<Go type>.<field>` → one of the paths at which the policy writes it. */
function fieldsWrittenBy(policy: CompiledMutatingPolicy, types: NativeSchema): ReadonlyMap<string, string> {
  const writes = writesOf(policy).filter(
    ({ patch }) => !patch || (patch.member === 'path' && !['remove', 'test'].includes(patch.op)),
  );
  const roots = mutatedKinds([policy], []).flatMap((kind) => nativeStruct(types, kind) ?? []);

  const fieldsOf = (root: NativeType, { steps, leaves, patch }: FieldWrite) => {
    const fields = [steps, ...leaves].flatMap((path) => fieldsAlong(root, path, []));
    // A `replace` works only on what the object has, so only its value can bring a field that the cluster lacks.
    const present = new Map(patch?.op === 'replace' ? fieldsAlong(root, steps, []) : []);
    return fields.filter(([field]) => !present.has(field));
  };
  return new Map(roots.flatMap((root) => writes.flatMap((write) => fieldsOf(root, write))));
}

/** The fields of Go structs on the way from `type` down `steps`, each with its path. That has no indexes. */
function fieldsAlong(type: NativeType, steps: Path, path: Path): readonly (readonly [string, string])[] {
  const [step, ...rest] = steps;
  if (step === undefined) return [];
  if (type.kind === 'list')
    return fieldsAlong(type.item, [ITEM_STEP, '*', ANY_STEPS].includes(step) ? rest : steps, path);

  const inner = [...path, step.replaceAll(ANY_STEPS, '*')];
  if (type.kind === 'map') return fieldsAlong(type.item, rest, inner);

  const field = type.kind === 'struct' ? type.fields.get(step) : undefined;
  return field ? [[`${type.go}.${step}`, inner.join('.')], ...fieldsAlong(field.type, rest, inner)] : [];
}
