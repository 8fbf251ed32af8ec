/** An *original* is a policy of Kyverno or Gatekeeper. Each imported policy names its original in its annotations. */

import type { Manifest } from '#compiler/manifest';
import { editAt, type JsonObject, objectAt, stringAt, valueAt } from '#engine/values';
import type { ImportEntry } from '../entry.ts';

export const ENGINES = ['Kyverno', 'Gatekeeper'] as const;
export type EngineName = (typeof ENGINES)[number];

export interface Original {
  readonly engine: EngineName;
  readonly kind: string;
  /** `namespace/name` if it has a namespace, as in Kyverno's reports. */
  readonly name: string;
  /** The rule's name. Only a ClusterPolicy or a Policy has rules. */
  readonly rule?: string;
}

/** Followed by the name of a field of `Original`. */
export const ORIGINAL_ANNOTATION = 'postern/original-';

/** The API server ignores a namespace in the file of any other kind. */
const NAMESPACED_KIND = /^(?:Namespaced\w+|Policy|CleanupPolicy|PolicyException|Config)$/;

/** Objects that enforce nothing by themselves: policies use them. */
const SUPPORTING_KIND = /^(?:ConstraintTemplate|Config|PolicyException|GlobalContextEntry|Provider|ExpansionTemplate)$/;

/** Returns the engine of an API group or of an `apiVersion`, or `undefined` for neither. */
export function engineOf(apiVersion: string): EngineName | undefined {
  const [group = ''] = apiVersion.split('/');
  if (/(?:^|\.)kyverno\.io$/.test(group)) return 'Kyverno';
  return /(?:^|\.)gatekeeper\.sh$/.test(group) ? 'Gatekeeper' : undefined;
}

export function isConstraint({ apiVersion }: Manifest): boolean {
  return apiVersion.startsWith('constraints.gatekeeper.sh/');
}

export function isSupporting(manifest: Manifest): boolean {
  return SUPPORTING_KIND.test(manifest.kind) && !isConstraint(manifest);
}

/** Whether Kyverno has made a native policy of this one. For a file, which has no status: whether it is to do so. */
export function hasGeneratedPolicy(object: JsonObject): boolean {
  const status = objectAt(object, 'status');
  if (status) return (status['generated'] ?? valueAt(status, 'validatingadmissionpolicy', 'generated')) === true;

  const switches = ['validatingAdmissionPolicy', 'mutatingAdmissionPolicy'];
  return switches.some((name) => valueAt(object, 'spec', 'autogen', name, 'enabled') === true);
}

/** Returns the namespace of an engine's object. It is empty for a cluster-scoped kind. */
export function originalNamespaceOf(manifest: Manifest): string {
  return NAMESPACED_KIND.test(manifest.kind) && !isConstraint(manifest) ? manifest.namespace : '';
}

/** Identifies a document, or one of its rules. Returns `undefined` for a document of neither engine. */
export function originalOf(manifest: Manifest, rule?: string): Original | undefined {
  const engine = engineOf(manifest.apiVersion);
  const name = [originalNamespaceOf(manifest), manifest.name].filter(Boolean).join('/');
  return engine && { engine, kind: manifest.kind, name, ...(rule && { rule }) };
}

/** Names an original for the user: `ClusterPolicy platform, rule irsa-roles`. */
export function originalTitle({ kind, name, rule }: Original): string {
  return `${kind} ${name}${rule ? `, rule ${rule}` : ''}`;
}

export function originalKey({ engine, kind, name, rule = '' }: Original): string {
  return JSON.stringify([engine, kind, name, rule]);
}

/**
 * Adds the annotations that name the original to each policy of an entry. `importedPolicies` reads them back, which is
 * how `sync` and `check --compare` pair a policy with its original.
 */
export function withOriginalNamed(entry: ImportEntry): ImportEntry {
  const original = originalOf(entry.source.manifest, entry.rule);
  if (!original) return entry;

  const added = Object.entries(original).map(([field, value]) => [ORIGINAL_ANNOTATION + field, value]);
  const annotated = (policy: JsonObject): JsonObject =>
    editAt(policy, ['metadata'], (metadata) => ({
      ...metadata,
      annotations: { ...objectAt(metadata, 'annotations'), ...Object.fromEntries(added) },
    }));
  return { ...entry, policies: entry.policies.map((native) => ({ ...native, policy: annotated(native.policy) })) };
}

/** A policy of postern that names an original. */
export interface ImportedPolicy {
  readonly name: string;
  readonly isMutating: boolean;
  readonly original: Original;
}

/** Finds the policies that name an original among the objects of a project's files. */
export function importedPolicies(objects: readonly JsonObject[]): readonly ImportedPolicy[] {
  return objects.flatMap((object) => {
    const annotation = (field: keyof Original): string =>
      stringAt(object, 'metadata', 'annotations', ORIGINAL_ANNOTATION + field);
    const engine = ENGINES.find((name) => name.toLowerCase() === annotation('engine').toLowerCase());
    const kind = stringAt(object, 'kind');
    if (!engine || !kind.endsWith('AdmissionPolicy')) return [];

    const rule = annotation('rule');
    return {
      name: stringAt(object, 'metadata', 'name'),
      isMutating: kind === 'MutatingAdmissionPolicy',
      original: { engine, kind: annotation('kind'), name: annotation('name'), ...(rule && { rule }) },
    };
  });
}
