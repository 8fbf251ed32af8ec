/** The last pass: what the API server would refuse is left out, and lint warnings become notes. */

import { findTraps } from '#authoring/lint';
import { compilePolicies, lowestVersion, whyNotNative } from '#compiler/compile';
import { type Manifest, manifestOf } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import { type JsonObject, objectAt, objectsAt, own, stringAt, stringifyJson } from '#engine/values';
import { type Entry, leftOut } from './entry.ts';
import { unique } from './kinds.ts';
import { missingFeature } from './kyverno/cel/missing-features.ts';
import { documentsIn, type NativePolicy } from './native.ts';

export function verified(entries: readonly Entry[], manifests: readonly Manifest[]): readonly Entry[] {
  const names = new Set<string>();
  return entries.map((entry) => {
    if (entry.policies.length === 0) return entry;
    const refused = (reason: string): Entry => ({ ...entry, ...leftOut(entry.source, reason) });
    const keys = entry.policies.map(({ name, policy }) => `${stringAt(policy, 'kind')} ${name}`);
    if (keys.some((key) => names.has(key))) return refused('another one gets the same name; rename one of them');
    const loaded = entry.policies.flatMap(documentsIn).map((object) => manifestOf(object));
    const documents = [...loaded.flatMap((one) => one.documents), ...definitionsFor(entry.policies, manifests)];
    const unread = loaded.flatMap(({ diagnostics }) => diagnostics);
    const { compiled, diagnostics } = compilePolicies(documents);
    const policies = [...(compiled?.validating ?? []), ...(compiled?.mutating ?? [])];
    const found = [...diagnostics, ...findTraps(documents)];
    const fault = unread[0] ?? found.find(({ severity }) => severity === 'error');
    if (fault?.code === 'look-up') return refused(`look-up: ${described(fault)}; ${fault.help}`);
    if (fault) return refused(described({ ...fault, message: causeOf(fault, entry) }));
    for (const key of keys) names.add(key);
    return {
      ...entry,
      kubernetes: new Map(policies.flatMap((one) => (whyNotNative(one) ? [] : [[one.name, lowestVersion(one).minor]]))),
      notes: unique([
        ...entry.notes,
        ...policies.flatMap((one) => whyNotNative(one) ?? []),
        ...found.map((one) => `warning[${one.code}]: ${described(one)}`),
      ]),
    };
  });
}

function causeOf({ message }: Diagnostic, { source }: Entry): string {
  return (source.manifest.apiVersion.includes('kyverno.io/') && missingFeature(message)) || message;
}

function described({ message, field }: Diagnostic): string {
  return field ? `${message} (${field})` : message;
}

/** The CustomResourceDefinitions of the resources that the policies match, look up or take as params. */
export function definitionsFor(policies: readonly NativePolicy[], manifests: readonly Manifest[]): readonly Manifest[] {
  const rules = policies.flatMap(({ policy }) =>
    objectsAt(objectAt(policy, 'spec', 'matchConstraints'), 'resourceRules'),
  );
  const listed = (rule: JsonObject, field: string): readonly string[] => String(own(rule, field)).split(',');
  const names = rules.flatMap((rule) =>
    listed(rule, 'apiGroups').flatMap((group) =>
      listed(rule, 'resources').map((one) => `${one.split('/')[0]}.${group}`),
    ),
  );
  const calls = stringifyJson(policies).matchAll(
    /resource\.(?:Get|Find|List|ListBy|ListByHost)\((?:\\n|\W)+([\w.-]+)\/\w+(?:\\n|\W)+([\w-]+)/g,
  );
  const paramKinds = policies.map(({ policy }) => objectAt(policy, 'spec', 'paramKind'));
  const ofParams = manifests.filter(({ object }) =>
    paramKinds.some(
      (one) =>
        stringAt(one, 'kind') === stringAt(object, 'spec', 'names', 'kind') &&
        stringAt(one, 'apiVersion').startsWith(`${stringAt(object, 'spec', 'group')}/`),
    ),
  );
  return unique([
    ...names,
    ...ofParams.map(({ name }) => name),
    ...Array.from(calls, ([, group, resource]) => `${resource}.${group}`),
  ]).flatMap(
    (wanted) => manifests.find(({ kind, name }) => kind === 'CustomResourceDefinition' && name === wanted) ?? [],
  );
}
