/** Reads files of manifests: all documents, the items of lists, policies converted to v1, and every fault. */

import { type Diagnostic, type Source, spanAt } from '#engine/diagnostics';
import { type FieldPath, fieldText, nearest, POLICY_GROUP, parseApiVersion } from '#engine/kubernetes';
import { isObject, type Json, type JsonObject, own, stringAt } from '#engine/values';
import { decode } from './decode-fields.ts';
import { listedException } from './exception-list.ts';
import { POLICY_KINDS, POLICY_VERSIONS, WEBHOOK_KINDS } from './fields.ts';
import { type Manifest, manifest, noPlaces, type Places, placesAt } from './manifest.ts';
import { missesOwnGroup, OWN_API_VERSION } from './own-group.ts';
import { readYaml } from './yaml.ts';

export interface Loaded {
  readonly documents: readonly Manifest[];
  readonly diagnostics: readonly Diagnostic[];
}

/**
 * Loads YAML or JSON texts. A document that cannot be read is only reported; one with faulty fields is also returned.
 */
export function loadManifests(files: readonly { readonly name: string; readonly text: string }[]): Loaded {
  const documents: Manifest[] = [];
  const diagnostics: Diagnostic[] = [];
  for (const { name, text } of files) {
    const source: Source = { name, text: text.startsWith('\ufeff') ? text.slice(1) : text };
    const read = readYaml(source);
    diagnostics.push(...read.diagnostics);
    for (const { value, places, remarks } of read.documents) {
      const loaded = loadValue(value, places, []);
      for (const document of loaded.documents) documents.push(document);
      // kubectl takes the last of repeated keys. In a policy that would silently drop rules, so there it is an error.
      const isStrict = loaded.documents.some(
        ({ kind, apiVersion }) => Object.hasOwn(POLICY_KINDS, kind) || apiVersion.startsWith('postern.dev/'),
      );
      for (const remark of remarks) diagnostics.push(isStrict ? remark : { ...remark, severity: 'warning' });
      diagnostics.push(...loaded.diagnostics);
    }
  }
  return { documents, diagnostics };
}

/** Loads an object that does not come from a file. Diagnostics show `name` as the file. */
export function manifestOf(object: JsonObject, name = '-'): Loaded {
  return loadValue(object, noPlaces(name), []);
}

function loadValue(value: Json, places: Places, root: FieldPath): Loaded {
  if (!isObject(value)) return fault('not-an-object', 'expected a Kubernetes object', places, root);
  const kind = stringAt(value, 'kind');
  const apiVersion = stringAt(value, 'apiVersion');
  const items = own(value, 'items');
  const below = placesAt(places, (path) => [...root, ...path]);
  if (kind.endsWith('List') && Array.isArray(items)) {
    if (kind === 'ExceptionList' && apiVersion === OWN_API_VERSION && 'shared' in value)
      return {
        documents: items.map((item: Json, index) => listedException(value, item, index, below)),
        diagnostics: [],
      };

    const all = items.map((item: Json, index) =>
      loadValue(withListType(item, kind, apiVersion), places, [...root, 'items', index]),
    );
    return { documents: all.flatMap(({ documents }) => documents), diagnostics: all.flatMap((one) => one.diagnostics) };
  }
  if (apiVersion === '') return fault('no-api-version', 'the object has no `apiVersion`', places, root);
  if (kind === '') return fault('no-kind', 'the object has no `kind`', places, root);
  if (missesOwnGroup(apiVersion, kind)) return wrongApiVersion(apiVersion, kind, below, OWN_API_VERSION);
  const groupVersion = parseApiVersion(apiVersion);
  const isPolicyKind = Object.hasOwn(POLICY_KINDS, kind);
  if (groupVersion?.group !== POLICY_GROUP) {
    const group = groupVersion?.group ?? apiVersion;
    const wrong = isPolicyKind || (/Admission|Webhook/.test(kind) && nearest(group, [POLICY_GROUP]) !== undefined);
    if (wrong) return wrongApiVersion(apiVersion, kind, below);
    return { documents: [manifest(value, below)], diagnostics: [] };
  }
  const kinds = groupVersion.version === 'v1' ? { ...POLICY_KINDS, ...WEBHOOK_KINDS } : POLICY_KINDS;
  const type = Object.hasOwn(kinds, kind) ? kinds[kind] : undefined;
  if (!type) {
    const near = nearest(kind, Object.keys(POLICY_KINDS));
    if (near === undefined || kind.includes('Webhook')) return { documents: [manifest(value, below)], diagnostics: [] };
    return fault(
      'unknown-kind',
      `unknown kind \`${kind}\` in \`${apiVersion}\``,
      below,
      [],
      'kind',
      `did you mean \`${near}\`?`,
    );
  }
  if (!POLICY_VERSIONS.includes(groupVersion.version)) return wrongApiVersion(apiVersion, kind, below);
  const { object, diagnostics, mistyped } = decode(value, type, below);
  const converted = toV1(object, groupVersion.version);
  return { documents: [manifest(converted, below, mistyped)], diagnostics };
}

/** The items of a typed list can omit `apiVersion` and `kind`. */
function withListType(item: Json, listKind: string, apiVersion: string): Json {
  if (!isObject(item) || listKind === 'List') return item;
  return { apiVersion, kind: listKind.slice(0, -'List'.length), ...item };
}

/** All versions have the same fields. v1alpha1 has another default for `parameterNotFoundAction`. */
function toV1(object: JsonObject, version: string): JsonObject {
  const converted: JsonObject = { ...object, apiVersion: `${POLICY_GROUP}/v1` };
  const spec = own(object, 'spec');
  if (version !== 'v1alpha1' || !isObject(spec)) return converted;
  const paramRef = own(spec, 'paramRef');
  if (!isObject(paramRef) || Object.hasOwn(paramRef, 'parameterNotFoundAction')) return converted;
  return { ...converted, spec: { ...spec, paramRef: { ...paramRef, parameterNotFoundAction: 'Deny' } } };
}

function wrongApiVersion(apiVersion: string, kind: string, places: Places, right = `${POLICY_GROUP}/v1`): Loaded {
  return fault(
    'wrong-api-version',
    `\`${apiVersion}\` does not have the kind \`${kind}\``,
    places,
    [],
    'apiVersion',
    `write \`${right}\``,
  );
}

function fault(code: string, message: string, places: Places, root: FieldPath, field?: string, help?: string): Loaded {
  const path = field === undefined ? root : [...root, field];
  const { source, start, end } = places.span(path);
  const diagnostic: Diagnostic = {
    severity: 'error',
    code,
    message,
    span: spanAt(source, start, end),
    ...(field === undefined ? {} : { field: fieldText(path) }),
    ...(help === undefined ? {} : { help }),
  };
  return { documents: [], diagnostics: [diagnostic] };
}
