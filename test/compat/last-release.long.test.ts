/**
 * The last release judges the upgrade. It makes projects, this tree upgrades them, and what then runs must be the same.
 * Each difference needs a row in the changelog, with the reason: upgrade/explained.ts says which.
 */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { condaPrograms } from '../support/conda.ts';
import { runPostern } from '../support/run-postern.ts';
import { startS3Double } from '../support/s3-double.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { unexplained } from './upgrade/explained.ts';
import { applyEdits, filesIn, PROJECTS } from './upgrade/projects.ts';
import { must, NEW, OLD, run, SEED, VERSION } from './upgrade/release.ts';
import { differences, objectFacts, runningFacts } from './upgrade/running.ts';
import { podWith, TRAITS } from './upgrade/workloads.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');

function newFolder() {
  const folder = temporaryFolder('judge');
  return folder;
}

function write(folder, path, value) {
  fs.writeFileSync(join(folder, path), typeof value === 'string' ? value : JSON.stringify(value));
}

async function upgrade(project) {
  const { code, err } = await runPostern(['init', '--upgrade', project], { env: { PATH: process.env.PATH } });
  expect(code, err).toBe(0);
}

describe.skipIf(!OLD || !helm)(`after an upgrade from ${VERSION}`, () => {
  it.each(PROJECTS)('`init $flags` runs the same', async ({ flags, editSets }) => {
    const made = newFolder();
    execFileSync('git', ['init', '--quiet', '--initial-branch=main'], { cwd: made });
    await must(OLD, `init admission ${flags}`, made);

    for (const edits of editSets) {
      const root = newFolder();
      fs.cpSync(made, root, { recursive: true });
      const edited = `with ${applyEdits(root, edits).join(', ')}`;
      const running = () => runningFacts(root, join(helm, 'helm'), filesIn(made));
      const before = running();

      await upgrade(join(root, 'admission'));

      const conflicts = filesIn(root).filter((path) => path.endsWith('.conflict'));
      expect.soft(conflicts, edited).toEqual([]);
      expect.soft(unexplained(differences(before, running())), edited).toEqual([]);
    }
  });

  it('clusters get the same objects', async () => {
    const s3 = await startS3Double();
    onTestFinished(() => s3.close());
    const bucket = {
      AWS_REGION: s3.region,
      AWS_ENDPOINT_URL_S3: s3.endpoint,
      POSTERN_S3_PATH_STYLE: 'true',
      POSTERN_STORE_ACCESS_KEY_ID: s3.credentials.accessKeyId,
      POSTERN_STORE_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
    };

    // Behind a Service, a sync needs no function that answers.
    const project = newFolder();
    await must(OLD, `init . --gitops --store s3://${s3.bucket}`, project);
    await must(OLD, 'add unique-ingress-hosts default-resource-requests', project);
    fs.appendFileSync(join(project, 'postern.yaml'), 'image: registry.example.com/postern:1\n');
    for (const [name, settings] of Object.entries(CLUSTERS))
      write(project, `fleet/${name}.yaml`, { kubernetes: '1.34', service: 'postern/postern', ...settings });

    const objectsAfterSync = async (command) => {
      await must(command, 'sync --deployed', project, bucket);
      const paths = filesIn(join(project, 'postern-clusters')).filter((path) => /^\w+\/[a-z]+\.yaml$/.test(path));
      const textOf = (path) => fs.readFileSync(join(project, 'postern-clusters', path), 'utf8');
      const facts = paths.flatMap((path) => objectFacts(path, withoutDigests(textOf(path))));
      // The text of a prefilter may change. The tests of the prefilter judge what it means.
      return new Map(
        facts.filter(([place]) => !place.endsWith('[postern/prefilter].expression')).map(withScopeAsValue),
      );
    };
    const before = await objectsAfterSync(OLD);
    await upgrade(project);

    expect([...before.keys()].join()).toMatch(/ClusterRole\/.*Deployment\/.*ValidatingWebhookConfiguration\//);
    expect(unexplained(differences(before, await objectsAfterSync(NEW)))).toEqual([]);
  });

  it('commands have the same exit codes', async () => {
    const made = newFolder();
    await must(OLD, 'init . --out manifests', made);
    await must(OLD, 'add privileged-containers --deny', made);
    fs.appendFileSync(join(made, 'postern.yaml'), 'clusterFolder: fleet\n');
    fs.mkdirSync(join(made, 'fleet'));
    write(made, 'fleet/prod.yaml', { kubernetes: '1.34', service: 'postern/postern' });
    write(made, 'good.json', podWith('good', []));
    write(made, 'bad.json', podWith('bad', ['privileged']));
    await must(OLD, 'sync --deployed', made);

    const exitCodes = async (command, isUpgraded) => {
      const project = newFolder();
      fs.cpSync(made, project, { recursive: true });
      if (isUpgraded) await upgrade(project);

      const codes = new Map();
      for (const [situation, files, lines] of SITUATIONS) {
        for (const [path, text] of Object.entries(files)) write(project, path, text);
        for (const line of lines)
          codes.set(`exit code of ${line} ${situation}`, (await run(command, line, project)).code);
        for (const path of Object.keys(files)) fs.rmSync(join(project, path));
      }
      return codes;
    };
    const [before, after] = await Promise.all([exitCodes(OLD, false), exitCodes(NEW, true)]);

    expect([...new Set(before.values())]).toEqual(expect.arrayContaining([0, 1, 2]));
    expect(unexplained(differences(before, after))).toEqual([]);
  });

  it('that release still reads the store after a sync, and after the suspension of a policy', async () => {
    const project = newFolder();
    await must(OLD, 'init . --out manifests', project);
    fs.appendFileSync(join(project, 'postern.yaml'), 'clusterFolder: fleet\n');
    fs.mkdirSync(join(project, 'fleet'));
    write(project, 'fleet/prod.yaml', { kubernetes: '1.34', service: 'postern/postern' });

    await must(NEW, 'sync --deployed', project);
    await must(NEW, 'suspend prod --policy latest-tag --for 2h', project);

    expect(await run(OLD, 'verify', project)).toMatchObject({ code: 0, out: expect.stringContaining('cluster prod') });
  });

  it('drafted exceptions give the same verdicts, or `lint` names them', async () => {
    const project = newFolder();
    await must(OLD, 'init .', project);
    await must(OLD, 'add pod-security-restricted --deny', project);

    // Each workload is drafted as it is, and later gains one more trait.
    const seen = fc.sample(fc.subarray(TRAITS, { minLength: 1, maxLength: 3 }), { seed: SEED, numRuns: 10 });
    const workloads = [['hostPath', 'nfs'], ...seen].map((traits, index) => [`app${index}`, traits]);
    const pods = workloads.flatMap(([name, traits]) =>
      [[], ...TRAITS.map((trait) => [trait])].map((more) => [name, [...traits, ...more]]),
    );
    const listOf = (all) => ({ apiVersion: 'v1', kind: 'List', items: all.map((one) => podWith(...one)) });
    write(project, 'seen.json', listOf(workloads));
    write(project, 'later.json', listOf(pods));
    const { out: drafts } = await run(OLD, 'check seen.json --draft-exceptions 2099-01-31 --owner shop', project);
    write(project, 'policies/drafts.yaml', drafts);

    const verdicts = async (command) => JSON.parse((await run(command, 'check later.json -o json', project)).out);
    const before = await verdicts(OLD);
    await upgrade(project);
    const [after, { out, err }] = await Promise.all([verdicts(NEW), run(NEW, 'lint', project)]);

    const draftsOf = (name) =>
      parseAllDocuments(drafts)
        .map((document) => document.toJS())
        .filter(({ spec }) => spec.objects?.some((object) => object.name === name));
    const isNamed = (name) => draftsOf(name).some(({ metadata }) => `${out}${err}`.includes(`\`${metadata.name}\``));
    const changes = pods.flatMap(([name, traits], index) => {
      const [was, is] = [before[index].result, after[index].result];
      return was === is
        ? []
        : `verdict for ${traits}: ${was} -> ${is}, ${isNamed(name) ? 'named' : 'not named'} by lint`;
    });

    expect(before.map(({ result }) => result)).toEqual(expect.arrayContaining(['warned', 'denied']));
    expect(unexplained(changes)).toEqual([]);
  });
});

const CLUSTERS = {
  plain: { sender: false, prefilter: false },
  strict: { failClosed: true, failClosedWithoutProof: true, inventory: true },
  managed: { provider: 'gke', pod: { replicas: 2 } },
};

/** A digest changes with any field of what it stands for, and those fields are compared themselves. */
function withoutDigests(text) {
  return text.replace(/(routing-|postern\/digest: )"?[\da-f]+"?/g, '$1x');
}

/** A rule is known by its whole text. Apart from that, a changed scope is one difference, and cannot hide a lost rule. */
function withScopeAsValue([place, value]) {
  const [field, scope] = /,"scope":"([^"]+)"/.exec(place) ?? [];
  return field ? [place.replace(field, ''), `scope ${scope}`] : [place, value];
}

/** Each is `[name, files that it adds, commands]`. */
const SITUATIONS = [
  ['as it is', {}, ['lint', 'test', 'check good.json', 'check bad.json', 'check none.json', 'status', 'verify']],
  [
    'with an error in the file of a cluster',
    { 'fleet/edge.yaml': 'labels: [prod]' },
    ['test', 'clusters', 'sync --dry-run --deployed'],
  ],
  ['with an error in a policy', { 'policies/broken.yaml': 'kind: [' }, ['lint', 'test']],
];
