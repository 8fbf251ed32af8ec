/** `postern console`: who may ask it, and what the page does. */
import { readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import type { FleetSituation } from '#apps/console';
import { FIRST_SITUATION } from '#apps/console/page/first-situation.ts';
import { createPlayer } from '#apps/console/play.ts';
import { type TestIo, testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { browserPath, launchBrowser } from './browser.ts';
import { makeFleet } from './demo-fleet.ts';

const web = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'shop' },
  spec: { replicas: 3 },
};
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web-7d9f8-x2x4z', generateName: 'web-7d9f8-', namespace: 'shop' },
};
/** A kubectl whose only cluster has a Deployment and its Pod. Clusters are connected by their name here. */
const script = `#!/bin/sh
case "$*" in
  --context=prod-eu*deployments.apps*metadata.name=web*) echo '${JSON.stringify({ items: [web] })}' ;;
  --context=prod-eu*pods*) echo '${JSON.stringify({ items: [{ ...pod, metadata: { name: 'other' } }, pod] })}' ;;
  --context=prod-eu*) echo '{"items": []}' ;;
  *) echo 'no such context' >&2; exit 1 ;;
esac
`;

let folder = '';
let io: TestIo;
let running: Promise<number>;
let address = '';
let settings = '';
beforeAll(async () => {
  folder = temporaryFolder('console');
  await makeFleet(join(folder, 'fleet'), Date.now());
  settings = await readFile(join(folder, 'fleet/postern.yaml'), 'utf8');
  io = { ...testIo(), now: Date.now };
  await writeFile(join(folder, 'kubectl'), script, { mode: 0o755 });
  Object.assign(io.env, { PATH: `${folder}:${process.env['PATH']}` });
  running = postern(['console', '--project', join(folder, 'fleet')], io);
  address = await vi.waitUntil(() => io.output().trim() || undefined, { timeout: 30_000 });
});
afterAll(async () => {
  io.interrupt();
  expect(await running).toBe(0);
});

const ask = (path: string, token: string, body: unknown = []): Promise<Response> =>
  fetch(new URL(path, address), {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body: JSON.stringify(body),
  });

it.each([
  'api/run',
  'api/confirm',
  'api/situation',
  'api/object',
  'api/fleet',
  'api/audits',
  'api/workload',
  'api/policy',
])('%s needs the token of the address', async (path) => {
  expect((await ask(path, 'guessed', ['status'])).status).toBe(403);
});

it.each([
  ['localhost:9000', 200],
  ['example.com', 403],
  ['localhost.example.com', 403],
  ['not-localhost', 403],
])('answers the Host %s with %i', async (host, status) => {
  const response = await new Promise((resolve) => get(address, { headers: { host } }, resolve));
  expect(response.resume().statusCode).toBe(status);
  expect(response.headers['content-security-policy']).toBe("frame-ancestors 'none'");
});

it.each([
  ['x'.repeat(70_000), 413],
  [[], 400],
])('refuses a wrong body (%#)', async (body, status) => {
  expect((await ask('api/situation', new URL(address).hash.slice(1), body)).status).toBe(status);
});

it('runs no other verbs', async () => {
  const response = await ask('api/run', new URL(address).hash.slice(1), ['init', folder]);
  expect(await response.json()).toEqual({ code: 2, out: '', err: 'postern: the console does not run `init`\n' });
});

describe('the request of a violation', () => {
  const shop = {
    cluster: 'prod-eu',
    resource: 'deployments.apps',
    namespace: 'shop',
    name: 'web',
    operation: 'CREATE',
  };
  it.each([
    ['has the object of the cluster', shop, 'CREATE', 'replicas: 3'],
    ['has it as the old object too, after an update', { ...shop, operation: 'UPDATE' }, 'UPDATE', 'replicas: 3'],
    [
      'has a Pod of the same controller',
      { ...shop, resource: 'pods', name: 'web-7d9f8-*' },
      'CREATE',
      'name: web-7d9f8-x2x4z',
    ],
    [
      'says that the object is gone',
      { ...shop, name: 'old' },
      'CREATE',
      'the cluster of the context `prod-eu` does not have it now',
    ],
    ['says why the cluster cannot be read', { ...shop, cluster: 'dev' }, 'CREATE', 'no such context'],
    ['never gives flags to kubectl', { ...shop, resource: '--kubeconfig=x' }, 'CREATE', 'no valid name'],
  ])('%s', async (_, violation, operation, text) => {
    const response = await ask('api/situation', new URL(address).hash.slice(1), violation);
    const situation = (await response.json()) as FleetSituation;
    expect(situation.cluster).toContain('kind: ValidatingAdmissionPolicy');
    expect(situation.object).toContain(text);
    expect(situation.operation).toBe(operation);
    expect(situation.oldObject).toBe(operation === 'UPDATE' ? situation.object : undefined);
    const { answer } = await createPlayer().play({ ...FIRST_SITUATION, ...situation });
    // Only an object that was fetched gets a verdict.
    expect(answer.kind).toBe(/^(replicas|name):/.test(text) ? 'judged' : 'faulty');
    expect(situation.view).toBe(violation.cluster);
  });

  it.each([
    [{}, 'stored'],
    [{ resource: 'pods', name: 'web-7d9f8-*' }, 'stored'],
    [{ name: 'old' }, 'absent'],
    [{ resource: 'pods', name: '' }, 'absent'],
    [{ resource: 'pods/exec', operation: 'CONNECT' }, 'absent'],
    [{ cluster: 'dev' }, 'unreadable'],
  ])('with %j, its object is %s', async (changes, presence) => {
    const response = await ask('api/object', new URL(address).hash.slice(1), { ...shop, ...changes });
    expect(await response.json()).toEqual({ presence });
  });
});

