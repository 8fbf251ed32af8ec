/** `npm run site`, with its installation, below a path as on GitHub Pages, in a real browser. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { linkedFiles } from '../scripts/site/linked-files.ts';
import { browserPath, launchBrowser } from './apps/console/browser.ts';
import { freePort } from './cluster/harness/cluster.ts';
import { temporaryFolder } from './support/temporary-folder.ts';

const BASE = '/postern/';
const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 375, height: 740 };

const builtFile = (path) => join('site/dist', path.endsWith('/') ? `${path}index.html` : path);
const builtPages = () => readdirSync('site/dist', { recursive: true }).filter((name) => name.endsWith('.html'));

/** The links and images of a built page that lead to no file of the site, or to no anchor in it. */
function deadLinks(page) {
  const html = readFileSync(builtFile(page), 'utf8');
  const links = [...html.matchAll(/<(?:a|img|source)\b[^>]*? (?:href|src|srcset)="([^"]+)"/g)].map(([, link]) => link);

  return [...new Set(links)].filter((link) => {
    const { host, pathname, hash } = new URL(link, `https://site${BASE}${page}`);
    if (host !== 'site') return false;

    const file = builtFile(pathname.slice(BASE.length - 1));
    if (!pathname.startsWith(BASE) || !existsSync(file)) return true;

    // The fragment of a link to the playground is its state.
    const hasAnchor = hash !== '' && !pathname.includes('/playground/');
    return hasAnchor && !readFileSync(file, 'utf8').includes(` id="${hash.slice(1)}"`);
  });
}

it('a link to a missing file stops the build, and names the page', () => {
  const root = temporaryFolder('site');
  writeFileSync(join(root, 'README.md'), '`[code](no-link.md)`, and [a guide](guide.md)');
  writeFileSync(join(root, 'guide.md'), '[a page](gone.md#top)');

  expect(() => linkedFiles(root, new Map())).toThrow('guide.md links to gone.md, which does not exist');
});

it('a picture for dark mode becomes two images, of which the switch of the site shows one', () => {
  const page = linkedFiles('.', new Map()).get('docs/guides/testing.md');
  expect(page).toMatch(
    /<img class="when-light" src="\S+playground-light.png".*<img class="when-dark" src="\S+playground-dark.png"/,
  );
});

