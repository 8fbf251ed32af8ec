/** Says what a simulated cluster loses of its manifests: the objects that the API server refuses, and unknown fields. */

import type { Manifest } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import { allPolicies, type CompiledPolicies, clusterSelectorOf } from '#engine/policy';
import { type JsonObject, stringAt, stringifyJson } from '#engine/values';
import { clusterKindsFor, type Kinds } from './kinds.ts';
import { RequestError, resourceOfObject, storedObject } from './request.ts';
import { CONTEXT_KINDS } from './simulation.ts';

/** Returns a sentence for the object if it is dropped, or else one for each of its dropped fields. */
export function describeDrops(manifest: JsonObject, kinds: Kinds): readonly string[] {
  const name = stringAt(manifest, 'metadata', 'name');
  const kind = stringAt(manifest, 'kind');
  if (name === '') return [`a ${kind} has no \`metadata.name\`, so policies cannot find it`];

  const drops: string[] = [];
  const onUnknownField = (_: JsonObject, warning: string): void => {
    if (!kinds.keepsUnknownFields) drops.push(`${kind} ${name}: ${warning}: the API server drops it`);
  };
  try {
    resourceOfObject(manifest, kinds);
    storedObject(manifest, stringAt(manifest, 'metadata', 'namespace') || 'default', { ...kinds, onUnknownField });
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    if (error.reason !== 'unknown-resource') return [`${kind} ${name} is left out: ${error.message}`];
  }
  return drops;
}

/**
 * Warns of what is lost of the documents beside some policies. They can be a whole repository, so only the kinds count
 * that admission can read.
 */
export function warnOfDrops(compiled: CompiledPolicies, documents: readonly Manifest[]): readonly Diagnostic[] {
  const { plugins, namespaces, access } = CONTEXT_KINDS;
  const policies = allPolicies(compiled);
  const readKinds = [
    ...[...plugins, ...namespaces, ...access].map((type) => type.replace(/.*\//, '')),
    ...policies.flatMap(({ paramKind }) => paramKind?.kind ?? []),
    ...policies.flatMap(({ lookups = [] }) => lookups.map(({ kind }) => kind)),
  ].map((kind) => kind.toLowerCase());

  const read = documents.filter(
    ({ kind, object }) => readKinds.includes(kind.toLowerCase()) && clusterSelectorOf(object) === undefined,
  );
  if (read.length === 0) return [];

  const kinds = clusterKindsFor(
    compiled,
    documents.map(({ object }) => object),
  );
  const identify = ({ apiVersion, kind, namespace, name }: Manifest): string =>
    `${apiVersion} ${kind} ${namespace} ${name}`;
  const lastTexts = new Map(read.map((document) => [identify(document), stringifyJson(document.object)]));

  return read.flatMap((document) => {
    const { kind, name, object } = document;
    const isReplaced = lastTexts.get(identify(document)) !== stringifyJson(object);
    const messages = isReplaced
      ? [`${kind} ${name} is defined again later, and only the last counts`]
      : describeDrops(object, kinds);
    return messages.map(
      (message): Diagnostic => ({ severity: 'warning', code: 'dropped', message, span: document.span([]) }),
    );
  });
}
