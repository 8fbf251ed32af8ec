/**
 * Recognises cases in which `kyverno test` does not do what Kyverno does in a cluster. The import follows the cluster,
 * so such a case can fail.
 */

import { objectAt, stringAt, stringifyJson } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import type { Input } from '../input.ts';
import { globMatches } from '../ir/strings.ts';
import type { Settings } from '../kyverno/settings.ts';
import { isMutatingPolicy } from '../native.ts';

export interface KyvernoCase {
  /** The document of the kind Test. */
  readonly suite: Input;
  readonly entry: ImportEntry;
  readonly object: Input;
  /** The imported rules of all policies that the suite runs. */
  readonly tested: readonly ImportEntry[];
  readonly hasOtherExceptions: boolean;
  readonly settings: Settings;
}

/** Returns the first reason that applies, for the report, or `undefined`. */
export function mismatchOf({
  suite,
  entry,
  object,
  tested,
  hasOtherExceptions,
  settings,
}: KyvernoCase): string | undefined {
  if (isFiltered(object, settings))
    return "Kyverno's `resourceFilters` skip its object in a cluster, but not in a test";
  if (suite.at('userinfo').isEmpty && hasSubjects(entry))
    return 'it names no user, so `kyverno test` ignores the `subjects` of the rule';
  if (hasOtherExceptions) return 'its test has other PolicyExceptions than the import';

  const mutating = tested.filter(({ policies }) => policies.some(isMutatingPolicy));
  if (mutating.some(({ source }) => source.manifest !== entry.source.manifest))
    return 'it runs after the patches of another policy, and a converted test runs one policy';
  return undefined;
}

/** Whether Kyverno's `resourceFilters` skip the object. */
function isFiltered({ value }: Input, { filters }: Settings): boolean {
  const metadata = objectAt(value, 'metadata');
  // The request for a Namespace has its name as the namespace.
  const place = stringAt(metadata, stringAt(value, 'kind') === 'Namespace' ? 'name' : 'namespace');
  return filters.some(
    ({ kind, subresource, namespace, name }) =>
      globMatches(kind, stringAt(value, 'kind')) &&
      globMatches(subresource, '') &&
      globMatches(namespace, place) &&
      globMatches(name, stringAt(metadata, 'name')),
  );
}

/** Whether a rule matches or excludes by `subjects`. The source of a rule's entry is the rule. */
function hasSubjects({ source }: ImportEntry): boolean {
  return ['match', 'exclude'].some((field) => stringifyJson(source.at(field).value).includes('"subjects":'));
}