describe.skipIf(!browserPath)('the site', () => {
  let server: ChildProcess;
  let browser: Browser;
  let address: string;

  beforeAll(async () => {
    const port = await freePort();
    address = `http://127.0.0.1:${port}${BASE}`;
    // In a group of its own, so that the server ends with npm. NODE_ENV would make it build for tests.
    server = spawn('npm', ['run', 'site', '--', '--base', BASE, '--port', `${port}`], {
      detached: true,
      env: { ...process.env, NODE_ENV: undefined },
    });

    let printed = '';
    await new Promise((resolve, reject) => {
      const read = (text) => {
        printed += text;
        if (printed.includes(address)) resolve();
      };
      server.stdout.on('data', read);
      server.stderr.on('data', read);
      server.on('close', () => reject(new Error(printed)));
    });
    browser = await launchBrowser();
  }, 900_000);

  afterAll(async () => {
    await browser?.close();
    if (server.exitCode === null) process.kill(-server.pid);
  });

  /** A page of the site. The test fails for an error in the page, and for a request to another host. */
  async function open(path, viewport = DESKTOP) {
    const page = await browser.newPage({ viewport });
    const faults = [];
    page.on('pageerror', ({ message }) => faults.push(message));
    page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
    page.on('request', (request) => request.url().startsWith(address) || faults.push(request.url()));
    onTestFinished(async () => {
      await page.close();
      expect(faults).toEqual([]);
    });

    await page.goto(address + path, { waitUntil: 'networkidle' });
    return page;
  }

  it('has no dead link', () => {
    const pages = builtPages();

    expect(pages).toContain('docs/start/tutorial.html');
    expect(pages.flatMap((page) => deadLinks(page).map((link) => `${page}: ${link}`))).toEqual([]);
  });

  it('has each page of the manual in its sidebar', async () => {
    const page = await open('');
    const links = await page.locator('.VPSidebar a').evaluateAll((all) => all.map((link) => link.href));
    const manual = readdirSync('docs', { recursive: true }).filter((name) =>
      /^(?!adr\/|maintainers\/|README).*\.md$/.test(name),
    );

    expect(links).toEqual(expect.arrayContaining(manual.map((name) => `${address}docs/${name.slice(0, -3)}.html`)));
  });

  it('finds a heading among its first three hits, and goes there', async () => {
    const page = await open('');
    await page.getByRole('button', { name: 'Search' }).click();
    const hit = (heading) => page.locator('.results li:nth-child(-n+3) a', { hasText: heading }).first();

    for (const [words, heading] of [
      ['toleration', 'Add a toleration'],
      ['ingress-snippets', 'ingress-snippets'],
      ['roll back', 'Roll back'],
      ['Datadog', 'Traces'],
      ['CDK', 'SAM and the CDK'],
      ['tracing', 'Traces'],
      ['IAM permissions', 'SAM and the CDK'],
      ['API Gateway', 'API Gateway'],
      ['self-signed', 'Certificates'],
      ['alarms', 'Monitoring'],
      ['new policy', 'Write policies'],
      ['rotate key', 'Rotate the signing key'],
      ['KMS', 'Rotate the signing key'],
      ['cert-manager', 'certificate-issuers'],
      ['External Secrets', 'external-secret-keys'],
      ['Flux', 'flux-service-accounts'],
      ['air-gapped', 'A mirror'],
      ['audit log', 'Who was denied'],
      ['cost', 'Cost'],
      ['timeout', 'A function that hangs'],
      ['dry run', 'dry run and sync'],
      ['duration', 'A maximum duration'],
      ['Karpenter', 'A resource of an add-on'],
      ['signing key lost', 'The signing key is lost'],
    ]) {
      await page.getByRole('searchbox').fill(words);
      await hit(heading).waitFor();
    }

    await hit('The signing key is lost').click();
    await page.locator('main').getByRole('heading', { name: 'The signing key is lost' }).waitFor();
    expect(page.url()).toBe(`${address}docs/operate/recovery.html#the-signing-key-is-lost`);
  });

  it('finds the policy for Argo CD beside the guides to delivery with it', async () => {
    const page = await open('');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').fill('Argo CD');

    const hits = () => page.locator('.results a').evaluateAll((links) => links.map((link) => link.href));
    await expect.poll(hits, { timeout: 30_000 }).toContainEqual(expect.stringContaining('argo-projects'));
  });

  it("finds the section for the users' own words first, and no source file", async () => {
    const page = await open('');
    await page.getByRole('button', { name: 'Search' }).click();
    const hits = () => page.locator('.results a').evaluateAll((links) => links.map((link) => link.href));

    for (const [words, section] of [
      ['clientConfig url', 'guides/hand-written-webhooks.html#write-the-webhooks-clientconfigurl'],
      ['Argo Rollouts', 'guides/custom-workloads.html#argo-rollouts-and-other-custom-workloads'],
      ['caBundle', 'guides/hand-written-webhooks.html#cabundle'],
      ['deploy lambda', 'deploy/aws.html#deploy-to-aws-lambda'],
      ['policy not matching', 'operate/troubleshooting.html#1-is-the-policy-not-matching-the-object'],
      ['function is down', 'operate/troubleshooting.html#the-function-is-down'],
      ['different rules', 'guides/fleet.html#different-rules-per-cluster'],
      ['different policies per cluster', 'guides/fleet.html#different-rules-per-cluster'],
      ['json patch', 'guides/recipes.html#by-a-json-patch'],
      ['logs', 'operate/function.html#logs'],
      ['multi-region', 'guides/migration.html#accounts-and-regions'],
      ['break glass', 'operate/emergency.html#break-glass'],
      ['Splunk', 'operate/function.html#logs'],
      ['Loki', 'operate/function.html#logs'],
      ['high availability', 'operate/function.html#high-availability'],
      ['air gap', 'operate/security.html#an-air-gap'],
      ['data residency', 'operate/security.html#data-residency'],
      ['disable a policy', 'operate/emergency.html#a-policy-blocks-production'],
      ['exclude a namespace', 'guides/fleet.html#exclude-a-namespace'],
      ['audit mode', 'guides/exceptions.html#begin-in-audit-mode'],
      ['background scan', 'guides/audit.html#audits-by-the-sender'],
      ['autogen', 'guides/policies.html#pods-and-their-workloads'],
      ['uninstall', 'operate/teardown.html#remove-postern'],
      ['EKS', 'start/kyverno-on-eks.html#from-kyverno-on-eks'],
      ['IRSA', 'start/kyverno-on-eks.html#3-test-the-roles-of-service-accounts-irsa'],
      ['failurePolicy', 'guides/fail-modes.html#what-an-outage-does'],
      ['cost', 'operate/function.html#cost'],
      ['list exceptions', 'guides/exceptions.html#list-all-exceptions'],
      ['second region', 'operate/function.html#a-second-region'],
      ['failover', 'operate/function.html#a-second-region'],
      ['custom domain Lambda', 'deploy/aws.html#a-custom-domain'],
      ['PagerDuty', 'operate/function.html#monitoring'],
      ['SIEM', 'operate/function.html#logs'],
      ['X-Ray', 'operate/traces.html#traces'],
      ['allowed registries', 'guides/images.html#require-signed-images'],
      ['firewall in front of the function', 'operate/function.html#a-firewall-in-front-of-the-function'],
      ['pricing', 'operate/function.html#cost'],
      ['latency', 'operate/latency.html#latency'],
      ['most denied', 'guides/reports.html#reports-and-the-console'],
      ['private cluster', 'guides/fleet.html#a-cluster-that-cannot-call-out'],
      ['generate', 'guides/migration.html#what-stays-in-kyverno'],
      // This word is in deploy/prometheus-rules.yaml too.
      ['PosternFilterFailing', 'operate/function.html#monitoring'],
    ]) {
      await page.getByRole('searchbox').fill(words);
      await expect.poll(async () => (await hits())[0], { timeout: 30_000 }).toBe(`${address}docs/${section}`);
      expect((await hits()).filter((link) => /\.\w+\.html/.test(link))).toEqual([]);
    }
  });

  it('ranks no decision and no notes of a release above the manual', async () => {
    const page = await open('');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').fill('store format');
    await page.locator('.results a').first().waitFor();

    const hits = await page.locator('.results a').evaluateAll((links) => links.map((link) => link.href));
    const isHistory = hits.map((link) => /adr\/|CHANGELOG/.test(link));
    expect([isHistory[0], isHistory]).toEqual([false, isHistory.toSorted()]);
  });

  it('hides no part of a command for starting or deploying, in a window of 1,280 pixels', async () => {
    const page = await open('', { ...DESKTOP, width: 1280 });
    const names = readdirSync('docs', { recursive: true }).filter((name) => /^(start|deploy)\/.*\.md$/.test(name));

    const commands = [];
    for (const name of names) {
      await page.goto(`${address}docs/${name.slice(0, -3)}.html`);
      const hidden = await page
        .locator('.language-sh pre')
        .evaluateAll((blocks) => blocks.map((block) => block.scrollWidth - block.clientWidth));
      commands.push(...hidden.map((pixels) => ({ name, pixels })));
    }

    expect(commands.length).toBeGreaterThan(names.length);
    expect(commands.filter(({ pixels }) => pixels > 0)).toEqual([]);
  });

  it.each([1280, 1440])('shows the first example without scrolling, in a window of %i pixels', async (width) => {
    const page = await open('', { ...DESKTOP, width });
    const example = page.locator('main pre').first();

    expect(await example.evaluate((block) => block.scrollWidth - block.clientWidth)).toBe(0);
  });

  it('has a page for each shipped policy, with its settings, gaps and source', () => {
    for (const name of SHIPPED_NAMES) {
      const html = readFileSync(builtFile(`policies/${name}/`), 'utf8');
      const ids = [...html.matchAll(/<h2 id="([^"]+)"/g)].map(([, id]) => id);

      expect(ids, name).toEqual(expect.arrayContaining(['settings', 'exceptions-and-known-gaps', 'source']));
      expect(html, name).not.toMatch(/>undefined\b/);
    }
  });

  it.each([
    ['required-labels', 'labels'],
    ['pod-exec', 'you may not run commands in it'],
  ])('opens %s in the playground, with a request that it denies', async (name, message) => {
    const page = await open(`policies/${name}/`);
    await page.getByRole('link', { name: 'Open it in the playground' }).click();
    await page.getByRole('status').getByText('Denied').waitFor();

    expect(await page.getByRole('region', { name: 'Answer' }).textContent()).toMatch(
      new RegExp(`${name}.*${message}`, 's'),
    );
  });

  it.each(['', 'docs/operate/security.html', 'policies/pod-security-baseline/'])(
    'fits /%s on a phone',
    async (path) => {
      const page = await open(path, PHONE);

      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(PHONE.width);
    },
  );
});
