/** A cluster of the user's kubeconfig. */
import { spawn } from 'node:child_process';
import {
  groupsOf,
  isObject,
  type JsonObject,
  objectAt,
  objectsAt,
  parseJson,
  stringAt,
  stringifyJson,
} from '#engine/values';
import { collectionPath } from '#runtime/facts';
import { type ClusterClient, type ObjectReference, objectReferenceText, type Query, referenceOf } from './client.ts';
import { ClusterError, hasCode, isRefusedByRbac, isUnknownPath } from './cluster-error.ts';
import { clusterInfo } from './cluster-info.ts';
import { readContextCredentials, readContextEndpoint } from './credentials.ts';
import { type DeniedWrite, DeniedWritesError, hasDenial, parseDenial } from './denied-writes.ts';
import { toolEnvironment } from './environment.ts';
import { COMMAND_MANAGER, managerFor, ownershipPatch, withLastApplied } from './field-ownership.ts';
import type { ClientIo } from './io.ts';
import { getObjects, inContext, kubectl, runKubectl } from './kubectl.ts';
import { discover, keptObjects, nameSelector, pagesOf, rawReader, readPage } from './listing.ts';
import { confirmingReader, pathDespiteDiscovery, whileStarted, withConfirmedRefusal } from './starting-server.ts';

/**
 * To validate a List, kubectl downloads and parses the cluster's whole OpenAPI document, which is two thirds of its CPU time. A server-side
 * apply refuses an unknown field without that.
 */
const APPLY = ['apply', '--server-side', '--validate=false', '--force-conflicts'];

/** An empty `context` is the present one, or the service account of the Pod that this runs in. */
export function kubectlClient(io: ClientIo, context: string): ClusterClient {
  const run = async (args: readonly string[], items: readonly JsonObject[]): Promise<string> =>
    items.length === 0 ? '' : kubectl(io, context, [...args, '--filename=-'], formatList(items));
  const read = rawReader(io, context);
  const get: ClusterClient['get'] = async (references) => {
    const args = ['get', '--ignore-not-found', '--show-managed-fields', '--output=json'];
    return forServedKinds(references, async (some) =>
      objectsIn(await withConfirmedRefusal(read, () => run(args, some.map(stubOf)))),
    );
  };
  return {
    get,
    info: (timeoutMs) => clusterInfo({ ...io, timeoutMs }, context),
    list: (query) => list(io, context, query),
    pages: (query) => pages(io, context, query),
    resources: () => whileStarted(read, () => discover(io, context)),
    page: (request) => readPage(io, context, request),
    endpoint: () => readContextEndpoint(io, context),
    credentials: (namespace, account) => readContextCredentials(io, context, namespace, account),
    async delete(references) {
      const args = ['delete', '--ignore-not-found'];
      await forServedKinds(references, (some) => write(io, context, args, some.map(stubOf)).then(() => []));
    },
    async apply(objects, known) {
      const versions = new Map(
        objects.map((one) => [objectReferenceText(one), stringAt(one, 'metadata', 'resourceVersion')]),
      );
      const present = known ?? (await get(objects.map(referenceOf)));
      const manager = managerFor(present);

      for (const existing of present) {
        const [patch, version] = [ownershipPatch(existing, manager), versions.get(objectReferenceText(existing))];
        if (!patch) continue;
        const args = ['patch', '--type=merge', '--output=json', `--patch=${stringifyJson(atVersion(patch, version))}`];
        const [patched] = objectsIn(await write(io, context, args, [stubOf(referenceOf(existing))]));
        if (version) versions.set(objectReferenceText(existing), stringAt(patched, 'metadata', 'resourceVersion'));
      }

      await write(
        io,
        context,
        [...APPLY, `--field-manager=${manager}`],
        objects.map((one) => atVersion(withLastApplied(atVersion(one, '')), versions.get(objectReferenceText(one)))),
      );
    },
    async checkRights(objects) {
      // Other errors are expected: in a dry run, an object does not find the namespace or the policy that comes before it.
      await run(
        [...APPLY, `--field-manager=${COMMAND_MANAGER}`, '--dry-run=server'],
        objects.map((one) => atVersion(one, '')),
      ).catch((error: Error) => {
        if (isRefusedByRbac(error)) throw new ClusterError('forbidden', error.message);
      });
    },
    async dryRun(object) {
      const args = [
        'create',
        '--dry-run=server',
        '--validate=false',
        // kubectl ignores the service account of its Pod when this flag is given (kubernetes/kubernetes#93474).
        ...(context === '' ? [] : ['--request-timeout=20s']),
        '--output=name',
        '--filename=-',
      ];
      const { stdout, stderr, failure } = await runKubectl(io, context, args, stringifyJson(object));
      return {
        isAdmitted: stdout.includes(`/${stringAt(object, 'metadata', 'name')}`),
        text: stderr || (failure?.message ?? ''),
      };
    },
    watch: (query, onChange, signal) =>
      new Promise((resolve) => {
        const args = inContext(context, ['get', ...queryArguments(query), '--watch', '--output=name']);
        const child = spawn('kubectl', args, {
          env: toolEnvironment(io.env),
          stdio: ['ignore', 'pipe', 'ignore'],
          signal,
        });
        child.stdout.on('data', onChange);
        child.on('error', () => resolve()).on('close', () => resolve());
      }),
  };
}

