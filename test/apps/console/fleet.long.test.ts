/** The views of a large fleet. */
import { expect, it, onTestFinished } from 'vitest';
import { headlineOf, nextSteps } from '#apps/console/overview.ts';
import { summarizePolicies } from '#apps/console/policy-summaries.ts';
import { servePages } from '#apps/console/server.ts';
import { byDay, byWorkload } from '#apps/console/workloads.ts';
import { testIo } from '../../support/fake-io.ts';
import { browserPath, launchBrowser } from './browser.ts';
import { hundredClustersApi } from './hundred-clusters.ts';
import { largeFleetApi } from './large-fleet.ts';

const api = await largeFleetApi();
const fleet = await api.fleet(true);
const { clusters } = fleet;

it.each([
  ['dev', 'privileged', 'enforcing deny native'],
  ['dev', 'latest-tag', 'enforcing warn'],
  ['dev', 'team-label', 'enforcing mutate'],
  ['dev', 'replicas', 'enforcing'],
  ['dev', 'probes', 'enforcing'],
  ['prod-us-east', 'replicas', 'enforcing deny'],
  ['prod-us-east', 'registries', 'enforcing deny'],
  ['prod-eu-central', 'registries', 'enforcing deny old-shop'],
  ['store-7', 'registries', 'pending deny'],
  ['store-7', 'node-ports', 'pending none, then deny'],
  ['store-7', 'probes', 'pending deny, then none'],
  ['store-12', 'registries', 'failing deny'],
  ['store-20', 'registries', 'not verified deny'],
])('%s, %s: %s', (name, policy, expected) => {
  const { state, cells } = clusters.find((row) => row.name === name);
  const { action, native, pending, exceptions } = cells.find((cell) => cell.policy === policy) ?? {};
  const words = [state, pending ? `${action}, then ${pending}` : action, native && 'native', exceptions?.[0]?.name];
  expect(words.filter(Boolean).join(' ')).toBe(expected);
});

it.each([
  [{}, true, 'good', 'The fleet is well: each cluster enforces its revision'],
  [{ state: 'not verified', removed: true }, true, 'good', 'The fleet is well: each cluster enforces its revision'],
  [{}, false, 'bad', 'The fleet needs attention'],
  [{ state: 'not verified' }, true, 'warn', '1 of 2 clusters could not be verified'],
  [{ state: 'not verified', sender: { isSilent: true } }, false, 'bad', '1 of 2 clusters needs attention'],
  [{ state: 'not verified', copy: { uid: 'other' } }, false, 'bad', '1 of 2 clusters needs attention'],
  [{ state: 'failing', suspended: true }, false, 'bad', '1 of 2 clusters needs attention'],
  [{ state: 'pending' }, false, 'warn', '1 of 2 clusters needs attention'],
])('the headline for a cluster with %j', (changes, healthy, tone, text) => {
  const dev = clusters.find(({ name }) => name === 'dev');
  expect(headlineOf({ ...fleet, healthy, clusters: [dev, { ...dev, ...changes }] })).toEqual({ tone, text });
});

it('says what to do next, the most urgent first', () => {
  expect(nextSteps(fleet, undefined)).toEqual([
    expect.stringMatching(/^store-12 is failing: .*run `postern sync`$/),
    expect.stringMatching(/^store-7 is pending: .*run `postern sync --no-publish`$/),
    expect.stringMatching(/^store-20 is not verified: /),
  ]);
});

it('a policy has no count of violators where no cluster has an audit', async () => {
  const summaries = summarizePolicies(clusters, await api.audits());
  expect(new Set(summaries.map(({ violations }) => violations))).toEqual(new Set([undefined]));
});

const seen = {
  cluster: 'dev',
  resource: 'pods',
  namespace: 'shop',
  name: 'web',
  action: 'Deny',
  count: 2,
  time: '2027-01-03T10:00:00Z',
};

it.each([
  ['pods', 'web-7d9f8c6b5-*', 'pods shop/web-7d9f8c6b5-*'],
  ['pods', 'api-2', 'pods shop/api-2'],
  ['jobs.batch', 'migrate-20270105', 'jobs.batch shop/migrate-20270105'],
  ['services', 'web', 'services shop/web'],
])('%s %s is shown as %s', (resource, name, title) => {
  expect(byWorkload([{ ...seen, resource, name }])).toMatchObject([{ title }]);
});

