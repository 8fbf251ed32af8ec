/** Reads test files (docs/guides/testing.md): the request, the facts of the cluster, the expectations. */

import type { GenericSchema, InferOutput } from 'valibot';
import {
  type AssumedCluster,
  createdObject,
  describeDrops,
  type Kinds,
  RequestError,
  type Simulation,
  type Submission,
  simulate,
  storedObject,
  submit,
  type ViewRequest,
  type WrittenImages,
} from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import type { AdmissionRequest } from '#engine/kubernetes';
import { readBy } from '#engine/schema';
import { groupBy, isObject, type Json, type JsonObject, memoFor, own, stringAt, stringifyJson } from '#engine/values';
import { FactError, readSnapshot, type Snapshot } from '#runtime/facts';
import { type Expectation, TEST, TEST_FILE } from './schema.ts';

export interface TestFile {
  readonly path: string;
  /** Files or folders of manifests, relative to the test file; by default its own folder. */
  readonly policies: readonly string[];
  /** The cluster whose view the tests take, and their time in milliseconds since the epoch. */
  readonly view: Partial<ViewRequest>;
  readonly tests: readonly JsonObject[];
  /** Members that all tests of the file share. */
  readonly shared: JsonObject;
  readonly images?: WrittenImages | null | undefined;
}

export interface TestCase extends Submission {
  readonly name: string;
  readonly cluster: AssumedCluster;
  readonly expect: Expectation;
  /** Says what is lost of the test's own Namespaces. */
  readonly drops?: readonly string[];
}

/** Reads a test file. Throws `InputError`. */
export function readTestFile(path: string, document: Json): TestFile {
  const file = Array.isArray(document) ? { tests: document } : document;
  if (!isObject(file)) throw new InputError(`\`${path}\` is neither a list of tests nor an object with \`tests\``);
  const { policies, cluster, time, tests, images, ...shared } = readAt(`\`${path}\``, TEST_FILE, file);
  const view = {
    ...(cluster === undefined ? {} : { cluster }),
    ...(time === undefined ? {} : { now: Date.parse(time) }),
  };
  return { path, policies: policies ?? [], view, tests, shared, images };
}

/** Reads one test. Throws `InputError`, or `RequestError` when the test has no request that the API server would take. */
export function readTestCase(file: TestFile, index: number, { kinds, snapshot }: Simulation): TestCase {
  const test = file.tests[index] ?? {};
  const name = stringAt(test, 'name');
  const place = `\`${file.path}\`, ${name === '' ? `tests[${index}]` : `test \`${name}\``}`;
  const { expect: expected, images } = readAt(place, TEST, test);
  const submission = inTest(place, () => submit(test, kinds));
  const { request } = submission;
  const { namespace = '' } = request;
  const isTakenIn = own(test, 'request') === undefined && own<Json>(test, 'raw') !== true;
  const given = inTest(place, () => clusterOf(file.shared, test, kinds));
  return {
    name,
    drops: listNamespaces(given).flatMap((manifest) => describeDrops(manifest, kinds)),
    ...submission,
    cluster: {
      images: images ?? file.images ?? [],
      ...withOwnNamespace(overlaid(snapshot, given), request),
    },
    expect:
      isTakenIn && expected.object
        ? { ...expected, object: createdObject(expected.object, namespace, kinds) }
        : expected,
  };
}

/** Errors say in which test they are. A `RequestError` is the result of the test. */
function inTest<T>(place: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof FactError)
      throw new InputError(`${place}: ${error.message}; docs/guides/testing.md lists the fields`, { cause: error });
    if (!(error instanceof InputError) || error instanceof RequestError) throw error;
    throw new InputError(`${place}: ${error.message}`, { cause: error });
  }
}

/** What a test says about the cluster overrides the manifests beside the policies. */
function overlaid(
  { namespaces = new Map(), droppedNamespaces = [], rbac }: AssumedCluster,
  given: Snapshot,
): AssumedCluster {
  const dropped = simulate({}, listNamespaces(given)).snapshot.droppedNamespaces ?? [];
  return {
    ...given,
    namespaces: new Map([...namespaces, ...(given.namespaces ?? [])].filter(([name]) => !dropped.includes(name))),
    droppedNamespaces: [...droppedNamespaces, ...dropped],
    ...(rbac && !given.access ? { rbac } : {}),
  };
}

/** A test may leave out the type of its Namespaces. */
function listNamespaces({ namespaces }: Snapshot): readonly JsonObject[] {
  return [...(namespaces?.values() ?? [])].map((written) => ({ ...written, apiVersion: 'v1', kind: 'Namespace' }));
}

/** A Namespace that is changed or deleted is in the cluster, with its labels. */
function withOwnNamespace(cluster: Snapshot, { kind, oldObject }: AdmissionRequest): Snapshot {
  if (kind.group !== '' || kind.kind !== 'Namespace' || !oldObject) return cluster;
  return {
    ...cluster,
    namespaces: new Map([[stringAt(oldObject, 'metadata', 'name'), oldObject], ...(cluster.namespaces ?? [])]),
  };
}

/** Most tests of a file have the same. */
const storedParams = memoFor<JsonObject>();

/** Params may be a list of objects. The namespaces, params and access rules of a test replace those of the file. */
function clusterOf(shared: JsonObject, test: JsonObject, kinds: Kinds): Snapshot {
  const section = (key: string): Json | undefined => own(test, key) ?? own(shared, key);
  const params = section('params');
  const access = section('access');
  return readSnapshot({
    facts: 1,
    namespaces: section('namespaces') ?? [],
    params: Array.isArray(params)
      ? storedParams(kinds, stringifyJson(params), () => byKind(params, kinds))
      : (params ?? {}),
    ...(access === undefined ? {} : { access }),
  });
}

function byKind(manifests: readonly Json[], kinds: Kinds): JsonObject {
  const objects = manifests.map((manifest) =>
    isObject(manifest) ? storedObject(manifest, stringAt(manifest, 'metadata', 'namespace'), kinds) : manifest,
  );
  return Object.fromEntries(groupBy(objects, (one) => `${stringAt(one, 'apiVersion')}/${stringAt(one, 'kind')}`));
}

/** Throws `InputError` with all faults; `place` stands before them. */
function readAt<Schema extends GenericSchema>(place: string, schema: Schema, value: JsonObject): InferOutput<Schema> {
  const read = readBy(schema, value);
  if ('value' in read) return read.value;
  throw new InputError(
    `${place}: ${read.faults.map(({ message }) => message).join('; ')}; docs/guides/testing.md lists the fields`,
  );
}