/**
 * Reads or deletes objects. A kind that the cluster does not serve has none, as after its version has fallen. kubectl
 * fails for all objects if it meets such a kind, so each kind is then tried alone, in the given order.
 */
async function forServedKinds(
  references: readonly ObjectReference[],
  act: (references: readonly ObjectReference[]) => Promise<readonly JsonObject[]>,
): Promise<readonly JsonObject[]> {
  try {
    return await act(references);
  } catch (error) {
    if (!hasCode(error, 'not-served')) throw error;
  }

  const byKind = groupsOf(references, ({ apiVersion, kind }) => `${apiVersion} ${kind}`);
  const found: JsonObject[] = [];
  for (const ofKind of byKind.length > 1 ? byKind : []) found.push(...(await forServedKinds(ofKind, act)));
  return found;
}

/**
 * Changes objects in one call of kubectl, and returns what that prints. After a denial it sends each alone, and throws
 * `DeniedWritesError`. That is no dry run, which a policy may treat differently. Other failures throw `ClusterError`.
 */
async function write(
  io: ClientIo,
  context: string,
  args: readonly string[],
  items: readonly JsonObject[],
): Promise<string> {
  if (items.length === 0) return '';

  const send = (objects: readonly JsonObject[]) =>
    runKubectl(io, context, [...args, '--filename=-'], formatList(objects));
  const result = await send(items);
  if (!result.failure) return result.stdout;
  if (!hasDenial(result.stderr)) throw result.failure;

  const denials: DeniedWrite[] = [];
  for (const item of items) {
    const { stderr } = items.length === 1 ? result : await send([item]);
    const denial = parseDenial(item, stderr);
    if (denial) denials.push(denial);
  }
  if (denials.length > 0) throw new DeniedWritesError(denials);

  // The first answer is not quoted, because it may be about a Secret.
  throw new ClusterError('denied', 'the cluster has denied a write, but not its repetition: run this again');
}

function formatList(items: readonly JsonObject[]): string {
  return stringifyJson({ apiVersion: 'v1', kind: 'List', items });
}

/** `kubectl get` holds all objects in memory, so a look-up is read in pages. Only `kubectl get` can say why a path is unknown. */
async function list(io: ClientIo, context: string, query: Query): Promise<readonly JsonObject[]> {
  if (!query.lookup || query.name !== undefined) return getWhole(io, context, query);
  const read = confirmingReader(rawReader(io, context));
  return keptObjects(read, `${collectionPath(query.lookup)}?`, query).catch((error: unknown) =>
    isUnknownPath(error) ? getWhole(io, context, query) : Promise.reject(error),
  );
}

/** Reads as `list` does. */
async function* pages(io: ClientIo, context: string, query: Query): AsyncGenerator<readonly JsonObject[]> {
  if (query.lookup && query.name === undefined) {
    try {
      const read = confirmingReader(rawReader(io, context));
      for await (const { objects } of pagesOf(read, `${collectionPath(query.lookup)}?`)) yield objects;
      return;
    } catch (error) {
      if (!isUnknownPath(error)) throw error;
    }
  }
  yield await getWhole(io, context, query);
}

function getWhole(io: ClientIo, context: string, query: Query): Promise<readonly JsonObject[]> {
  const read = rawReader(io, context);
  return withConfirmedRefusal(read, () =>
    getObjects(io, context, ...queryArguments(query), '--show-managed-fields').catch(async (error: unknown) =>
      keptObjects(read, await pathDespiteDiscovery(read, query, error), { resource: query.resource }),
    ),
  );
}

function queryArguments({ resource, namespace, name, selector }: Query): readonly string[] {
  return [
    resource,
    namespace === undefined ? '--all-namespaces' : `--namespace=${namespace}`,
    ...(name === undefined ? [] : [`--field-selector=${nameSelector(name)}`]),
    ...(selector ? [`--selector=${selector}`] : []),
  ];
}

/** With this `resourceVersion`, or without any. */
function atVersion(object: JsonObject, resourceVersion = ''): JsonObject {
  const { resourceVersion: _, ...metadata } = objectAt(object, 'metadata') ?? {};
  return { ...object, metadata: resourceVersion === '' ? metadata : { ...metadata, resourceVersion } };
}

function stubOf({ apiVersion, kind, ...metadata }: ObjectReference): JsonObject {
  return { apiVersion, kind, metadata };
}

/** kubectl prints nothing, one object, or a list. */
function objectsIn(text: string): readonly JsonObject[] {
  const found = text.trim() === '' ? undefined : parseJson(text);
  if (!isObject(found)) return [];
  return stringAt(found, 'metadata', 'name') === '' ? objectsAt(found, 'items') : [found];
}
