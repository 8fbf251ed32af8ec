/** What a Pod's client makes of an API server that is starting. test/cluster/equal has real ones, and kubectl too. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { eventsSince, kubectlClient, podApi, podClient } from '#cluster-client';
import { startMirrors } from '#snapshots';
import { listsOf } from '#snapshots/lists.ts';
import { startApiServer, status } from '../sender/api-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const QUALIFIED = { resource: 'validatingwebhookconfigurations.v1.admissionregistration.k8s.io' };
const UNQUALIFIED = { resource: 'validatingwebhookconfigurations' };
const NO_GROUPS = { kind: 'APIGroupList', groups: [] };

let api: Awaited<ReturnType<typeof startApiServer>>;
let client: ReturnType<typeof podClient>;
beforeEach(async () => {
  api = await startApiServer();
  api.put({ kind: 'ValidatingWebhookConfiguration', metadata: { name: 'a' } });
  client = podClient(podApi(api.env));
});

/** `answers` has a body, or a list of them that is used up in order, by the last segment of the path. */
function answer(answers) {
  api.fault = ({ pathname }) => {
    const given = answers[pathname.split('/').at(-1)];
    return Array.isArray(given) ? given.shift() : given;
  };
}
const outcomeOf = (reading) =>
  reading.then(
    (found) => found.length ?? 'whole',
    ({ code }) => code,
  );

it.each([
  // /readyz passes if another server gets that request.
  ['lacks the group, but serves it', QUALIFIED, {}, 1],
  ['does not know its resources yet', QUALIFIED, { validatingwebhookconfigurations: status(503) }, 'other'],
  ['is not ready', QUALIFIED, { validatingwebhookconfigurations: status(404), readyz: status(500) }, 'other'],
  ['is not ready', UNQUALIFIED, { readyz: status(500) }, 'other'],
  ['has just become ready', UNQUALIFIED, { apis: [NO_GROUPS] }, 1],
  ['has not loaded its roles', UNQUALIFIED, { apis: [status(403)], readyz: status(403) }, 1],
  ['really lacks it', QUALIFIED, { validatingwebhookconfigurations: status(404) }, 'not-served'],
  ['lacks it, and refuses the list', QUALIFIED, { validatingwebhookconfigurations: status(403) }, 'not-served'],
  ['lacks it, and hides /readyz', UNQUALIFIED, { readyz: status(403) }, 'not-served'],
])('a server that %s, for %j', async (_, query, answers, expected) => {
  answer({ apis: NO_GROUPS, ...answers });
  expect(await outcomeOf(client.list(query))).toBe(expected);
});

it.each([
  ['before', [status(500)], 'other'],
  ['after', [undefined, status(500)], 'other'],
  ['neither before nor after', [], 'whole'],
])('discovery, from a server that is starting %s it', async (_, readyz, expected) => {
  answer({ readyz });
  expect(await outcomeOf(client.resources())).toBe(expected);
});

// The first request for /readyz can time out, or go to another server.
it.each([
  ['is not ready', { apis: status(403), readyz: [undefined, status(500)] }, 'other'],
  ['has just loaded its roles', { apis: [status(403)] }, 'whole'],
  ['is ready', { apis: status(403) }, 'forbidden'],
])('a refusal of discovery by a server that %s', async (_, answers, expected) => {
  answer(answers);
  expect(await outcomeOf(client.resources())).toBe(expected);
});

// Callers take `forbidden` as final: a snapshot for an older reader then leaves the list out.
describe.each([
  ['has not loaded its roles', { readyz: status(403), api: status(403) }, 'other'],
  ['loads its roles meanwhile', { readyz: [status(403), status(500)] }, 'other'],
  ['is not ready', { readyz: status(500) }, 'other'],
  ['is ready', {}, 'forbidden'],
  ['hides /readyz', { readyz: status(403) }, 'forbidden'],
])('a refusal of a list by a server that %s', (_, others, code) => {
  const signal = () => {
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    return stop.signal;
  };
  beforeEach(() => answer({ ...structuredClone(others), namespaces: status(403) }));

  it(`is \`${code}\` for a listing`, async () => {
    await expect(client.list({ resource: 'namespaces' })).rejects.toMatchObject({ code });
  });

  it(`is \`${code}\` for a watch`, async () => {
    const events = eventsSince(podApi(api.env), '/api/v1/namespaces?', '1', { signal: signal(), seconds: 10 });
    await expect(events.next()).rejects.toMatchObject({ code });
  });

  it(`is \`${code}\` for a mirror`, async () => {
    const mirrors = startMirrors(podApi(api.env), client, { signal: signal(), now: Date.now, maxBytes: 2 ** 25 });
    const [{ error }] = await mirrors.read(listsOf({ namespaces: true, access: false, params: [] }), 0);
    expect(error).toMatchObject({ code });
  });
});

it('a list that only the first answer refuses is read', async () => {
  answer({ validatingwebhookconfigurations: [status(403)] });
  expect(await client.list(QUALIFIED)).toHaveLength(1);
});

describe.each([
  ['all paths', '*', 'other'],
  ['only that list', '*/pods*', 'forbidden'],
])('a look-up by kubectl, from a server that refuses %s', (_, refused, code) => {
  const query = { resource: 'pods', lookup: { apiVersion: 'v1', resource: 'pods', fields: [] } };

  function clientOfKubectl() {
    const PATH = temporaryFolder('kubectl');
    const script = `#!/bin/sh\ncase "$*" in ${refused}) echo 'Error from server (Forbidden): no' >&2; exit 1;; esac`;
    writeFileSync(join(PATH, 'kubectl'), script, { mode: 0o755 });
    return kubectlClient({ env: { PATH } }, 'prod');
  }

  it(`is \`${code}\` as a whole`, async () => {
    await expect(clientOfKubectl().list(query)).rejects.toMatchObject({ code });
  });

  it(`is \`${code}\` in pages`, async () => {
    await expect(clientOfKubectl().pages(query).next()).rejects.toMatchObject({ code });
  });
});