it('reads postern.yaml again for each answer', async () => {
  const violation = { cluster: 'dev', resource: 'deployments.apps', namespace: 'shop', name: 'web' };
  await writeFile(join(folder, 'fleet/postern.yaml'), `${settings}clusters: {dev: {context: prod-eu}}\n`);
  onTestFinished(() => writeFile(join(folder, 'fleet/postern.yaml'), settings));

  const response = await ask('api/object', new URL(address).hash.slice(1), violation);

  expect(await response.json()).toEqual({ presence: 'stored' });
});

// One page stays open, and each test goes on from where the last one ended.
describe.skipIf(!browserPath)('the page', { shuffle: false }, () => {
  let browser: Browser;
  let page: Page;
  const faults: string[] = [];
  beforeAll(async () => {
    browser = await launchBrowser();
    page = await browser.newPage();
    page.on('pageerror', ({ message }) => faults.push(message));
    page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
    await page.goto(address);
  });
  afterAll(async () => {
    await browser?.close();
    expect(faults).toEqual([]);
  });
  const click = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();

  it('opens on the fleet, where nothing is green without a probe', async () => {
    await page.getByRole('heading', { name: 'What to do next' }).waitFor();
    expect(await page.getByRole('rowheader').allTextContents()).toEqual(['dev', 'prod-eu', 'prod-us']);
    expect(await page.locator('.good').count()).toBe(0);
    await click('Policies');
    await page.getByRole('rowheader', { name: 'ingress-tls' }).waitFor();
    await page.getByText('3 clusters may not enforce these policies').waitFor();
    expect(await page.locator('.good').count()).toBe(0);
  });

  it('fits a width of 390 pixels', async () => {
    const phone = await browser.newPage({ viewport: { width: 390, height: 844 } });
    await phone.goto(address);
    const tooWide = () =>
      [document.documentElement, ...document.querySelectorAll('.card, .top')]
        .filter((one) => one.scrollWidth > one.clientWidth)
        .map((one) => one.className);

    for (const [name, text] of [
      ['Fleet', 'What to do next'],
      ['Policies', 'ingress-tls'],
      ['Channels', '+ ValidatingAdmissionPolicy ingress-tls'],
      ['Workloads', 'No audited workload'],
      ['Violations', 'shop/web'],
    ]) {
      await phone.getByRole('button', { name, exact: true }).click();
      await phone.getByText(text).first().waitFor();
      expect(await phone.evaluate(tooWide), name).toEqual([]);
    }
    expect(await phone.locator('[data-label="Last seen (UTC)"]').first().textContent()).toMatch(
      /^[\d-]{10} \d\d:\d\d$/,
    );
    await phone.close();
  });

  it('shows the history of channels, and rolls back after a confirmation', async () => {
    await click('Channels');
    await page.getByText('+ ValidatingAdmissionPolicy ingress-tls').waitFor();
    await click('Roll back to 1');
    const dialog = page.getByRole('dialog');
    await dialog.getByText('postern rollback stable --to 1').waitFor();
    await dialog.getByText('this would be revision 3').waitFor();
    await dialog.getByRole('button', { name: 'Roll back' }).click();
    await dialog.getByText('this is revision 3').waitFor();
    await dialog.getByRole('button', { name: 'Close' }).click();
    await page.getByText('rollback to 1').waitFor();
  });

  it.each([
    ['Sync', 'stable has rolled back ValidatingAdmissionPolicy ingress-tls', false],
    ['Rotate the tokens', 'dry run: nothing was changed', true],
  ])('shows the plan of %s, which can be confirmed only if it has not failed', async (name, text, isEnabled) => {
    await writeFile(
      join(folder, 'fleet/postern.yaml'),
      `${settings}out: clusters\nclusters: {lab: {kubernetes: "1.36"}}\n`,
    );
    await click(name);
    const dialog = page.getByRole('dialog');
    await dialog.getByText(text).waitFor();
    expect(await dialog.getByRole('button', { name }).isEnabled()).toBe(isEnabled);
    await dialog.getByRole('button', { name: 'Cancel' }).click();
    await writeFile(join(folder, 'fleet/postern.yaml'), settings);
  });

  it('shows the patches of each workload', async () => {
    await click('Violations');
    await page.getByLabel('Policy').selectOption('secure-defaults');
    await page.getByLabel('Cluster').selectOption('dev');
    await page.getByRole('searchbox').fill('runAsNonRoot');
    const rows = page.getByRole('region', { name: 'Patches' }).locator('tbody tr');
    await expect
      .poll(() => rows.allTextContents())
      .toEqual([expect.stringMatching(/^21patched.*Deployment\/cart in shop/)]);
  });

  it('offers Try only for an object that its cluster has, and opens that in the playground', async () => {
    await page.getByRole('searchbox').fill('');
    for (const name of ['Policy', 'Cluster']) await page.getByRole('combobox', { name }).selectOption('');
    await page.getByRole('region', { name: 'By cluster' }).getByRole('button', { name: 'prod-eu' }).click();
    const workloads = page.getByRole('region', { name: 'Violations by workload' }).locator('tbody');
    const withTry = workloads.filter({ has: page.getByRole('button', { name: 'Try' }) });
    await expect
      .poll(() => withTry.locator('th').allTextContents(), { timeout: 30_000 })
      .toEqual([expect.stringMatching(/^deployments.apps shop\/web \d+ requests$/)]);
    expect(await workloads.count()).toBe(4);

    const opened = page.context().waitForEvent('page');
    await click('Try');
    const playground = await opened;
    await playground.getByText('The object as it is in the cluster now').waitFor();
  });
});
