/** `sync --refresh` renews the URLs of webhooks, so that a leaked one gets no messages after about a day. */
import { describe, expect, it } from 'vitest';
import { refresh } from '#apps/cli/fleet/sync-refresh.ts';
import { diagnose, fleetStatus, suspendCluster, syncFleet } from '#fleet/operations';
import { exportedFleet } from '../../../fleet/operations/exported-fleet.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { mutation, NATIVE, NOT_BAD, object, policy, requestOf } from '../../../support/fixtures/manifests.ts';

const MESSAGE = 'ask the network team';
const POLICIES = [
  policy('maps', NOT_BAD, { spec: { validations: [{ expression: NOT_BAD, message: MESSAGE, reason: 'Forbidden' }] } }),
  mutation('mark'),
];
const HALF_DAY = 12 * 3600;
const VALIDATING = 'ValidatingWebhookConfiguration postern';
const RENEWED = 'renewed the URLs of prod\n';

async function runRefresh(fleet, ...flags) {
  const io = testIo();
  const args = { given: (flag) => flags.includes(flag), text: () => undefined };
  const code = await refresh(fleet, args, io, async (request) => syncFleet(fleet, request).then(() => 0));
  return { code, out: io.output(), err: io.errors() };
}

function urlsOf({ objects }) {
  const webhooks = [...objects.values()].flatMap((one) => one.webhooks ?? []);
  const urls = webhooks.map(({ clientConfig }) => clientConfig.url).filter((url) => !url.endsWith('.probe'));
  return Object.fromEntries(
    ['mutate', 'validate'].map((phase) => [phase, urls.find((url) => url.includes(`/${phase}/`))]),
  );
}

