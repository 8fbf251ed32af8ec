/**
 * Finds imported mutations that would read a default which they do not see in Kyverno.
 *
 * Kyverno runs all its mutations in one call, while the API server fills in defaults after each. After a mutation has
 * set `limits`, a later one finds `requests` too. Within one policy of Kyverno such a rule is left out. Between
 * policies, whose order nobody promises, it gets a note. All of this is judged from the text of the CEL.
 */

import { objectAt, objectsAt, stringAt, stringifyJson } from '#engine/values';
import { type ImportEntry, leftOut } from '../../entry.ts';
import { isMutatingPolicy, type NativePolicy } from '../../native.ts';

/**
 * Each row has a pattern for the JSON list of the matched resources, one for the CEL of a write, and the fields that
 * get a default through that write (API server: pkg/apis/core/v1/defaults.go).
 */
const DEFAULTS: readonly (readonly [RegExp, RegExp, string])[] = [
  [/"pods"/, /\/limits\b|\blimits"?:/, 'requests'],
  [/"pods"/, /\/hostNetwork\b|\bhostNetwork"?:/, 'hostPort'],
  [/./, /\bimage"?:/, 'imagePullPolicy terminationMessagePath terminationMessagePolicy'],
  [/./, /\b(?:containerPort|port)"?:/, 'protocol targetPort'],
  [/./, /Probe["/:]/, 'timeoutSeconds periodSeconds successThreshold failureThreshold scheme'],
  [/./, /\b(?:secret|configMap|projected|downwardAPI)"?:/, 'defaultMode expirationSeconds'],
  [/"services"/, /\/type"|\btype:/, 'externalTrafficPolicy internalTrafficPolicy allocateLoadBalancerNodePorts'],
  [/"services"/, /ClientIP/, 'sessionAffinityConfig'],
  [/./, /RollingUpdate/, 'rollingUpdate'],
];

/** One mutation of an imported policy. ../../gatekeeper/interplay.ts uses these too. */
export interface ImportedMutation {
  readonly entry: ImportEntry;
  readonly policy: NativePolicy;
  readonly resources: readonly string[];
  readonly cel: string;
  /** The fields that can get a default through it. */
  readonly defaults: readonly string[];
  /** The names of the fields that it, or its policy's conditions and variables, select. */
  readonly reads: ReadonlySet<string>;
}

/**
 * Leaves out each rule of Kyverno that reads a default which an earlier rule of its policy causes, unless that one
 * names the field itself. Any other such conflict gives a note.
 */
export function withDefaultingChecked(entries: readonly ImportEntry[]): readonly ImportEntry[] {
  const all = entries
    .filter(({ source }) => source.manifest.apiVersion.includes('kyverno.io/'))
    .flatMap((entry) => entry.policies.filter(isMutatingPolicy).flatMap((policy) => mutationsOf(entry, policy)));
  const conflicts = all.flatMap((reader, position) =>
    all.flatMap((writer, index) => {
      const isSamePolicy = writer.entry.source.manifest === reader.entry.source.manifest;
      const field = writer.defaults.find((name) => reader.reads.has(name));
      const shareResource = writer.resources.some((name) => reader.resources.includes(name));
      if (field === undefined || !shareResource || (isSamePolicy && index >= position)) return [];
      const text = `it reads \`${field}\`, which the API server fills in after a mutation of ${writer.policy.name}, and Kyverno does not`;
      return [{ entry: reader.entry, text, isCertain: isSamePolicy && !writer.cel.includes(field) }];
    }),
  );
  return entries.map((entry) => {
    const entryConflicts = conflicts.filter((conflict) => conflict.entry === entry);
    const certain = entryConflicts.find(({ isCertain }) => isCertain);
    if (certain) return { ...entry, ...leftOut(entry.source, `${certain.text}: set both in one patch`) };
    return entryConflicts[0] ? { ...entry, notes: [...entry.notes, entryConflicts[0].text] } : entry;
  });
}

/** Describes each mutation of a policy. */
export function mutationsOf(entry: ImportEntry, policy: NativePolicy): readonly ImportedMutation[] {
  const spec = objectAt(policy.policy, 'spec');
  const rules = objectsAt(objectAt(spec, 'matchConstraints'), 'resourceRules');
  const resources = rules.flatMap((rule) => String(rule['resources']).split(','));
  const shared = ['matchConditions', 'variables']
    .flatMap((key) => objectsAt(spec, key))
    .map((declared) => stringAt(declared, 'expression'));

  return objectsAt(spec, 'mutations').map((mutation) => {
    const cel = stringAt(mutation, 'jsonPatch', 'expression') || stringAt(mutation, 'applyConfiguration', 'expression');
    const caused = DEFAULTS.filter(([resource, write]) => resource.test(stringifyJson(resources)) && write.test(cel));
    // `Object.spec.containers` is the name of a type, and no read.
    const reads = [cel, ...shared]
      .join(' ')
      .replace(/\bObject[\w.]*/g, '')
      .match(/(?<=[.?])\w+/g);

    return {
      entry,
      policy,
      resources,
      cel,
      defaults: caused.flatMap(([, , fields]) => fields.split(' ')),
      reads: new Set(reads),
    };
  });
}
