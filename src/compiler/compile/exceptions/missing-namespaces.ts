/**
 * Finds the exceptions that name no namespaces. One for the DaemonSet `node-agent` exempts that name in every namespace,
 * and any team can choose it. The same holds for an image, and for whatever a match condition tests.
 *
 * The compiler only warns, because recovery publishes old commits. `lint` fails, and a guard of `publish` and `sync`
 * stops for such an exception that is new or changed.
 */
import type { Diagnostic } from '#engine/diagnostics';
import { BUILTIN_RESOURCES } from '#engine/kubernetes';
import { CREATES } from '#engine/policy';
import { type Json, objectsAt, stringAt, valueAt } from '#engine/values';
import { isDefinition } from '../kinds/custom-resources.ts';
import type { PolicyDocument } from '../policy-document.ts';

/** The code for an exception that surely lacks its namespaces. */
export const WITHOUT_NAMESPACES = 'exception-without-namespaces';

/** The CustomResourceDefinitions at hand. */
type Definitions = readonly PolicyDocument[];

/** Whether `namespaces` is `["*"]`. That means all on purpose, and compiles as if the field were absent. */
export function isEveryNamespace(namespaces: readonly string[] | undefined): boolean {
  return namespaces?.length === 1 && namespaces[0] === '*';
}

/**
 * Whether the `spec` of an exception has no `namespaces`, although it is not only for objects without a namespace. A kind
 * of unknown scope counts as namespaced only if the exception names containers.
 */
export function lacksNamespaces(spec: Json | undefined, definitions: Definitions = []): boolean {
  if (hasField(spec, 'namespaces')) return false;

  const kinds = kindsOf(spec);
  return kinds.length === 0 || kinds.some((kind) => isNamespaced(kind, definitions) ?? hasField(spec, 'containers'));
}

/** Names the exceptions among these documents that lack their namespaces. */
export function namesWithoutNamespaces(documents: readonly PolicyDocument[]): readonly string[] {
  const definitions = documents.filter(isDefinition);
  return documents
    .filter(({ kind, object }) => kind === 'Exception' && lacksNamespaces(object['spec'], definitions))
    .map(({ name }) => name);
}

/** Warns of an exception that lacks its namespaces, or may lack them because the scope of a kind is unknown. */
export function namespaceWarnings(document: PolicyDocument, definitions: Definitions): readonly Diagnostic[] {
  const spec = valueAt(document.object, 'spec');
  if (hasField(spec, 'namespaces')) return [];

  const span = document.keySpan(hasField(spec, 'objects') ? ['spec', 'objects'] : ['spec']);
  const warning = { severity: 'warning', span } as const;
  const fix = 'add `namespaces`, or write `namespaces: ["*"]` if you mean all';

  if (lacksNamespaces(spec, definitions)) {
    const message = `exception \`${document.name}\` holds in every namespace, so any team can use it`;
    return [{ ...warning, code: WITHOUT_NAMESPACES, message, help: fix }];
  }

  const unknown = kindsOf(spec).find((kind) => isNamespaced(kind, definitions) === undefined);
  if (unknown === undefined) return [];
  const message = `if a ${unknown} has a namespace, exception \`${document.name}\` exempts its name in every one`;
  return [{ ...warning, code: 'exception-of-unknown-scope', message, help: `${fix}, or if the kind has none` }];
}

function hasField(spec: Json | undefined, field: string): boolean {
  return valueAt(spec, field) !== undefined;
}

function kindsOf(spec: Json | undefined): readonly string[] {
  return objectsAt(spec, 'objects').map((object) => stringAt(object, 'kind'));
}

/** `undefined` for an unknown kind. A kind matches in every API group, so one namespaced kind of that name is enough. */
function isNamespaced(kind: string, definitions: Definitions): boolean | undefined {
  if (CREATES.has(kind)) return true;

  const custom = definitions.map(({ object }) => ({
    kind: stringAt(object, 'spec', 'names', 'kind'),
    namespaced: stringAt(object, 'spec', 'scope') !== 'Cluster',
  }));
  const known = [...BUILTIN_RESOURCES, ...custom].filter((row) => row.kind === kind);
  return known.length === 0 ? undefined : known.some(({ namespaced }) => namespaced);
}
