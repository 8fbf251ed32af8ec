/**
 * Turns manifests into the objects that admission gets, and compares them with those that kube-apiserver handed to it. What the API
 * server makes up (names, identities, times, ports) has fixed values on both sides.
 */
import { createIntake } from '#authoring/intake';
import { editAt, editItems, type Json, type JsonObject, own, parseJson, stringAt } from '#engine/values';
import { canonicalText } from './comparable-json.ts';

interface Row {
  readonly id: string;
  readonly manifest: JsonObject;
  /** Of a custom resource. */
  readonly definition?: JsonObject;
  /** Absent when the manifest was refused before admission. */
  readonly mutate?: { readonly namespace?: string; readonly object: JsonObject };
  /** Absent when the object was refused after the mutating phase. */
  readonly validate?: { readonly name: string; readonly object: JsonObject };
  readonly refused?: { readonly code: number; readonly message: string };
}

interface Difference {
  readonly field: string;
  readonly expected: unknown;
  readonly actual: unknown;
}

const GENERATED = { uid: 'UID', now: 'NOW', suffix: '*****', clusterIP: '10.0.0.0', nodePort: 0 };

const intakes = new Map<string, ReturnType<typeof createIntake>>();

/** Reads a file of vectors: one on each line. */
export function loadCases(text: string): readonly Row[] {
  const lines = text.split('\n').filter((line) => line !== '');
  return lines.map((line) => parseJson(line) as unknown as Row);
}

/** The differences from the API server; none when the vector passes. */
export function runCase(row: Row, version: '1.36' | '1.37' = '1.36'): readonly Difference[] {
  const { manifest, definition, mutate, validate, refused } = row;
  const options = { generated: GENERATED, hasServiceAccounts: false, definitions: definition ? [definition] : [] };
  const key = `${version} ${stringAt(definition, 'metadata', 'name')}`;
  const intake = intakes.get(key) ?? createIntake(version, options);
  intakes.set(key, intake);
  const taken = intake.create(manifest, mutate?.namespace ?? '');
  if (!mutate) {
    const error = 'error' in taken ? taken.error : undefined;
    // The API server's text for a custom resource quotes Go values, which ours does not.
    const isSame = error !== undefined && (definition !== undefined || refused?.message.includes(error));
    return isSame ? [] : [{ field: 'refused', expected: refused, actual: error }];
  }
  if ('error' in taken) return [{ field: 'refused', expected: undefined, actual: taken.error }];
  const differences = compare('mutate', mutate.object, taken.object);
  if (!validate || differences.length > 0) return differences;
  const prepared = intake.prepare(taken.object);
  return compare('validate', settled(validate.object, manifest), settled(prepared, manifest));
}

function compare(field: string, expected: Json, actual: Json): readonly Difference[] {
  return canonicalText(expected) === canonicalText(actual) ? [] : [{ field, expected, actual }];
}

/** An object with fixed values for what the API server made up. */
function settled(object: JsonObject, manifest: JsonObject): JsonObject {
  const [name, prefix] = [stringAt(object, 'metadata', 'name'), stringAt(manifest, 'metadata', 'generateName')];
  const isMadeUp = prefix !== '' && stringAt(manifest, 'metadata', 'name') === '';
  const text = canonicalText(object).replace(/"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"/g, '"UID"');
  const named = parseJson(isMadeUp ? text.replaceAll(`"${name}"`, `"${name.slice(0, -5)}*****"`) : text) as JsonObject;
  if (stringAt(object, 'kind') !== 'Service') return named;
  return editAt(named, ['spec'], (spec) => {
    const ports = editItems(spec, 'ports', (port) =>
      own(port, 'nodePort') === undefined ? port : { ...port, nodePort: 0 },
    );
    return own(ports, 'healthCheckNodePort') === undefined ? ports : { ...ports, healthCheckNodePort: 0 };
  });
}
