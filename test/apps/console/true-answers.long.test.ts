/** The console shows the names and counts of `postern report`, and shows what it does not know as missing. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { servePages } from '#apps/console/server.ts';
import { summaryOf } from '#fleet/report';
import { testIo } from '../../support/fake-io.ts';
import { browserPath, launchBrowser } from './browser.ts';
import { hundredClustersApi } from './hundred-clusters.ts';

const DENIAL = { time: new Date().toISOString(), action: 'Deny', operation: 'CREATE', namespace: 'shop', count: 1 };
const violations = [
  { ...DENIAL, resource: 'pods', name: 'api-2', policy: 'baseline', check: 'a', message: 'first' },
  { ...DENIAL, resource: 'pods', name: 'api-2', policy: 'baseline', check: 'b', message: 'second' },
  { ...DENIAL, resource: 'deployments.apps', name: 'api-2', policy: 'replicas', message: 'third' },
];
const batch = { violations, reviews: 2, matched: new Map(), dropped: 0 };
const REPORT = summaryOf([{ cluster: 'prod', batch, unreadable: 0 }]);
const suspension = { policy: 'p', clusters: ['prod'], since: '2020-01-01T00:00:00Z', until: '2020-01-02T00:00:00Z' };
const HISTORY = [{ revision: 42, createdAt: DENIAL.time, author: 'alice', suspensions: [suspension] }];

describe.skipIf(!browserPath)('the console', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser?.close());

  async function open(changes = {}, report = () => REPORT) {
    const run = async ([verb]) => ({ code: 0, out: JSON.stringify(verb === 'history' ? HISTORY : report()), err: '' });
    const api = { ...hundredClustersApi(2), ...changes };
    const server = await servePages(testIo(), 0, {
      ...api,
      run: (args) => (args.includes('--exemptions') ? Promise.reject(new Error('none')) : run(args)),
    });
    const page = await browser.newPage();
    onTestFinished(() => Promise.all([page.close(), server.stop()]));
    await page.clock.install();
    await page.goto(`${server.url}console.html#${server.token}`);
    await page.getByText('Last check at').waitFor();
    return { page, server, click: (name) => page.getByRole('button', { name, exact: true }).click() };
  }

  const titlesIn = (page) => page.locator('th[scope=rowgroup]').allTextContents();

  it('names objects as the report does, and counts a request once', async () => {
    const { page, click } = await open();
    await click('Violations');

    await expect
      .poll(() => titlesIn(page))
      .toEqual(['pods shop/api-2 1 request', 'deployments.apps shop/api-2 1 request']);
    const totals = page.getByRole('region', { name: 'By namespace' }).locator('tbody td');
    expect(await totals.allTextContents()).toEqual(['2', '0']);
  });

  it('shows a new violation after the next check, without a reload', async () => {
    const report = vi.fn(() => summaryOf([]));
    const { page, click } = await open({}, report);
    await page.getByText('Probing clusters').waitFor({ state: 'hidden' });
    await click('Violations');
    await page.getByRole('heading', { name: 'Violations by day' }).waitFor();
    expect(await titlesIn(page)).toEqual([]);

    report.mockReturnValue(REPORT);
    await page.clock.fastForward('01:00');
    await expect.poll(() => titlesIn(page), { timeout: 30_000 }).toHaveLength(2);
  });

  it('finds a policy, and keeps the view through a reload and Back', async () => {
    const { page, click } = await open();
    await click('Violations');
    await page.getByRole('searchbox').fill('replicas');

    await page.reload();
    await expect.poll(() => titlesIn(page), { timeout: 30_000 }).toEqual(['deployments.apps shop/api-2 1 request']);
    await page.goBack();
    await page.getByText('The fleet is well').waitFor();
  });

  it('does not take an audit of other policies for one that found nothing', async () => {
    const audits = await hundredClustersApi(2).audits();
    const old = {
      ...audits,
      findings: [],
      byPolicy: [],
      clusters: audits.clusters.map((one) => ({ ...one, state: 'old' })),
    };
    const { page, click } = await open({ audits: async () => old });
    await click('Policies');

    await page.getByText('not audited yet').first().waitFor();
    expect(await page.getByText('no violator found').count()).toBe(0);
  });

  it('shows authors and suspensions, and says so when it can read nothing any more', async () => {
    const { page, server, click } = await open();
    await click('Channels');
    await page.getByText('alice').waitFor();
    await page.getByText('p was suspended in prod').waitFor();

    await server.stop();
    await click('Fleet');
    await page.getByText('The present state is not known').waitFor();
    await click('Channels');
    await page.getByText('The history cannot be read').waitFor();
  });

  it('checks again by itself, but not while a check is running', async () => {
    const { fleet } = hundredClustersApi(2);
    const probe = vi.fn(fleet);
    const { page, click } = await open({ fleet: (probes) => (probes ? probe() : fleet()) });
    await page.getByText('Probing clusters').waitFor({ state: 'hidden' });

    let answer: (fleet: unknown) => void;
    probe.mockReturnValueOnce(
      new Promise((resolve) => {
        answer = resolve;
      }),
    );
    await page.clock.fastForward('01:00');
    await vi.waitUntil(() => probe.mock.calls.length === 2, { timeout: 30_000 });
    await page.clock.fastForward('10:00');
    await click('Fleet');
    answer({ ...(await fleet()), healthy: false });

    await page.getByText('The fleet needs attention').waitFor();
    expect(probe).toHaveBeenCalledTimes(2);
  });
});
