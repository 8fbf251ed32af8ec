/**
 * Compares two sets of policies object by object. The result is shown to people, and guards use it to refuse the loss
 * of a policy, or the return of one that was rolled back.
 *
 * Objects are named like `ValidatingAdmissionPolicy a`. Revisions store these names, and `history.ts` and
 * `sync-rows.ts` in `apps/cli/fleet` recognise them by their text.
 */

import { InputError } from '#engine/diagnostics';
import { allPolicies, type CompiledPolicies, clusterSelectorOf, withoutRootOrigin } from '#engine/policy';
import { type JsonObject, memo, memoFor, objectAt, stringAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';

/** A policy, binding, param, exception or attestor that differs. */
export interface BundleChange {
  /** `+` is new, `~` is changed, `-` is gone. */
  readonly sign: '+' | '~' | '-';
  /** Its kind and name: `ValidatingAdmissionPolicy a`. */
  readonly object: string;
  /** Whether the object is a policy or a binding, and not a param, an exception or the like. */
  readonly decides: boolean;
}

/** Lists the objects that are new, changed or gone, in the order of their kinds and names. */
export function changesBetween(before: CompiledPolicies | undefined, after: CompiledPolicies): readonly BundleChange[] {
  const old = canonicalObjects(before);
  const current = canonicalObjects(after);
  const deciding = new Set([...policiesAndBindings(before).keys(), ...policiesAndBindings(after).keys()]);
  const names = [...new Set([...old.keys(), ...current.keys()])].sort();
  return names
    .filter((name) => old.get(name) !== current.get(name))
    .map((name) => ({
      sign: changeSign(old.has(name), current.has(name)),
      object: name,
      decides: deciding.has(name),
    }));
}

/** Returns the sign of something that differs between two sides. */
export function changeSign(existedBefore: boolean, existsAfter: boolean): BundleChange['sign'] {
  if (!existedBefore) return '+';
  return existsAfter ? '~' : '-';
}

/** Formats a change: `+ ValidatingAdmissionPolicy a`. */
export function changeText({ sign, object }: BundleChange): string {
  return `${sign} ${object}`;
}

/** Names the bindings that deny, in the form of `BundleChange.object`. Any change of one can take a denial away. */
export function listDenyBindings(policies: CompiledPolicies | undefined): ReadonlySet<string> {
  const bindings = policies?.validating.flatMap((policy) => policy.bindings) ?? [];
  const denying = bindings.filter(({ validationActions }) => validationActions.includes('Deny'));
  return new Set(denying.map(({ name }) => `ValidatingAdmissionPolicyBinding ${name}`));
}

/** The policies and bindings, by their kind and name. */
function policiesAndBindings(policies: CompiledPolicies | undefined): ReadonlyMap<string, object> {
  const objects = new Map<string, object>();
  for (const [kind, list = []] of [
    ['ValidatingAdmissionPolicy', policies?.validating],
    ['MutatingAdmissionPolicy', policies?.mutating],
  ] as const) {
    for (const { bindings, ...policy } of list) {
      objects.set(`${kind} ${policy.name}`, { ...policy, help: undefined, class: undefined });
      for (const binding of bindings) objects.set(`${kind}Binding ${binding.name}`, binding);
    }
  }
  return objects;
}

const texts = memoFor<ReadonlyMap<string, string>>();

/** The canonical JSON of each object, by its kind and name. */
export function canonicalObjects(policies: CompiledPolicies | undefined): ReadonlyMap<string, string> {
  return policies ? texts(policies, '', () => canonicalTexts(policies)) : new Map();
}

/** By kind and name: the last two objects, of the revisions before and after, each with its JSON. */
const recentTexts = memo<{ readonly object: object; readonly text: string }[]>(2_000);

/**
 * Returns an object's canonical JSON, from a cache if possible. Each view has a shallow copy of a policy, and comparing
 * that is much faster than writing it again.
 */
function cachedCanonicalJson(name: string, object: object): string {
  const recent = recentTexts(name, () => []);
  const same = recent.findLast((known) => isShallowCopy(known.object, object));
  if (same) return same.text;

  const text = canonicalJson(object);
  if (recent.push({ object, text }) > 2) recent.shift();
  return text;
}

function isShallowCopy(original: object, copy: object): boolean {
  const fields = new Map(Object.entries(original));
  const copied = Object.entries(copy);
  return fields.size === copied.length && copied.every(([key, value]) => fields.has(key) && fields.get(key) === value);
}

/** `ConfigMap shop/limits`, or for a group of clusters `ConfigMap shop/limits for env=prod`. */
export function formatParamName(param: JsonObject): string {
  const metadata = objectAt(param, 'metadata') ?? {};
  const place = [stringAt(metadata, 'namespace'), stringAt(metadata, 'name')].filter(Boolean).join('/');
  const selector = clusterSelectorOf(param);
  return `${stringAt(param, 'kind')} ${place}${selector ? ` for ${selector}` : ''}`;
}

function canonicalTexts(policies: CompiledPolicies): ReadonlyMap<string, string> {
  const objects = new Map(
    [...policiesAndBindings(policies)].map(([name, object]) => [name, cachedCanonicalJson(name, object)]),
  );
  for (const param of policies.params) objects.set(formatParamName(param), canonicalJson(param));

  // `help` is compared apart from its policy. Otherwise a new `help` of the project would change the policy's text, and
  // a policy that was rolled back would look corrected.
  for (const { name, help } of policies.validating) if (help) objects.set(`Help ${name}`, canonicalJson(help));
  for (const policy of policies.validating)
    if (policy.class) objects.set(`Severity and category of ${policy.name}`, canonicalJson(policy.class));

  for (const exception of policies.exceptions ?? [])
    objects.set(`Exception ${exception.name}`, canonicalJson(exception));
  // The name and the date of a trusted root verify nothing, and bundles of store format 3 lack them.
  for (const attestor of policies.attestors ?? [])
    objects.set(
      `Attestor ${attestor.name}`,
      canonicalJson({ ...attestor, trustedRoot: withoutRootOrigin(attestor.trustedRoot) }),
    );
  return objects;
}

/** The first lines, and how many more there are. */
export function shortened(lines: readonly string[], length: number): readonly string[] {
  return lines.length <= length ? lines : [...lines.slice(0, length), `and ${lines.length - length} more`];
}

/**
 * Throws `InputError` if the new policies have no binding at all or, without `allowDeletion`, if `changes` remove a
 * policy or a binding. Policies must not vanish by accident, through a wrong path or an empty file.
 *
 * `allowDeletion` is `--allow-deletion`, which the generated CI passes for what a commit has deleted. So it does not count
 * with `replacesFile`, where sources replace a bundle that was published as a file. With `--allow-any-loss`, this is not called.
 */
export function refuseLoss(
  changes: readonly BundleChange[],
  compiled: CompiledPolicies,
  { allowDeletion, replacesFile }: { readonly allowDeletion: boolean | undefined; readonly replacesFile: boolean },
): void {
  const hasBinding = allPolicies(compiled).some(({ bindings }) => bindings.length > 0);
  if (!hasBinding)
    throw new InputError(
      'no policy has a binding, so everything would be admitted. If you mean that, add `--allow-any-loss`',
    );

  const removed = changes.filter((change) => change.sign === '-' && change.decides).map(({ object }) => object);
  if (removed.length === 0) return;

  const loss = `${shortened(removed, 10).join(', ')} would be removed`;
  if (replacesFile)
    throw new InputError(
      `${loss}, because these sources replace a bundle that was published as a file. To keep that bundle, sync with \`--no-publish\`. If you mean to replace it, add \`--allow-any-loss\``,
    );
  if (!allowDeletion) throw new InputError(`${loss}. If you mean that, add \`--allow-deletion\``);
}
