/**
 * Chooses how an enforced rule or a mutation reads its ConfigMap, if a binding would have to skip the policy while that
 * param is missing (missing-params.ts). A look-up fails just the requests that need the ConfigMap, as Kyverno does.
 */

import { isDeepStrictEqual } from 'node:util';
import { type JsonObject, objectAt, stringAt, stringifyJson } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { importedPolicies, originalKey, originalOf } from '../originals/original.ts';

/** What a project has already. */
export interface ParamChoices {
  /** The ConfigMaps among its policies. */
  readonly copies: readonly JsonObject[];
  /** Whether the existing policy has a param, by `originalKey`. It keeps its form. */
  readonly hasParam: ReadonlyMap<string, boolean>;
}

export const NO_CHOICES: ParamChoices = { copies: [], hasParam: new Map() };

/** Reads the choices from the `policies` of an earlier import. If their versions differ, the look-up wins. */
export function paramChoicesOf(policies: readonly JsonObject[], copies: readonly JsonObject[]): ParamChoices {
  const withParam = policies.filter((policy) => objectAt(policy, 'spec', 'paramKind'));
  const withLookUp = policies.filter((policy) => !withParam.includes(policy) && LOOK_UP.test(stringifyJson(policy)));
  const rows = (group: readonly JsonObject[], value: boolean) =>
    importedPolicies(group).map(({ original }) => [originalKey(original), value] as const);

  return { copies, hasParam: new Map([...rows(withParam, true), ...rows(withLookUp, false)]) };
}

/** Matches `resource.Find("v1", "configmaps"` inside of a JSON string. */
const LOOK_UP = /resource\.(?:Find|Get)\((?:\\n|\W)+v1(?:\\n|\W)+configmaps/;

/**
 * Replaces each entry that needs a look-up with its counterpart among `withLookUps`, which has those that could be
 * translated so. One that keeps a param without a copy gets a warning.
 */
export function preferLookUps(
  entries: readonly ImportEntry[],
  { copies, hasParam }: ParamChoices,
  withLookUps: () => readonly ImportEntry[],
): readonly ImportEntry[] {
  return entries.map((entry) => {
    const configMap = entry.differences?.find(({ skippedWithout }) => skippedWithout)?.skippedWithout;
    const original = originalOf(entry.source.manifest, entry.rule);
    if (!configMap || !original) return entry;

    const hasCopy = copies.some((copy) =>
      ['name', 'namespace'].every((field) => stringAt(copy, 'metadata', field) === stringAt(configMap, field)),
    );
    if (hasParam.get(originalKey(original)) ?? hasCopy)
      return hasCopy ? entry : { ...entry, notes: [...entry.notes, noCopyWarning(configMap)] };

    const counterpart = withLookUps().find(({ source }) => isDeepStrictEqual(source.path, entry.source.path));
    return counterpart ? { ...counterpart, configMap, notes: [...counterpart.notes, lookUpNote(configMap)] } : entry;
  });
}

function lookUpNote(configMap: JsonObject): string {
  return `it looks up the ConfigMap ${stringAt(configMap, 'name')} in the cluster. A copy among your policies counts only if it is there before the first import`;
}

function noCopyWarning(configMap: JsonObject): string {
  return `warning: it keeps its param, and the project has no copy of the ConfigMap ${stringAt(configMap, 'name')}. Add one, or get a look-up by an import into a new folder`;
}
