/** A real API server takes each folder of policies/ as it is, and says of the objects in its tests what the tests expect. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { readDocument } from '#authoring/files/read-document.ts';
import { GATEWAY_RESOURCES } from '#compiler/compile/kinds/gateway-resources.ts';
import { builtinResource, type GroupVersionKind, parseApiVersion } from '#engine/kubernetes';
import { isList, isObject, type Json, type JsonObject, objectAt, own, stringAt } from '#engine/values';
import { type Client, connect } from '../../compiler/webhook/api-client.ts';
import { ADD_ON_POLICIES, NATIVE_POLICIES } from '../../policies/native.ts';
import { borrowCluster } from '../harness/borrow.ts';
import type { ClusterAccess } from '../harness/cluster.ts';
import { listOf } from '../harness/project.ts';
import { ADD_ON_RESOURCES, installAddOns } from './add-on-definitions.ts';
import { installGatewayApi } from './gateway-definitions.ts';

const root = fileURLToPath(new URL('../../../policies', import.meta.url));
const NAMES = NATIVE_POLICIES;
const isMutating = (name: string): boolean =>
  readFileSync(join(root, name, 'policy.yaml'), 'utf8').includes('kind: MutatingAdmissionPolicy');

/** Their tests have only connections and changes, which this test does not send. */
const NOT_SENT = ['owner-labels', 'pod-exec'];

let cluster: ClusterAccess;
let client: Client;
beforeAll(async () => {
  cluster = await borrowCluster();
  client = connect({ url: cluster.url, token: 'admin' });
  await installGatewayApi(cluster);
  await installAddOns(cluster);
});
afterAll(async () => {
  client?.close();
  await cluster?.stop();
});

describe('validating policies', () => {
  const names = NAMES.filter((name) => !isMutating(name));
  beforeAll(async () => {
    await cluster.kubectl(['apply', ...names.flatMap((name) => ['-f', join(root, name)])]);
    const denying = names.flatMap((name) => ['-f', join(root, name, 'deny.yaml.off')]);
    await cluster.kubectl(['apply', '--dry-run=server', ...denying]);
  });

  it.each(names)('%s', async (name) => {
    const tests = await prepare(name);
    let warned = 0;
    for (const test of tests) {
      const expected = own(objectAt(test, 'expect') ?? {}, 'violations');
      if (!isList(expected)) continue;
      await vi.waitFor(
        async () => {
          const warnings = await warningsOf(test, name);
          if (warnings === undefined) return;
          expect([own(test, 'name'), warnings]).toEqual([own(test, 'name'), expected.map(pattern)]);
          warned += warnings.length;
        },
        { timeout: 60_000, interval: 200 },
      );
    }
    if (!NOT_SENT.includes(name)) expect(warned).toBeGreaterThan(0);
  });
});

/** The policies above stay: when the last one with ConfigMaps as params goes, the API server stops watching these for good. */
describe('mutating policies', () => {
  it.each(NAMES.filter(isMutating))('%s', async (name) => {
    await cluster.kubectl(['apply', '-f', join(root, name)]);
    let changed = 0;
    for (const test of await prepare(name)) {
      const patched = objectAt(test, 'expect', 'patched');
      const object = objectAt(test, 'object');
      if (!patched || !object || own(test, 'oldObject')) continue;
      await vi.waitFor(
        async () => {
          const { text } = await client.send('POST', `${pathOf(object, test)}?dryRun=All`, object);
          expect(JSON.parse(text)).toEqual(part(patched));
        },
        { timeout: 60_000, interval: 200 },
      );
      changed += 1;
    }
    expect(changed).toBeGreaterThan(0);
    await cluster.kubectl(['delete', '-f', join(root, name)]);
  });
});

/** Applies what the tests of a policy need, and returns those tests that need nothing else. */
async function prepare(name: string): Promise<readonly JsonObject[]> {
  const path = join(root, name, 'test/tests.yaml');
  const file = readDocument(path, readFileSync(path, 'utf8')) as JsonObject;
  const tests = objects(own(file, 'tests'));
  const namespaces = tests.map((test) => stringAt(test, 'object', 'metadata', 'namespace')).filter((one) => one !== '');
  const made = namespaces.map((one) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: one } }));
  const needed = [...made, ...objects(own(file, 'namespaces')), ...objects(own(file, 'params'))];
  if (needed.length > 0) await cluster.kubectl(['apply', '-f', '-'], listOf(needed));
  return tests.filter((test) => !['params', 'user', 'request', 'namespaces'].some((member) => own(test, member)));
}

