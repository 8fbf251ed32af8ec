/** What a Pod's client makes of an API server that is starting. test/cluster/equal has real ones, and kubectl too. */
import { beforeEach, expect, it } from 'vitest';
import { podApi, podClient } from '#cluster-client';
import { startApiServer, status } from '../sender/api-server.ts';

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
