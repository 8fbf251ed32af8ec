/** The views Exemptions and Policies of the real `postern console`, for 60 clusters and 2,000 exceptions. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import { postern } from '#apps/cli/postern.ts';
import { clusterKey, encodeViolations, violationsKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { createAuditor } from '#sender';
import { deployment } from '../../authoring/check/stored.ts';
import { createWorld } from '../../fleet/operations/world.ts';
import { testIo } from '../../support/fake-io.ts';
import { exception, mutation, namespace, policy } from '../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { browserPath, launchBrowser } from './browser.ts';

const NOW = Date.now();
const inDays = (days) => new Date(NOW + days * 86_400_000).toISOString().replace(/\.\d+/, '');
const NAMES = Array.from({ length: 60 }, (_, index) => `store-${index + 1}`);
const MARKUP = '<img src=x onerror=alert(1)>';
const OTHER_POLICIES = Array.from({ length: 20 }, (_, index) => `maps-${index}`);

/** The later in the file, the sooner it ends. Each tenth holds in all clusters, and the others in one. */
const manyExceptions = Array.from({ length: 1998 }, (_, index) =>
  exception(`ticket-${index}`, {
    policies: [OTHER_POLICIES[index % 20]],
    ...(index % 10 > 0 && { clusters: [NAMES[index % 60]] }),
    namespaces: [`team-${index}`],
    owner: `group-${index % 7}`,
    reason: 'The vendor has promised a fix for its next release.',
    expires: inDays(80 - index / 30),
  }),
);

async function shippedPolicy(name) {
  const texts = await Promise.all(
    ['policy', 'binding'].map((file) => readFile(`policies/${name}/${file}.yaml`, 'utf8')),
  );
  const [shipped, binding] = texts.map((text) => parseAllDocuments(text)[0].toJS());
  binding.spec.validationActions = ['Deny'];
  return [shipped, binding];
}

/** Syncs the fleet, audits store-1, and copies the store into a project. The document of store-60 is damaged. */
async function makeProject() {
  const clusters = Object.fromEntries(NAMES.map((name) => [name, { audit: name === 'store-1' }]));
  const world = await createWorld(clusters, NOW);
  const latestTag = await shippedPolicy('latest-tag');
  const stored = ['shop', 'blog'].flatMap((name) => [namespace(name), deployment(name, 'web', 'app:latest')]);
  world.cluster('store-1').put(...stored);

  await world.sync(
    [
      latestTag,
      mutation('team-label'),
      ...OTHER_POLICIES.map((name) => policy(name)),
      ...manyExceptions,
      exception('old-shop', { policies: ['latest-tag'], namespaces: ['shop'], reason: MARKUP, expires: inDays(2) }),
      exception('elsewhere', {
        policies: ['latest-tag'],
        clusters: ['store-2'],
        namespaces: ['a'],
        expires: inDays(20),
      }),
    ].flat(),
  );
  await createAuditor(world.fleet(), 'store-1')();

  const folder = temporaryFolder('console-exemptions');
  const store = fileStore(join(folder, 'store'));
  for (const key of await world.bucket.list('')) await store.putIfAbsent(key, (await world.bucket.get(key)).bytes);
  await writeFile(join(folder, 'store', clusterKey('store-60')), '{');

  const request = {
    time: inDays(0),
    policy: 'latest-tag',
    operation: 'CREATE',
    resource: 'pods',
    namespace: 'blog',
    count: 3,
  };
  const violations = ['Deny', 'Warn'].map((action) => ({ ...request, action, name: 'cache', message: `${action} it` }));
  await store.putIfAbsent(
    violationsKey('store-1', NOW, 'a'),
    await encodeViolations({ violations, reviews: 6, matched: new Map(), dropped: 0 }),
  );

  await mkdir(join(folder, 'policies'));
  await writeFile(join(folder, 'policies/tags.yaml'), latestTag.map((manifest) => stringify(manifest)).join('---\n'));
  const settings = { store: 'store', publicKeys: world.project.publicKeys, policies: ['policies'], clusters };
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify(settings));
  return folder;
}

