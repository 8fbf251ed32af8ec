/**
 * Finds the objects that Kyverno skips at admission.
 *
 * Kyverno's background scan ignores `resourceFilters` and the selectors of its webhooks. So its reports have violators
 * that it never sees at admission, such as ReplicaSets and the Pods of kube-system.
 */

import { type Labels, labelsOf, parseSelector, selectorMatches } from '#engine/kubernetes';
import { type JsonObject, memo, objectAt, stringAt } from '#engine/values';
import { globMatches } from '../ir/strings.ts';
import type { Settings } from '../kyverno/settings.ts';
import { exemptionNamespace, type StoredObject } from './reported.ts';

/** Creates the test of whether Kyverno's admission skips an object. `namespaces` are those of the cluster. */
export function kyvernoExemptions(
  { filters, webhook }: Settings,
  namespaces: readonly JsonObject[],
): (stored: StoredObject) => boolean {
  const labels = new Map(namespaces.map((namespace) => [stringAt(namespace, 'metadata', 'name'), labelsOf(namespace)]));
  const matcher = (field: string): ((labels: Labels) => boolean) => {
    const selector = parseSelector(objectAt(webhook.value, field) ?? {});
    return (given) => 'error' in selector || selectorMatches(selector, given);
  };
  const [selectsNamespace, selectsObject] = [matcher('namespaceSelector'), matcher('objectSelector')];

  // The chart has about 70 filters, of which few are for the kind and namespace of an object.
  const nameGlobs = memo<readonly string[]>(10_000);
  return (stored) => {
    const namespace = exemptionNamespace(stored);
    if (namespace !== '' && !selectsNamespace(labels.get(namespace) ?? {})) return true;
    if (!selectsObject(labelsOf(stored.object))) return true;

    const place = { group: stored.group, version: stored.version, kind: stored.kind, subresource: '', namespace };
    const fields = Object.keys(place) as (keyof typeof place)[];
    const globs = nameGlobs(Object.values(place).join('/'), () =>
      filters
        .filter((filter) => fields.every((field) => globMatches(filter[field], place[field])))
        .map(({ name }) => name),
    );
    return globs.some((glob) => globMatches(glob, stored.name));
  };
}
