/** The playground in a real browser. Set CHROMIUM to the path of one if it is not found. */
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { postern } from '#apps/cli/postern.ts';
import { decodeFragment, encodeFragment } from '#apps/console/link.ts';
import { FIRST_SITUATION } from '#apps/console/page/first-situation.ts';
import { type PageServer, servePages } from '#apps/console/server.ts';
import { playgroundPage } from '../../../scripts/site/playground-page.ts';
import { testIo } from '../../support/fake-io.ts';
import { add, exception, mutation, object, patching, policy, withParam } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { browserPath, launchBrowser } from './browser.ts';
import { SITUATIONS } from './situations.ts';

if (!browserPath) console.warn('the pages are not tested: there is no Chromium');

it('`postern playground` puts files into the link', async () => {
  const io = testIo('kind: Pod');
  const policy = fileURLToPath(new URL('../../../policies/replicas/policy.yaml', import.meta.url));
  const running = postern(['playground', policy, '--request', '-', '--kubernetes', '1.37'], io);
  const address = await vi.waitUntil(() => io.output().trim() || undefined, { timeout: 120_000 });
  const state = await decodeFragment(new URL(address).hash.slice(1));
  expect(state).toEqual({
    cluster: (await readFile(policy, 'utf8')).trimEnd(),
    object: 'kind: Pod',
    kubernetes: '1.37',
  });
  expect(await (await fetch(address)).text()).toContain('<title>postern playground</title>');
  io.interrupt();
  expect(await running).toBe(0);
});

