/** Kinds and resources by group and version, and how Go prints them (API server: apimachinery pkg/runtime/schema). */
import { order } from '#engine/values';
import type { GroupVersionKind, GroupVersionResource } from './admission-review.ts';

/** A kind as objects state it: `apps/v1`, `Deployment`. */
export interface ObjectKind {
  readonly apiVersion: string;
  readonly kind: string;
}

/** `group/version`, or `version` alone for the core group. */
export function apiVersionOf(kind: { readonly group: string; readonly version: string }): string {
  return kind.group === '' ? kind.version : `${kind.group}/${kind.version}`;
}

/** Group and version of an apiVersion; `undefined` for a text with two slashes or more. */
export function parseApiVersion(text: string): { readonly group: string; readonly version: string } | undefined {
  const parts = text.split('/');
  const [first = '', second] = parts;
  if (parts.length > 2) return undefined;
  return second === undefined ? { group: '', version: first } : { group: first, version: second };
}

/** Returns `apps` for `apps/v1`, and the empty name of the core group for `v1`. */
export function apiGroupOf(apiVersion: string): string {
  return parseApiVersion(apiVersion)?.group ?? '';
}

/** `<group>/<version>, Kind=<kind>`; the core group is empty. */
export function kindText(kind: GroupVersionKind): string {
  return `${kind.group}/${kind.version}, Kind=${kind.kind}`;
}

/** `kindText` of a kind as objects state it. */
export function objectKindText({ apiVersion, kind }: ObjectKind): string {
  return `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kind}`;
}

/** `<group>/<version>, Resource=<resource>`; the core group is empty. */
export function resourceText(resource: GroupVersionResource): string {
  return `${resource.group}/${resource.version}, Resource=${resource.resource}`;
}

/** Kinds by apiVersion, then by kind. */
export function sortedKinds(kinds: readonly ObjectKind[]): ObjectKind[] {
  return [...kinds].sort((a, b) => order(a.apiVersion, b.apiVersion) || order(a.kind, b.kind));
}

export function sameKind(a: GroupVersionKind, b: GroupVersionKind): boolean {
  return a.kind === b.kind && a.version === b.version && a.group === b.group;
}

export function sameResource(a: GroupVersionResource, b: GroupVersionResource): boolean {
  return a.resource === b.resource && a.version === b.version && a.group === b.group;
}