it('takes the first and the last request of records that overlap', () => {
  const [short, long] = [
    { ...seen, time: '2027-01-03T10:00:00Z' },
    { ...seen, time: '2027-01-03T08:00:00Z', last: '2027-01-03T17:30:00Z' },
  ];
  expect(byWorkload([long, short])[0].findings).toMatchObject([{ latest: long, firstSeen: long.time }]);
});

it('sums up over days and clusters', () => {
  const earlier = { ...seen, cluster: 'prod', time: '2027-01-01T09:00:00Z' };
  expect(byWorkload([seen, earlier])[0].findings).toEqual([
    { latest: seen, firstSeen: earlier.time, clusters: ['prod', 'dev'], count: 4 },
  ]);
  expect(byDay([seen, earlier, { ...seen, action: 'Warn' }], 2, Date.parse(seen.time))).toEqual([
    { date: '2027-01-01', count: 2, refused: 2 },
    { date: '2027-01-02', count: 0, refused: 0 },
    // The warning and the denial are of the same two requests.
    { date: '2027-01-03', count: 2, refused: 2 },
  ]);
});

async function rowTexts(table) {
  const texts = await table.locator('tbody tr').allInnerTexts();
  return texts.map((text) => text.replace(/\s+/g, ' ').trim());
}

/** Runs in the page. Addresses and digests may wrap. */
function brokenWords() {
  const broken = [];
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const node = texts.currentNode;
    if (/^\S{41,}$/.test(node.data)) continue;
    for (const { 0: word, index } of node.data.matchAll(/\w+/g)) {
      const range = new Range();
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      if (range.getClientRects().length > 1) broken.push(word);
    }
  }
  return broken;
}

it.skipIf(!browserPath)('at 1400 px every table fits, and no word is broken', { timeout: 120_000 }, async () => {
  const [browser, server] = await Promise.all([launchBrowser(), servePages(testIo(), 0, api)]);
  onTestFinished(() => Promise.all([browser.close(), server.stop()]));
  const page = await browser.newPage({ viewport: { width: 1400, height: 800 } });
  await page.goto(`${server.url}console.html#${server.token}`);
  for (const [name, text] of [
    ['Fleet', 'has no validating webhook'],
    ['Policies', 'node-ports'],
    ['Violations', 'shop/web'],
  ]) {
    await page.getByRole('button', { name }).click();
    await page.getByText(text).first().waitFor();
    expect(await page.evaluate(brokenWords)).toEqual([]);
    expect(
      await page
        .locator('table')
        .last()
        .evaluate((table) => table.offsetWidth),
    ).toBeLessThan(1400 - 32);
  }

  // The policy with the most warnings comes after those that deny.
  expect(await rowTexts(page.getByRole('region', { name: 'By policy' }))).toEqual([
    'registries 2160 0',
    'ingress-tls 900 0',
    'latest-tag 0 3420',
    'replicas 0 1080',
  ]);
  await page.getByRole('button', { name: 'latest-tag' }).click();
  await expect
    .poll(() => rowTexts(page.getByRole('region', { name: 'By namespace' })))
    .toEqual(['shop 0 2160', 'billing 0 1260']);

  await page.getByRole('button', { name: 'Fleet' }).click();
  await page.getByLabel('Filter clusters').fill('env=prod');
  expect(await page.getByRole('rowheader').allTextContents()).toEqual(['prod-eu-central', 'prod-us-east']);
});

