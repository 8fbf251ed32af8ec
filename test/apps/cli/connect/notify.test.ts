import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { notify } from '#apps/cli/connect/notify.ts';
import { postern } from '#apps/cli/postern.ts';
import { testIo } from '../../../support/fake-io.ts';

const PASSED = { check: 'probe', result: 'ok', message: 'enforcing' };
const WARNING = { ...PASSED, warning: true };
const FAILURE = { check: 'prod probe', result: 'failed', message: 'no webhooks' };

/** A chat that answers with these statuses, and then with 200. */
async function startChat({ hour = 12, statuses = [] } = {}) {
  const messages = [];
  const server = createServer(async (request, response) => {
    messages.push((await json(request)).text);
    response.writeHead(statuses.shift() ?? 200).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());

  const env = { POSTERN_NOTIFY_URL: `http://127.0.0.1:${server.address().port}/secret-path` };
  return { messages, io: { ...testIo(), env, now: () => Date.UTC(2027, 0, 1, hour, 17) } };
}

it.each([
  ['a failure', 12, 1, FAILURE],
  ['a warning', 12, 0, WARNING],
  ['a warning', 8, 1, WARNING],
  ['a healthy fleet', 8, 0, PASSED],
])('%s at %d:17 UTC makes %d messages', async (_, hour, count, finding) => {
  const { io, messages } = await startChat({ hour });

  expect(await notify('fleet', [finding], io)).toBe(true);
  expect(messages).toHaveLength(count);
});

it('many long failures with markup make one short message that mentions nobody', async () => {
  const { io, messages } = await startChat();

  await notify('fleet', Array(100).fill({ ...FAILURE, message: `\`\`\` <!channel> ${'x'.repeat(1000)}` }), io);

  expect(messages[0]).toMatch(/^postern doctor\n```\nfleet\nFAIL {2}prod probe: [^`<]{1,3900}and 90 more\n```$/);
});

it('a chat that is busy gets a retry, and its refusal is printed without the URL', async () => {
  const { io } = await startChat({ statuses: [503, 404] });

  expect(await notify('fleet', [FAILURE], io)).toBe(false);
  expect(io.errors()).toBe('the notification was not sent; check POSTERN_NOTIFY_URL: the server answers 404\n');
});

it('when doctor cannot even read the project, only --notify tells the team', async () => {
  const { io, messages } = await startChat();

  expect(await postern(['doctor', '-C', 'no-such-folder'], io)).toBe(2);
  expect(await postern(['doctor', '-C', 'no-such-folder', '--notify'], io)).toBe(2);

  expect(messages).toEqual([expect.stringContaining('FAIL  doctor: ')]);
});

it('a mistyped URL fails even while the fleet is healthy', async () => {
  expect(await notify('fleet', [PASSED], { ...testIo(), env: { POSTERN_NOTIFY_URL: 'htp:/chat' } })).toBe(false);
});
