/**
 * Compiles and lints the imported policies, as the last pass of an import. What the API server would refuse is left
 * out, and warnings become notes.
 */

import { findTraps } from '#authoring/lint';
import { compilePolicies, lowestVersion, whyNotNative } from '#compiler/compile';
import { type Manifest, manifestOf } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import { type JsonObject, objectAt, objectsAt, own, stringAt, stringifyJson } from '#engine/values';
import { type ImportEntry, leftOut } from './entry.ts';
import { unique } from './kinds.ts';
import { missingFeature } from './kyverno/cel/missing-features.ts';
import { type NativePolicy, policyDocumentsOf } from './native.ts';

/**
 * Checks each entry, and adds the oldest Kubernetes version that could run each of its policies. Of two entries whose
 * policies have the same kind and name, the later is left out.
 */
export function verified(entries: readonly ImportEntry[], manifests: readonly Manifest[]): readonly ImportEntry[] {
  const names = new Set<string>();
  return entries.map((entry) => {
    if (entry.policies.length === 0) return entry;

    const refused = (reason: string): ImportEntry => ({ ...entry, ...leftOut(entry.source, reason) });
    const keys = entry.policies.map(({ name, policy }) => `${stringAt(policy, 'kind')} ${name}`);
    if (keys.some((key) => names.has(key))) return refused('another one gets the same name; rename one of them');

    const loaded = entry.policies.flatMap(policyDocumentsOf).map((object) => manifestOf(object));
    const documents = [...loaded.flatMap((result) => result.documents), ...definitionsFor(entry.policies, manifests)];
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
      compiled,
      kubernetes: new Map(
        policies.flatMap((policy) => (whyNotNative(policy) ? [] : [[policy.name, lowestVersion(policy).minor]])),
      ),
      notes: unique([
        ...entry.notes,
        ...policies.flatMap((policy) => whyNotNative(policy) ?? []),
        ...found.map((warning) => `warning[${warning.code}]: ${described(warning)}`),
      ]),
    };
  });
}

/** Returns the message of a fault, or a better one if its cause is a feature of Kyverno's CEL that postern lacks. */
function causeOf({ message }: Diagnostic, { source }: ImportEntry): string {
  return (source.manifest.apiVersion.includes('kyverno.io/') && missingFeature(message)) || message;
}

function described({ message, field }: Diagnostic): string {
  return field ? `${message} (${field})` : message;
}

/** Finds the CustomResourceDefinitions of the resources that the policies match, look up or take as params. */
export function definitionsFor(policies: readonly NativePolicy[], manifests: readonly Manifest[]): readonly Manifest[] {
  // A definition is named `<resource>.<group>`.
  const names = unique([
    ...matchedResources(policies),
    ...paramResources(policies, manifests),
    ...lookedUpResources(policies),
  ]);

  return names.flatMap(
    (wanted) => manifests.find(({ kind, name }) => kind === 'CustomResourceDefinition' && name === wanted) ?? [],
  );
}

function matchedResources(policies: readonly NativePolicy[]): readonly string[] {
  const rules = policies.flatMap(({ policy }) =>
    objectsAt(objectAt(policy, 'spec', 'matchConstraints'), 'resourceRules'),
  );
  const listed = (rule: JsonObject, field: string): readonly string[] => String(own(rule, field)).split(',');

  return rules.flatMap((rule) =>
    listed(rule, 'apiGroups').flatMap((group) =>
      listed(rule, 'resources').map((resource) => `${resource.split('/')[0]}.${group}`),
    ),
  );
}

/** A policy names only the kind of its params, so their resource comes from the definitions among `manifests`. */
function paramResources(policies: readonly NativePolicy[], manifests: readonly Manifest[]): readonly string[] {
  const paramKinds = policies.map(({ policy }) => objectAt(policy, 'spec', 'paramKind'));
  const definesParams = ({ object }: Manifest): boolean =>
    paramKinds.some(
      (paramKind) =>
        stringAt(paramKind, 'kind') === stringAt(object, 'spec', 'names', 'kind') &&
        stringAt(paramKind, 'apiVersion').startsWith(`${stringAt(object, 'spec', 'group')}/`),
    );

  return manifests.filter(definesParams).map(({ name }) => name);
}

/** Matches the group and the resource in `resource.List("example.com/v1", "widgets", …)`, inside of a JSON string. */
const LOOK_UP = /resource\.(?:Get|Find|List|ListBy|ListByHost)\((?:\\n|\W)+([\w.-]+)\/\w+(?:\\n|\W)+([\w-]+)/g;

function lookedUpResources(policies: readonly NativePolicy[]): readonly string[] {
  return Array.from(stringifyJson(policies).matchAll(LOOK_UP), ([, group, resource]) => `${resource}.${group}`);
}