describe.skipIf(!browserPath)('in the browser', { timeout: 120_000 }, () => {
  const io = { ...testIo(), now: Date.now };
  let [running, browser, address] = [];

  beforeAll(async () => {
    const folder = await makeProject();
    // The probes find no kubectl, so they end at once.
    io.env.PATH = folder;
    running = postern(['console', '--project', folder], io);
    address = await vi.waitUntil(() => io.output().trim() || undefined, { timeout: 60_000 });
    browser = await launchBrowser();
  }, 300_000);

  afterAll(async () => {
    await browser?.close();
    io.interrupt();
    await running;
  });

  async function open(view, width) {
    const page = await browser.newPage({ viewport: { width, height: 900 } });
    page.setDefaultTimeout(90_000);
    await page.goto(address);
    await page.getByRole('button', { name: view, exact: true }).click();
    return page;
  }

  const rowsOf = async (scope) =>
    (await scope.locator('.exemptions tbody tr').allInnerTexts()).map((text) => text.replace(/\s+/g, ' '));
  const overflowOf = (element) => element.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth);

  it('the list has the first end first, can be filtered, and fits both widths', async () => {
    const page = await open('Exemptions', 1400);
    const count = page.getByRole('status');
    await page.getByText('The exemptions of store-60 are not known').waitFor();

    const rows = await rowsOf(page);
    expect(rows).toHaveLength(100);
    expect(rows[0]).toContain(`Exception old-shop from latest-tag namespaces: shop 59 clusters`);
    expect(rows[0]).toContain(MARKUP);
    expect(rows[1]).toContain('Exception ticket-1997 from maps-17 namespaces: team-1997 store-18 group-2');
    await page.getByRole('button', { name: /^Show more/ }).click();
    await expect.poll(async () => (await rowsOf(page)).length).toBe(200);

    for (const width of [1400, 390]) {
      await page.setViewportSize({ width, height: 900 });
      expect([await overflowOf(page.locator('html')), await overflowOf(page.locator('.exemptions'))]).toEqual([0, 0]);
    }

    await page.getByLabel('Search exemptions').fill('group-2');
    await expect.poll(async () => (await rowsOf(page))[0]).toContain('Exception ticket-1997');
    await page.getByLabel('Search exemptions').fill('');

    await page.getByRole('combobox', { name: 'End' }).selectOption('within 7 days');
    await count.getByText(/^1 of /).waitFor();
    await page.getByRole('combobox', { name: 'End' }).selectOption('no end');
    await expect.poll(async () => (await rowsOf(page)).join()).toMatch(/^no end excluded namespace from all policies/);
    await page.getByRole('combobox', { name: 'End' }).selectOption('');

    await page.getByLabel('Search exemptions').fill('TEAM-199');
    await count.getByText(/^9 of /).waitFor();
    await page.getByRole('combobox', { name: 'Cluster' }).selectOption('store-18');
    await count.getByText(/^2 of /).waitFor();
    await page.getByRole('combobox', { name: 'Owner' }).selectOption('group-2');
    await expect.poll(async () => rowsOf(page)).toEqual(['1997', '1990'].map((id) => expect.stringContaining(id)));
    await page.getByRole('combobox', { name: 'Policy' }).selectOption('maps-10');
    await expect.poll(async () => rowsOf(page)).toEqual([expect.stringContaining('ticket-1990')]);
  });

  it('a click on a policy shows it as one cluster runs it', async () => {
    const page = await open('Policies', 1400);
    const rowOf = (name) => page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
    await rowOf('latest-tag').getByText('1 violation, 1 excepted').waitFor();
    await rowOf('maps-0').getByRole('button', { name: '100 exemptions' }).waitFor();
    expect((await rowOf('maps-0').textContent()).match(/Exception /g)).toHaveLength(3);
    expect(await rowOf('team-label').textContent()).toContain('mutations are not audited');

    await page.getByRole('button', { name: 'latest-tag' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Cluster').selectOption('store-1');
    await dialog.getByText('As store-1 runs it. Your project has it in policies/tags.yaml:1.').waitFor();
    expect(await dialog.getByLabel('Recorded denials').textContent()).toMatch(
      /^pods blog.cache, 3 times, last at [\d :-]+ UTC: Deny it$/,
    );
    const text = await dialog.textContent();
    for (const part of [
      'images should have a fixed version',
      'Write instead: image: nginx:1.29.4',
      'CREATE, UPDATE of jobs, cronjobs (batch)',
      'latest-tag: Deny',
      'Exception old-shop',
      'denied: Deployment blog/web',
      'excepted: Deployment shop/web',
      'name: namespace-is-not-exempt',
    ])
      expect(text).toContain(part);
    expect(text).not.toContain('elsewhere');

    for (const width of [1400, 390]) {
      await page.setViewportSize({ width, height: 900 });
      expect(await overflowOf(dialog.locator('.exemptions'))).toBe(0);
    }

    await dialog.getByLabel('Cluster').selectOption('store-2');
    await dialog.getByText('No audit of store-2 has been read.').waitFor();
    expect((await rowsOf(dialog))[1]).toContain('Exception elsewhere');
    await dialog.getByRole('button', { name: 'Close' }).click();

    await page.getByRole('button', { name: 'team-label' }).click();
    await dialog.getByText('Your files do not show it.').waitFor();
    expect(await dialog.getByRole('heading', { level: 3 }).allInnerTexts()).not.toContain('Violators');
    await dialog.getByRole('button', { name: 'Close' }).click();

    await rowOf('latest-tag').getByRole('button', { name: '2 exemptions' }).click();
    await expect.poll(async () => (await rowsOf(page))[2]).toContain('excluded namespace');
  });
});
