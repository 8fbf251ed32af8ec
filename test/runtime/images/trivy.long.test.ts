/**
 * The guide's recipe for scans, with statements that the real Trivy and cosign write, and each remedy of its denials.
 * Trivy has no database here, so it converts made-up findings.
 */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { condaPrograms } from '../../support/conda.ts';
import { acceptPushes } from '../../support/images/registry.ts';
import { guideArguments, guideTrivyPolicy } from '../../support/images/scans.ts';
import { push } from '../../support/images/signing.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { openCosign } from './cosign.ts';
import { startScanDecider } from './scan-decider.ts';

const tools = await condaPrograms('trivy=0.70.0', 'oras=1.2.3');
const COSIGN = { 2: await openCosign('2.6.0'), 3: await openCosign() };
afterAll(() => Promise.all(Object.values(COSIGN).map((cosign) => cosign?.close())));

const NEEDS_REPORT = /^denied: .*needs a new Trivy report/s;

const findings = (Severity) => ({
  SchemaVersion: 2,
  ArtifactType: 'container_image',
  Results: [
    {
      Target: 'debian',
      Class: 'os-pkgs',
      Vulnerabilities: [{ VulnerabilityID: 'CVE-2026-1', PkgName: 'zlib', Severity }],
    },
  ],
});

/** A `fault` that lets the registry delete manifests. */
const acceptDeletions =
  ({ files, referrers }) =>
  (path, { method }) => {
    if (method !== 'DELETE') return undefined;

    files.delete(path);
    for (const [subject, listed] of referrers)
      referrers.set(
        subject,
        listed.filter(({ digest }) => !path.endsWith(digest)),
      );
    return [202];
  };

describe.skipIf(!tools).each([
  [3, 'bundle', true],
  [3, 'bundle', false],
  [2, 'legacy', false],
  // The legacy format is filed under a tag in any registry, so these repeat the last row.
  ...(RUNS_ALL
    ? [
        [2, 'legacy', true],
        [3, 'legacy', false],
      ]
    : []),
])('cosign %i in the %s format, with the referrers API: %s', (version, format, referrers) => {
  const cosign = COSIGN[version];
  const inHome = (file) => join(cosign.home, file);
  const run = (tool, ...args) => promisify(execFile)(join(tools, tool), args, { cwd: cosign.home, env: cosign.env });
  beforeAll(() => {
    cosign.hasKey ??= cosign.generateKey();
    return cosign.hasKey;
  });

  async function start() {
    const settings = { pem: readFileSync(inHome('cosign.pub'), 'utf8'), policies: guideTrivyPolicy() };
    const { registry, ask } = await startScanDecider({ referrers, clientWritesIndex: true }, settings);
    registry.options.fault = (...request) =>
      acceptDeletions(registry)(...request) ?? acceptPushes(registry)(...request);
    const image = push(registry);

    /** Runs both commands of the recipe. `edit` changes the report in between. */
    async function scan(severity, { edit = (report) => report, flags = [] } = {}) {
      writeFileSync(inHome('findings.json'), JSON.stringify(findings(severity)));
      await run('trivy', 'convert', ...guideArguments('trivy image'), 'findings.json');
      writeFileSync(inHome('scan.json'), JSON.stringify(edit(JSON.parse(readFileSync(inHome('scan.json'), 'utf8')))));

      await cosign.attestWith(format, ...guideArguments('cosign attest'), ...flags, image.pinned);
      expect(cosign.strays).toEqual([]);
      return ask(image);
    }
    return { image, scan, ask: () => ask(image) };
  }

  const finishedAt = (time) => (report) => ({ ...report, metadata: { scanFinishedOn: new Date(time).toISOString() } });

  it('admits only after a newest scan with a report and without a critical finding', async () => {
    const { scan, ask } = await start();
    expect(await ask()).toMatch(/^denied: .*it has no attestation of type/s);
    expect(await scan('CRITICAL')).toMatch(NEEDS_REPORT);
    expect(await scan('LOW')).toBe('admitted');
    expect(await scan('LOW', { edit: ({ metadata }) => ({ metadata }) })).toMatch(NEEDS_REPORT);
  });

  it.each([
    ["Trivy's plain JSON, which has no time", ({ scanner }) => scanner.result, 'has no time'],
    ['a time in the future', finishedAt('2099-01-01'), 'time zone'],
  ])('denies after %s, until the remedy is taken', async (_, edit, cause) => {
    const { scan } = await start();
    await scan('LOW');
    const denial = await scan('CRITICAL', { edit });
    expect(denial).toMatch(new RegExp(`^denied: .*${cause}`, 's'));

    if (format === 'legacy') {
      const flags = /`(--new-bundle-format.*?)`/.exec(denial)[1].split(' ');
      expect(await scan('LOW', { flags })).toBe('admitted');
    } else {
      // cosign's clock cannot be set. A scan may be five minutes ahead of it, and its dates have whole seconds.
      const earliest = Date.parse(/later than (\S+Z)/.exec(denial)[1]) + 1;
      await expect.poll(() => Date.now() + 299_000).toBeGreaterThan(earliest);
      expect(await scan('LOW', { edit: finishedAt(earliest) })).toBe('admitted');
    }
  });

  it('admits again after the scans that exceed a limit are deleted as the guide says', async () => {
    const { image, scan, ask } = await start();
    const edit = (report) => ({ ...report, invocation: { uri: 'x'.repeat(2_500_000) } });
    for (let night = 0; night < 4; night++) await scan('LOW', { edit });
    expect(await scan('LOW', { edit })).toMatch(/^denied: .*delete the old ones/s);

    if (format === 'legacy') return expect(await scan('LOW', { flags: ['--replace'] })).toBe('admitted');

    const { stdout } = await run('oras', 'discover', '--plain-http', '--format=json', image.pinned);
    for (const { reference } of JSON.parse(stdout).manifests.slice(1))
      await run('oras', 'manifest', 'delete', '--plain-http', '--force', reference);
    expect(await ask()).toBe('admitted');
  });
});