async function call(world, url) {
  const request = requestOf(object('ConfigMap', 'bad'));
  const body = JSON.stringify({ kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', request });
  const headers = { 'content-type': 'application/json', 'content-length': String(body.length) };
  const response = await world.app.fetch(new Request(url, { method: 'POST', headers, body }), {
    source: '203.0.113.7',
  });
  return response.ok ? (await response.json()).response : { http: response.status, text: await response.text() };
}

const messageAt = async (world, url) => JSON.stringify(await call(world, url)).includes(MESSAGE);

async function synced() {
  const world = await createWorld({ prod: {} });
  await world.sync(POLICIES);
  const later = async (seconds = HALF_DAY, ...flags) => {
    world.tick(seconds);
    world.writes.length = 0;
    const result = await runRefresh(world.fleet(), ...flags);
    world.tick();
    return result;
  };
  return { world, prod: world.cluster('prod'), later };
}

describe('in a cluster of a direct sync', () => {
  it('a URL keeps its verdict and its patch after two renewals, but gets no message and leaves no log', async () => {
    const { world, prod, later } = await synced();
    await later();
    const leaked = urlsOf(prod);
    const { patch } = await call(world, leaked.mutate);

    expect(await later()).toEqual({ code: 0, out: RENEWED, err: '' });
    expect(await messageAt(world, leaked.validate)).toBe(true);
    await later();

    const logged = [];
    world.onLog = (record) => logged.push(record.event);
    expect(await call(world, leaked.validate)).toEqual({
      uid: expect.any(String),
      allowed: false,
      status: { code: 403, reason: 'Forbidden', message: expect.stringContaining('out of date: run `postern sync`') },
    });
    expect(await call(world, leaked.mutate)).toMatchObject({ allowed: true, patch });
    expect(logged).not.toContain('review');
    expect(await messageAt(world, urlsOf(prod).validate)).toBe(true);
    expect((await fleetStatus(world.fleet(), true)).clusters[0].state).toBe('enforcing');
  });

  it('a shortened URL is out of date too, and a wrong token gets its usual answer', async () => {
    const { world, prod, later } = await synced();
    await later();
    await later();
    const url = urlsOf(prod).validate;

    const shortened = [/\.s-\w+$/, /\.[^/]+$/, /\/[^/]+$/].map((end) => url.replace(end, ''));
    expect(await Promise.all(shortened.map((one) => messageAt(world, one)))).toEqual([false, false, false]);
    const wrongToken = shortened[0].replace(/prod\/\w+/, `prod/${'0'.repeat(64)}`);
    expect(await call(world, wrongToken)).toEqual(await call(world, wrongToken.replace('/prod/', '/unknown/')));
  });

  it('a renewal is due once in a half day, not in the hour after a change, and a dry run only prints it', async () => {
    const { world, later } = await synced();
    expect((await later(60)).out).toBe('');

    expect((await later(3600, 'dry-run')).out).toBe('would renew the URLs of prod\n');
    expect(world.writes).toEqual([]);
    expect([(await later(1)).out, (await later(3600)).out, (await later()).out]).toEqual([RENEWED, '', RENEWED]);
  });

  it('doctor warns once the renewals have stopped for three days', async () => {
    const { world, later } = await synced();
    await later();
    const warnsAfter = async (halfDays) => {
      world.tick(halfDays * HALF_DAY);
      return JSON.stringify(await diagnose(world.fleet())).includes('not been renewed for three days');
    };

    expect([await warnsAfter(6), await warnsAfter(1)]).toEqual([false, true]);
  });

  it('a revision that is dated ahead holds up no renewal', async () => {
    const { later } = await synced();

    expect((await later(-60 * HALF_DAY)).out).toBe(RENEWED);
  });

  it('doctor warns if a project has a workflow that has never renewed the URLs', async () => {
    const { world, later } = await synced();
    const warns = async (readFile) =>
      JSON.stringify(await diagnose(world.fleet({ readFile }))).includes('has never renewed');
    const withWorkflow = async (path) => (path.endsWith('job.sh') ? '' : undefined);

    expect(await warns(withWorkflow)).toBe(false);
    world.tick(2 * HALF_DAY);
    expect([await warns(withWorkflow), await warns(async () => undefined)]).toEqual([true, false]);
    await later();
    expect(await warns(withWorkflow)).toBe(false);
  });

  it('status and doctor fail for a restored cluster whose URLs are out of date, until their step', async () => {
    const { world, prod, later } = await synced();
    const backup = structuredClone([...prod.objects.values()].filter(({ webhooks }) => webhooks));
    await later();
    await later();
    prod.put(...backup);

    const status = async () => (await fleetStatus(world.fleet(), true)).clusters[0];
    const reason = expect.stringMatching(/its URLs are out of date.*run `postern sync`/);
    expect(await status()).toMatchObject({ state: 'failing', reason });
    expect((await diagnose(world.fleet())).clusters[0].findings).toContainEqual(
      expect.objectContaining({ result: 'failed', message: reason }),
    );
    await world.sync(POLICIES);
    expect(await status()).toMatchObject({ state: 'enforcing' });
  });

  it('a plain sync keeps the URLs', async () => {
    const { world, later } = await synced();
    await later();
    world.tick(2 * HALF_DAY);

    expect((await world.sync(POLICIES)).clusters[0].actions).toEqual([]);
  });

  it.each([
    [
      'webhooks that were opened by hand',
      ({ prod }) => Object.assign(prod.objects.get(VALIDATING).webhooks[0], { failurePolicy: 'Ignore' }),
    ],
    ['a setting that is not synced', ({ world }) => Object.assign(world.project.clusters.prod, { timeoutSeconds: 9 })],
    ['a suspension', ({ world, prod }) => suspendCluster(prod.client, 'prod', world.sleep)],
  ])('%s stay as they are', async (_, change) => {
    const fleet = await synced();
    await change(fleet);

    expect(await fleet.later()).toMatchObject({ code: 0, out: '' });
    expect(fleet.world.writes).toEqual([]);
  });

  it('a cluster that lacks a rollback and has an unsynced setting gets the step that works, and no all-clear', async () => {
    const { world } = await synced();
    await world.sync([...POLICIES, policy('secrets', NOT_BAD, { resources: ['secrets'], ...NATIVE })]);
    expect((await runRefresh(world.fleet())).err).toBe('no cluster needs a refresh\n');
    await world.move({ kind: 'rollback' });
    world.project.clusters.prod.timeoutSeconds = 9;

    const notes = [];
    expect(await runRefresh(world.fleet({ notify: (text) => notes.push(text) }))).toEqual({
      code: 0,
      out: '',
      err: '',
    });
    expect(notes).toEqual([expect.stringMatching(/^prod is not refreshed: .* until `postern sync --no-publish`/)]);
  });

  it('a cluster that does not answer is named, and gets no all-clear', async () => {
    const { world, prod } = await synced();
    prod.isDown = true;

    const notes = [];
    const result = await runRefresh(world.fleet({ notify: (text) => notes.push(text) }));

    expect(result).toEqual({ code: 0, out: '', err: '' });
    expect(notes).toEqual([expect.stringMatching(/^prod is not refreshed: .*connection refused/)]);
  });

  it('a restored cluster keeps its verdicts, and gets its messages back with the next refresh', async () => {
    const { prod, later } = await synced();
    await later();
    const backup = structuredClone([...prod.objects.values()].filter(({ webhooks }) => webhooks));
    await later();
    await later();
    prod.put(...backup);

    const deny = () => prod.create(object('ConfigMap', 'bad'));
    expect(await deny()).toMatchObject({ allowed: false, message: expect.stringContaining('not shown') });
    await later(1);
    expect(await deny()).toMatchObject({ allowed: false, message: expect.stringContaining(MESSAGE) });
  });

  it('every URL gets its messages while the store fails, and after `connect`', async () => {
    const { world, prod, later } = await synced();
    const leaked = urlsOf(prod).validate;
    await later();
    await later();
    expect(await messageAt(world, leaked)).toBe(false);

    for (const key of ['head.json', 'clusters/prod.json']) world.unavailable.add(key);
    world.tick(5);
    expect(await messageAt(world, leaked)).toBe(true);

    world.unavailable.clear();
    delete world.project.clusters.prod;
    await world.connect('prod');
    world.tick(60);
    expect(await messageAt(world, urlsOf(prod).validate)).toBe(true);
  });
});

describe('with so many namespace selectors that a segment of the path is full,', () => {
  const forTeam = (team) =>
    policy(`team-${team}`, NOT_BAD, {
      spec: {
        matchConstraints: {
          resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
          namespaceSelector: { matchLabels: { team: `team-${team}` } },
        },
      },
    });
  async function renewed(times) {
    const world = await createWorld({ prod: {} });
    await world.sync([...POLICIES, ...Array.from({ length: 16 }, (_, team) => forTeam(team))]);
    const { webhooks } = world.cluster('prod').objects.get(VALIDATING);
    const urls = webhooks.map(({ clientConfig }) => clientConfig.url);
    for (let count = 0; count < times; count++) {
      world.tick(HALF_DAY);
      await runRefresh(world.fleet());
    }
    world.tick();
    return { world, longest: urls.toSorted((a, b) => b.length - a.length)[0] };
  }

  it('a URL goes out of date all the same', async () => {
    const { world, longest } = await renewed(2);

    expect(longest.split('/').at(-1).length).toBeGreaterThan(220);
    expect(JSON.stringify(await call(world, longest))).toContain('out of date');
    expect(JSON.stringify(await diagnose(world.fleet()))).not.toContain('too long');
  });

  it('a webhook that an earlier release has left without a suffix is no edit', async () => {
    const { world } = await renewed(1);
    const [{ clientConfig }] = world.cluster('prod').objects.get(VALIDATING).webhooks;
    clientConfig.url = clientConfig.url.replace(/\.s-\w+$/, '');

    expect((await fleetStatus(world.fleet(), true)).clusters[0].state).toBe('enforcing');
  });

  it('doctor says that the path of a Service cannot', async () => {
    const { world } = await renewed(2);
    for (const webhook of world.cluster('prod').objects.get(VALIDATING).webhooks) {
      const { pathname } = new URL(webhook.clientConfig.url);
      if (!pathname.endsWith('.probe'))
        webhook.clientConfig = { service: { namespace: 'postern', name: 'postern', path: pathname } };
    }

    expect(JSON.stringify(await diagnose(world.fleet()))).toMatch(/cannot be renewed.*too long for a suffix/);
  });
});

it('a dry run without the signing key finds that the URLs of a joined cluster are due', async () => {
  const { world, ci, join, deliverInStages, report } = await exportedFleet();
  await join();
  await deliverInStages(POLICIES);
  world.tick(HALF_DAY);
  await report();

  expect(await runRefresh(ci({ signer: undefined }), 'dry-run')).toMatchObject({
    out: 'would renew the URLs of prod\n',
  });
});

it('an export gets no further suffix while its files are not applied, and is never pending for one', async () => {
  const { world, prod, ci, join, deliver, deliverInStages, report, status, textOf } = await exportedFleet();
  await join();
  await deliverInStages(POLICIES);
  const leaked = urlsOf(prod).validate;
  const later = async () => {
    world.tick(HALF_DAY);
    await report();
    return (await runRefresh(ci())).out;
  };

  expect([await later(), await later(), await later()]).toEqual([RENEWED, '', '']);
  expect([await messageAt(world, leaked), (await status()).state]).toEqual([true, 'enforcing']);
  expect(await textOf('WAITING')).toBeUndefined();

  await deliver();
  expect(await later()).toBe(RENEWED);
  world.tick();
  expect([await messageAt(world, leaked), await messageAt(world, urlsOf(prod).validate)]).toEqual([false, true]);
});