/** The warnings of a policy about a request. Undefined for one that is not sent, and when the API refuses the object itself. */
async function warningsOf(test: JsonObject, policy: string): Promise<readonly string[] | undefined> {
  const object = objectAt(test, 'object');
  const oldObject = objectAt(test, 'oldObject');
  if (object && oldObject) return warningsOfUpdate(object, oldObject, test, policy);
  const subject = object ?? oldObject ?? {};
  const path = pathOf(subject, test);
  if (oldObject) await client.send('POST', path, oldObject);
  const target = object ? path : `${path}/${stringAt(oldObject ?? {}, 'metadata', 'name')}`;
  const { status, warnings } = await client.send(object ? 'POST' : 'DELETE', `${target}?dryRun=All`, object);
  if (status >= 300) return undefined;
  // A raw object can have a field of a later version, which this server drops.
  if (own(test, 'raw') && warnings.some((warning) => warning.includes('unknown field'))) return undefined;
  return textsOf(policy, warnings);
}

/** Sends only the updates of the add-ons' objects, which the stand-in definitions take in any form. */
async function warningsOfUpdate(object: JsonObject, oldObject: JsonObject, test: JsonObject, policy: string) {
  const isDeleted = stringAt(oldObject, 'metadata', 'deletionTimestamp') !== '';
  if (!ADD_ON_POLICIES.includes(policy) || isDeleted) return undefined;

  const created = await client.send('POST', pathOf(oldObject, test), {
    ...oldObject,
    metadata: { generateName: 'web-' },
  });
  let { metadata } = JSON.parse(created.text);
  const path = [pathOf(oldObject, test), metadata.name, ...(own(test, 'subResource') ? ['status'] : [])].join('/');
  // A creation drops the status.
  ({ metadata } = JSON.parse((await client.send('PUT', path, { ...oldObject, metadata })).text));

  const { status, warnings } = await client.send('PUT', `${path}?dryRun=All`, { ...object, metadata });
  expect(status).toBe(200);
  return textsOf(policy, warnings);
}

function textsOf(policy: string, warnings: readonly string[]): readonly string[] {
  return warnings.flatMap((warning) => warning.split(`Policy '${policy}' with binding '${policy}': `).slice(1));
}

function pathOf(object: JsonObject, test: JsonObject): string {
  const { group, version } = parseApiVersion(stringAt(object, 'apiVersion')) ?? { group: '', version: '' };
  const kind: GroupVersionKind = { group, version, kind: stringAt(object, 'kind') };
  const known =
    builtinResource(kind) ?? [...GATEWAY_RESOURCES, ...ADD_ON_RESOURCES].find((one) => one.kind === kind.kind);
  const { resource = '', namespaced = false } = known ?? {};
  const namespace = stringAt(test, 'namespace') || stringAt(object, 'metadata', 'namespace') || 'default';
  const base = group === '' ? `api/${version}` : `apis/${group}/${version}`;
  return namespaced ? `${base}/namespaces/${namespace}/${resource}` : `${base}/${resource}`;
}

/** Matches objects that have at least these members, and lists that have at least these items. */
function part(value: Json): unknown {
  if (isList(value)) return expect.arrayContaining(value.map(part));
  if (!isObject(value)) return value;
  return expect.objectContaining(
    Object.fromEntries(Object.keys(value).map((key) => [key, part(own(value, key) ?? null)])),
  );
}

/** A part of a warning, or a `/regular expression/`. */
function pattern(expected: Json): unknown {
  const text = String(expected);
  const [, expression] = /^\/(.+)\/$/s.exec(text) ?? [];
  return expression === undefined ? expect.stringContaining(text) : expect.stringMatching(new RegExp(expression, 'u'));
}

function objects(value: Json | undefined): readonly JsonObject[] {
  return isList(value) ? value.filter(isObject) : [];
}