describe.skipIf(!browserPath)('the playground', () => {
  let browser: Browser;
  let server: PageServer;
  beforeAll(async () => {
    [browser, server] = await Promise.all([launchBrowser(), servePages(testIo(), 0)]);
  });
  afterAll(() => Promise.all([browser?.close(), server?.stop()]));

  /** A page with its first answer. `faults` are errors of scripts and refusals by the content security policy. */
  async function open(options: BrowserContextOptions = {}, address = server.url): Promise<Page & { faults: string[] }> {
    const context = await browser.newContext(options);
    const page = Object.assign(await context.newPage(), { faults: [] as string[] });
    page.on('pageerror', ({ message }) => page.faults.push(message));
    page.on('console', (message) => message.type() === 'error' && page.faults.push(message.text()));
    await page.goto(address);
    await page.locator('.verdict').waitFor({ state: 'attached' });
    return page;
  }

  it('answers with less than 385 KB of gzip, all from its own host', async () => {
    const context = await browser.newContext();
    const sizes = new Map<string, number>();
    const reading: Promise<unknown>[] = [];
    context.on('response', (response) => {
      reading.push(response.body().then((body) => sizes.set(response.url(), gzipSync(body, { level: 9 }).length)));
    });
    const page = await context.newPage();
    await page.goto(server.url);
    await page.getByRole('status').getByText('Denied').waitFor();
    await Promise.all(reading);
    const total = [...sizes.values()].reduce((sum, size) => sum + size, 0);
    console.log(`playground: ${(total / 1024).toFixed(1)} KB gzip`);
    expect([...sizes.keys()].filter((url) => !url.startsWith(server.url))).toEqual([]);
    expect([...sizes.keys()]).toContain(`${server.url}engine.js`);
    expect(total).toBeLessThan(385 * 1024);
  });

  it('answers again while somebody types', async () => {
    const page = await open();
    const editor = page.getByRole('textbox', { name: 'The object, as YAML' });
    await editor.click();
    await page.keyboard.press('Control+End');
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.type(':1.29');
    await page.getByRole('status').getByText('Allowed, with warnings').waitFor();
    expect(await editor.textContent()).toContain('image: nginx:1.29');
    expect(page.faults).toEqual([]);
  });

  it('has a link that holds everything', async () => {
    const page = await open({ permissions: ['clipboard-read', 'clipboard-write'] });
    await page.getByRole('textbox', { name: 'by' }).fill('somebody');
    await page.getByRole('button', { name: 'Copy link' }).click();
    await page.getByRole('button', { name: 'Copied' }).waitFor();
    const link = await page.evaluate(() => navigator.clipboard.readText());
    const other = await open({}, link);
    expect(await other.getByRole('textbox', { name: 'by' }).inputValue()).toBe('somebody');
  });

  it.each(['1.37', '1.38'])(
    'loads what only some policies need: merges, JSON Patch, patterns, Kubernetes %s',
    async (version) => {
      const page = await open();
      await page.getByRole('button', { name: 'Examples' }).click();
      await page.getByRole('searchbox').fill('secure-defaults');
      await page.getByRole('button', { name: /^secure-defaults/ }).click();
      await page.getByRole('status').getByText('Allowed and changed').waitFor();
      await page.getByRole('combobox', { name: 'Kubernetes' }).selectOption(version);
      await page.getByRole('button', { name: 'Examples' }).click();
      await page.getByRole('searchbox').fill('ingress-hosts');
      await page.getByRole('button', { name: /^ingress-hosts/ }).click();
      await page.getByRole('status').getByText('Denied').waitFor();
      expect(page.faults).toEqual([]);
    },
  );

  it.each([
    ['look-ups', 'unique-ingress-hosts'],
    ['attestors', 'image-signatures'],
  ])('loads the compiler of %s when a policy needs it', async (_, example) => {
    const page = await open();
    await page.getByRole('button', { name: 'Examples' }).click();
    await page.getByRole('searchbox').fill(example);
    await page.getByRole('button', { name: new RegExp(`^${example}`) }).click();
    await page.locator('.answer:not(.outdated)').getByText(example).first().waitFor();
    expect(page.faults).toEqual([]);
  });

  it.each([
    ['URLs', "url('https://' + object.metadata.name).getHost() == 'a'"],
    ['versions', "semver('1.2.3-' + object.metadata.name).isLessThan(semver('v1.3', true))"],
    ['sorting', "['b', string(object.metadata.name)].sort()[0] == 'a'"],
    ['a warning', "object.metadata.name != 'includes'"],
  ])('loads the code for %s when an expression needs it', async (_, expression) => {
    const items = policy('p', expression);
    const cluster = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const fragment = await encodeFragment({ cluster, object: JSON.stringify(object('ConfigMap', 'a')) });

    const page = await open({}, `${server.url}#${fragment}`);
    await page.getByRole('status').getByText('Allowed').waitFor();
    expect(page.faults).toEqual([]);
  });

  it.each([
    ['validation', policy('p', 'false'), 'policies', "allowed by exception 'e'"],
    ['mutation', mutation('p'), 'mutations', 'holds until 2099-01-02'],
  ])('loads the code of exceptions when the cluster has one from a %s', async (_, manifests, field, text) => {
    const items = [...manifests, exception('e', { [field]: ['p'], expires: '2099-01-01' })];
    const cluster = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const fragment = await encodeFragment({ cluster, object: JSON.stringify(object('ConfigMap', 'a')) });

    const page = await open({}, `${server.url}#${fragment}`);
    await page.getByText(text).first().waitFor();
    expect(page.faults).toEqual([]);
  });

  it('explains an expression that does not compile', async () => {
    const page = await open();
    await page.getByRole('textbox', { name: 'What the cluster has, as YAML' }).click();
    await page.keyboard.press('Control+A');
    await page.keyboard.press('Delete');
    await page.keyboard.insertText(JSON.stringify(policy('typo', 'objet.kind != ""')[0]));
    await page.getByText('did you mean').first().waitFor();
    expect(page.faults).toEqual([]);
  });

  const POD = 'apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec:\n  containers: [{name: app, image: app}]\n';
  const openWith = async (situation: object, options: BrowserContextOptions = {}) =>
    open(options, `${server.url}#${await encodeFragment(situation)}`);
  const example = (name: string) => readFile(`examples/policies/${name}.yaml`, 'utf8');

  it('shows the whole patched object and the JSON Patch, each ready to copy', async () => {
    const situation = { cluster: await example('default-team'), object: POD };
    const page = await openWith(situation, { permissions: ['clipboard-read', 'clipboard-write'] });
    const copy = async (name: string) => {
      await page.getByRole('region', { name }).getByRole('button', { name: 'Copy' }).click();
      await page.getByRole('region', { name }).getByRole('button', { name: 'Copied' }).waitFor();
      return parse(await page.evaluate(() => navigator.clipboard.readText()));
    };

    const labels = { team: 'unknown' };
    expect(await copy('JSON Patch')).toEqual([{ op: 'add', path: '/metadata/labels', value: labels }]);
    expect(await copy('Patched object')).toMatchObject({
      metadata: { labels },
      spec: { containers: [{ name: 'app' }] },
    });
  });

  it('saves a test that passes', async () => {
    const page = await open();
    await page.getByRole('button', { name: 'Examples' }).click();
    await page.getByRole('button', { name: /^unique-ingress-hosts/ }).click();
    await page.locator('.answer').getByText('unique-ingress-hosts').first().waitFor();
    const folder = temporaryFolder('saved');
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Save as test' }).click(),
    ]);

    await download.saveAs(join(folder, 'tests.yaml'));
    await copyFile('policies/unique-ingress-hosts/policy.yaml', join(folder, 'policy.yaml'));
    await copyFile('policies/unique-ingress-hosts/deny.yaml.off', join(folder, 'binding.yaml'));
    expect(await runPostern(['test', folder])).toMatchObject({ code: 0, out: '1 passed, 0 failed\n' });
  });

  const PODS = { resources: ['pods'] };
  const textOf = (items) => items.map((item) => JSON.stringify(item)).join('\n---\n');

  it.each([
    ['a removal', patching('p', "[JSONPatch{op: 'remove', path: '/spec/nodeSelector'}]", PODS)],
    ['an appended sidecar', patching('p', add('/spec/containers/-', "{'name': 'b', 'image': 'b'}"), PODS)],
  ])('saves a test for %s, which passes, and fails when the policy does nothing', async (_, manifests) => {
    const page = await openWith({ cluster: textOf(manifests), object: `${POD}  nodeSelector: {disk: ssd}\n` });
    const folder = temporaryFolder('saved');
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Save as test' }).click(),
    ]);
    await download.saveAs(join(folder, 'tests.yaml'));
    const exitCodeWith = async (policies) => {
      await writeFile(join(folder, 'policy.yaml'), policies);
      return (await runPostern(['test', folder])).code;
    };

    expect(await exitCodeWith(textOf(manifests))).toBe(0);
    expect(await exitCodeWith(textOf(manifests).replace('"pods"', '"services"'))).toBe(1);
  });

  it('gives a param without a namespace a warning and a verdict that agree', async () => {
    const param = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'limits' } };
    const reading = policy('p', 'true', { ...PODS, ...withParam({ name: 'limits' }) });
    const page = await openWith({ cluster: textOf([...reading, param]), object: POD });

    await page.getByText('no policy finds it').first().waitFor();
    expect(await page.locator('.answer').textContent()).toContain('the page lacks the ConfigMap default/limits');
  });

  it('allows the request of an example whose value needs its quotes', async () => {
    const page = await open();
    await page.getByRole('button', { name: 'Examples' }).click();
    await page.getByRole('button', { name: /^plain-text-secrets/ }).click();
    const label = 'references, files and switches';
    await page.getByRole('combobox').filter({ hasText: label }).selectOption({ label });

    await page.getByRole('status').getByText('Allowed').waitFor();
    expect(await page.getByRole('textbox', { name: 'The object, as YAML' }).textContent()).toMatch(/["']yes["']/);
  });

  it('says that the Pods of a workload would be denied', async () => {
    const object = `${FIRST_SITUATION.object}      hostNetwork: true\n`;
    const page = await openWith({ cluster: await example('no-host-network'), object });

    expect(await page.locator('.verdict.bad strong').textContent()).toBe('Its Pods would be denied');
  });

  it.each([
    'a selector for an unknown namespace',
    'a label that an own Namespace lacks',
    'a Pod after a Service',
    'the Jobs of a CronJob',
    'a patch for the Pods of a Deployment',
  ])('answers as `postern check` does: %s', async (name) => {
    const { title, supply, ...situation } = SITUATIONS[name];
    const page = await openWith(situation);
    expect(await page.locator('.verdict strong').textContent()).toBe(title);
    expect(page.faults).toEqual([]);
    if (!supply) return;

    await page.getByRole('button', { name: 'Save as test' }).click();
    await page.getByRole('alert').getByText('kubectl get namespace shop').waitFor();
  });

  it('brings back what an example, a reload or a link has replaced, and says if the examples cannot be loaded', async () => {
    const page = await open();
    const editor = page.getByRole('textbox', { name: 'The object, as YAML' });
    await editor.fill('kind: Mine');
    await page.getByRole('button', { name: 'Examples' }).click();
    await page.getByRole('button', { name: /^latest-tag/ }).click();
    await editor.getByText('Mine').waitFor({ state: 'detached' });
    await page.waitForFunction(() => sessionStorage.getItem('postern-playground-draft').includes('latest-tag'));
    await page.reload();
    await page.getByRole('button', { name: 'Bring them back' }).click();
    await editor.getByText('Mine').waitFor();

    await page.waitForFunction(() => !sessionStorage.getItem('postern-playground-draft').includes('latest-tag'));
    await page.goto('about:blank');
    await page.goto(`${server.url}#${await encodeFragment({ object: POD })}`);
    await page.getByRole('button', { name: 'Bring them back' }).click();
    await editor.getByText('Mine').waitFor();

    await page.context().setOffline(true);
    await page.getByRole('button', { name: 'Examples' }).click();
    await page.getByRole('alert').getByText('could not be loaded').waitFor();
  });

  it('works while site data is blocked, and says if a script cannot be loaded', async () => {
    const context = await browser.newContext();
    await context.addInitScript(() => {
      for (const name of ['localStorage', 'sessionStorage'])
        Object.defineProperty(window, name, {
          get: () => {
            throw new DOMException('blocked', 'SecurityError');
          },
        });
    });
    const page = await context.newPage();
    await page.goto(server.url);
    await page.getByRole('status').getByText('Denied').waitFor();

    await context.setOffline(true);
    await page.getByRole('combobox', { name: 'Kubernetes' }).selectOption('1.38');
    await page.getByRole('alert').getByText('a reload loses them').waitFor();
    await page.getByText('A part of this page could not be loaded').waitFor();
  });

  it('shows the field for the cluster while that has an error', async () => {
    const page = await openWith({ view: 'env==' });
    await page.getByRole('textbox', { name: 'in cluster' }).fill('');
    await page.getByRole('status').getByText('Denied').waitFor();
  });

  it('as a part of the site, opens without its last slash, links to the manual, and follows its dark mode', async () => {
    const context = await browser.newContext({ colorScheme: 'light' });
    const html = playgroundPage(await readFile('dist/console/index.html', 'utf8'), '/docs/');
    await context.route('**/docs/playground', (route) => route.fulfill({ body: html, contentType: 'text/html' }));
    await context.route('**/docs/playground/*', (route) =>
      route.fulfill({ path: join('dist/console', basename(route.request().url())) }),
    );
    await context.addInitScript(() => localStorage.setItem('vitepress-theme-appearance', 'dark'));
    const page = await context.newPage();
    await page.goto(`${server.url}docs/playground`);

    await page.getByRole('status').getByText('Denied').waitFor();
    expect(await page.getByRole('link', { name: 'Manual' }).getAttribute('href')).toBe(`${server.url}docs/`);
    expect(await page.evaluate(() => getComputedStyle(document.documentElement).colorScheme)).toBe('dark');
  });

  it('says that a link is damaged, gives no verdict, and saves no test', async () => {
    const page = await open({}, `${server.url}#${(await encodeFragment(FIRST_SITUATION)).slice(0, -20)}`);
    await page.getByRole('alert').getByText('The link is damaged').waitFor();
    await page.getByRole('status').getByText('No answer yet').waitFor();

    await page.getByRole('button', { name: 'Save as test' }).click();
    await page.getByRole('alert').getByText('No test was saved').waitFor();
  });

  it('says where the link is if it has no clipboard', async () => {
    const page = await open();
    await page.evaluate(() => Object.defineProperty(navigator, 'clipboard', { value: undefined }));
    await page.getByRole('button', { name: 'Copy link' }).click();

    await page.getByRole('alert').getByText('The link is now in the address bar').waitFor();
    expect(await decodeFragment(new URL(page.url()).hash.slice(1))).toEqual(FIRST_SITUATION);
  });

  it('marks the hidden tab of an old object of another kind', async () => {
    const page = await openWith({ operation: 'UPDATE', object: POD, oldObject: FIRST_SITUATION.object });

    await page.getByRole('button', { name: 'Before the update error' }).click();
    await page.getByText('the request has no Deployment shop/web').waitFor();
  });

  it('underlines the right word in a file with CRLF', async () => {
    const page = await openWith({ object: `${POD}  hostNetwrok: true\n`.replaceAll('\n', '\r\n') });

    expect(await page.locator('.cm-fault').textContent()).toBe('hostNetwrok');
  });

  it('on a phone, wraps a long answer, and marks it as old while a text has an error', async () => {
    const page = await open({ viewport: { width: 390, height: 800 } });
    const tab = (name: string | RegExp) => page.getByRole('navigation').getByRole('button', { name });
    await page.getByRole('button', { name: 'Examples' }).click();
    await page.getByRole('button', { name: /^latest-tag/ }).click();
    await tab('Denied').click();
    await page.getByText('Audit annotations').waitFor();
    expect(await page.locator('.result').evaluate((pane) => pane.scrollWidth)).toBe(390);

    await tab('Request').click();
    await page.getByRole('textbox', { name: 'The object, as YAML' }).fill('kind: [');
    await tab('Old answer').waitFor();
  });

  it('can be used with the keyboard alone', async () => {
    const page = await open();
    const focused = () => page.evaluate(() => document.activeElement?.textContent?.trim().slice(0, 20));
    await page.locator('.result summary').first().focus();
    await page.keyboard.press('Enter');
    for (let presses = 0; presses < 5 && (await focused()) !== 'variables.containers'; presses++)
      await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.getByText('It has no parts with values of their own.').waitFor();
    // The tabulator leaves an editor.
    await page.getByRole('textbox', { name: 'What the cluster has, as YAML' }).focus();
    await page.keyboard.press('Tab');
    expect(await page.evaluate(() => document.activeElement?.tagName)).toBe('SELECT');
  });

  it('fits on a phone', async () => {
    const page = await open({ viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true });
    for (const name of ['Cluster', 'Request', 'Denied']) {
      await page.getByRole('navigation').getByRole('button', { name }).tap();
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
    }
    await page.getByText('kubectl create').waitFor();
  });
});