it.skipIf(!browserPath)(
  'for 52 policies and 100 clusters, each policy says in words what it does where, and leads to its workloads',
  async () => {
    const [browser, server] = await Promise.all([launchBrowser(), servePages(testIo(), 0, hundredClustersApi())]);
    onTestFinished(() => Promise.all([browser.close(), server.stop()]));
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    await page.goto(`${server.url}console.html#${server.token}`);
    await page.getByText('audit missing').waitFor();
    await page.getByRole('heading', { name: '4 of 100 clusters need attention' }).waitFor();
    expect(await page.locator('.total').allTextContents()).toEqual([
      '1 failing',
      '1 suspended',
      '1 pending',
      '1 not verified',
      '96 enforcing',
    ]);
    const rowOf = (name) => page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
    expect(await rowOf('store-2').textContent()).toMatch(/^store-2suspended/);
    expect(await rowOf('store-3').textContent()).toContain('9b1e07d');
    expect(await rowOf('store-4').textContent()).toMatch(/sender silent for 2\d min/);
    expect(await rowOf('store-5').locator('td').last().textContent()).toBe(' audit missing');

    const grouped = await page.getByRole('rowheader').count();
    const group = page.getByRole('button', { name: /^dev-1 and \d+ more/ });
    const hidden = Number(/and (\d+) more/.exec(await group.textContent())[1]);
    await group.click();
    expect(await page.getByRole('rowheader').count()).toBe(grouped + hidden);

    await page.getByRole('button', { name: 'Policies' }).click();
    await page.getByText('3 clusters may not enforce these policies: store-1 (failing), store-2 (suspended)').waitFor();
    const policies = await rowTexts(page.locator('.policies'));
    expect(policies).toHaveLength(52);
    expect(policies[0]).toBe('latest-tag denies in 30 clusters warns in 10 clusters 40 violations');
    expect(policies).toContainEqual(
      expect.stringMatching(/^anonymous-access denies in 90 clusters ?warns in 10 .* not enforced yet in store-3$/),
    );
    expect(policies).toContainEqual(expect.stringMatching(/Exception old-shop \(owner shop, .* in prod-us-east-3$/));

    await page.getByLabel('Filter clusters').fill('dev-10');
    await rowOf('latest-tag').getByText('dev-10').waitFor();
    await rowOf('latest-tag').getByRole('button', { name: '40 violations' }).click();
    await page.getByRole('button', { name: 'Explain' }).first().click();
    await page.getByRole('dialog').getByLabel('Cluster').selectOption('dev-10');
    await page.getByRole('dialog').getByText('<b>draft for web in dev-10</b>').waitFor();
  },
);

it.skipIf(!browserPath)('a workload says which finding is where, and a filter stays in its menu', async () => {
  const hundred = hundredClustersApi();
  const audits = await hundred.audits();
  const [finding] = audits.findings;
  let findings = [
    { ...finding, result: 'denied', clusters: ['dev-1'] },
    { ...finding, result: 'excepted', clusters: ['dev-2'] },
  ];
  const changing = { ...hundred, audits: async () => ({ ...audits, findings }) };
  const [browser, server] = await Promise.all([launchBrowser(), servePages(testIo(), 0, changing)]);
  onTestFinished(() => Promise.all([browser.close(), server.stop()]));
  const page = await browser.newPage();
  await page.goto(`${server.url}console.html#${server.token}`);

  await page.getByRole('button', { name: 'Workloads' }).click();
  await expect
    .poll(() => page.locator('tbody p').allTextContents(), { timeout: 30_000 })
    .toEqual([expect.stringMatching(/^denied .* in dev-1$/), expect.stringMatching(/^excepted .* in dev-2$/)]);

  await page.getByLabel('Policy').selectOption(finding.policy);
  findings = [];
  await page.getByRole('button', { name: 'Reload' }).click();
  await page.getByText('No audited workload matches').waitFor();
  expect(await page.getByLabel('Policy').inputValue()).toBe(finding.policy);
});

it.skipIf(!browserPath)('on a phone, what gets the focus is not hidden by the header', async () => {
  const [browser, server] = await Promise.all([launchBrowser(), servePages(testIo(), 0, hundredClustersApi())]);
  onTestFinished(() => Promise.all([browser.close(), server.stop()]));
  const page = await browser.newPage({ viewport: { width: 390, height: 600 } });
  await page.goto(`${server.url}console.html#${server.token}`);
  await page.getByRole('button', { name: 'Workloads' }).click();
  const button = page.getByRole('button', { name: 'Explain' }).first();

  // The button is inside the window, so only the page's own padding makes the browser scroll.
  await button.evaluate((element) => window.scrollBy(0, element.getBoundingClientRect().top - 10));
  await button.focus();

  const header = await page.locator('.top').boundingBox();
  expect((await button.boundingBox()).y).toBeGreaterThanOrEqual(header.y + header.height);
});
