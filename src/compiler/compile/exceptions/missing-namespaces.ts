/**
 * Finds the exceptions for a workload that name no namespaces. One for the DaemonSet `node-agent` exempts that name in
 * every namespace, and any team can choose it.
 *
 * The compiler only warns, because recovery publishes old commits. `lint` fails, and a guard of `publish` and `sync`
 * stops for such an exception that is new or changed.
 */
import type { Diagnostic } from '#engine/diagnostics';
import { BUILTIN_RESOURCES } from '#engine/kubernetes';
import { CREATES } from '#engine/policy';
import { type Json, objectsAt, stringAt, stringsAt, valueAt } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';

/** The code for an exception that surely lacks its namespaces. */
export const WITHOUT_NAMESPACES = 'exception-without-namespaces';

/** The CustomResourceDefinitions at hand. */
type Definitions = readonly PolicyDocument[];

/** Whether `namespaces` is `["*"]`. That means all on purpose, and compiles as if the field were absent. */
export function isEveryNamespace(namespaces: readonly string[] | undefined): boolean {
  return namespaces?.length === 1 && namespaces[0] === '*';
}

/** Whether the `spec` of an exception selects namespaced objects only by names that anybody can choose. */
export function lacksNamespaces(spec: Json | undefined, definitions: Definitions = []): boolean {
  const isForWorkloads =
    stringsAt(spec, 'containers').length > 0 || kindsOf(spec).some((kind) => isNamespaced(kind, definitions));
  return isForWorkloads && !isLimited(spec);
}

/** Warns of an exception that lacks its namespaces, or may lack them because the scope of a kind is unknown. */
export function namespaceWarnings(document: PolicyDocument, definitions: Definitions): readonly Diagnostic[] {
  const spec = valueAt(document.object, 'spec');
  const field = stringsAt(spec, 'containers').length > 0 ? 'containers' : 'objects';
  const warning = { severity: 'warning', span: document.keySpan(['spec', field]) } as const;
  const fix = 'add `namespaces`, or write `namespaces: ["*"]` if you mean all';

  if (lacksNamespaces(spec, definitions)) {
    const message = `exception \`${document.name}\` exempts these names in every namespace, and any team can choose them`;
    return [{ ...warning, code: WITHOUT_NAMESPACES, message, help: fix }];
  }

  const unknown = kindsOf(spec).find((kind) => isNamespaced(kind, definitions) === undefined);
  if (unknown === undefined || isLimited(spec)) return [];
  const message = `if a ${unknown} has a namespace, exception \`${document.name}\` exempts its name in every one`;
  return [{ ...warning, code: 'exception-of-unknown-scope', message, help: `${fix}, or if the kind has none` }];
}

function isLimited(spec: Json | undefined): boolean {
  return ['namespaces', 'matchConditions'].some((field) => valueAt(spec, field) !== undefined);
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
