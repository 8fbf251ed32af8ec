/** Which image a project has, from a release and from a clone. */
import { execFileSync } from 'node:child_process';
import { appendFile, mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadProject } from '#fleet/project';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { createProject, upgradeProject } from '#fleet/scaffold';
import { fakeKubectl } from '../../apps/cli/fake-kubectl.ts';
import { testIo } from '../../support/fake-io.ts';
import { imageOf, releasedPackage } from '../../support/released-package.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const parent = temporaryFolder('image');
const [OLD, NEW] = [imageOf(1), imageOf(2)];
const SOURCES = {
  old: await releasedPackage(join(parent, 'old'), OLD),
  new: await releasedPackage(join(parent, 'new'), NEW),
  clone: process.cwd(),
};
const SENDER = 'clusters: {prod: {sender: true}}\n';
const MIRROR = NEW.replace('registry.test', 'mirror.test');

async function newProject(source, settings, options = {}) {
  const folder = await mkdtemp(join(parent, 'project-'));
  const created = await createProject(folder, {
    source: SOURCES[source],
    store: 's3://a',
    contexts: [],
    detected: { defaultBranch: 'main' },
    nodeVersion: process.versions.node,
    ...options,
  });
  await appendFile(join(folder, 'postern.yaml'), settings);
  return { folder, ...created };
}

it.each([
  ['old', SENDER, OLD],
  ['old', 'clusters: {prod: {localCopy: true}}\n', OLD],
  ['old', 'clusters: {prod: {}}\nclusterDefaults: {sender: true}\n', OLD],
  ['old', 'clusters: {prod: {}}\n', undefined],
  ['old', `${SENDER}image: own:1\n`, 'own:1'],
  ['clone', SENDER, undefined],
])('a project of the %s build with %j has the image %s', async (source, settings, image) => {
  const { folder } = await newProject(source, settings);
  expect((await loadProject(folder)).image).toBe(image);
});

it.each([
  ['new', SENDER, NEW, /^$/],
  ['new', `${SENDER}image: ${MIRROR}\n`, MIRROR, /^$/],
  ['new', `${SENDER}image: ${OLD}\n`, OLD, /is still .*:1@.*your mirror of .*:2@/],
  ['clone', SENDER, undefined, /will lose their senders/],
  ['clone', 'image: own:1\n', 'own:1', /is still own:1: build one/],
  ['clone', '', undefined, /^$/],
])('an upgrade to the %s build with %j gives the image %s', async (source, settings, image, expected) => {
  const { folder } = await newProject('old', settings);
  const { warnings } = await upgradeProject(folder, SOURCES[source], undefined, testIo());
  expect((await loadProject(folder)).image).toBe(image);
  expect(warnings.join()).toMatch(expected);
});

it('on Cloud Run, an upgrade brings the new image also before a cluster has joined', async () => {
  const { folder } = await newProject('old', '', { store: 'gs://bundles' });

  await upgradeProject(folder, SOURCES.new, undefined, testIo());

  expect(await readFile(join(folder, 'service.yaml'), 'utf8')).toContain(`image: ${NEW}`);
});

it('a file that an editor has saved is read, and one with a merge conflict is refused', async () => {
  const { folder } = await newProject('old', SENDER);
  await writeFile(join(folder, 'postern/image.txt'), `\ufeff${NEW}\r\n`);
  expect((await loadProject(folder)).image).toBe(NEW);
  await writeFile(join(folder, 'postern/image.txt'), `<<<<<<< ours\n${OLD}\n=======\n${NEW}\n>>>>>>> theirs\n`);
  await expect(loadProject(folder)).rejects.toThrow('must name one image');
});

it('the steps of a build from a clone say that it has no image', async () => {
  const { steps } = await newProject('clone', '', { isGitOps: true });
  expect(steps[0]).toEqual(['bash postern/setup/aws.sh "$IMAGE"', expect.stringContaining('so it has no image')]);
});

it('for Cloud Run, those steps build for amd64, and a second build replaces `image`', async () => {
  const { folder, steps } = await newProject('clone', '', { store: 'gs://bundles' });
  const [build] = steps.find(([command]) => command?.startsWith('docker'));

  const script = `docker() { echo "$*"; }; postern() { :; }; for IMAGE in own:1 own:2; do ${build}; done`;
  expect(String(execFileSync('bash', ['-ec', script], { cwd: folder }))).toContain('--platform linux/amd64');
  expect(await readFile(join(folder, 'postern.yaml'), 'utf8')).toMatch(/^(?!image:).*\nimage: own:2\n$/m);
});

it('for a server in a cluster, those steps build an image and give it to the chart', async () => {
  const certify = (hosts) => selfSigned(hosts, Date.now(), 1);
  const { steps } = await newProject('clone', '', { url: 'https://postern.postern.svc', certify });
  expect(steps).toContainEqual([expect.stringMatching(/^docker build/), expect.stringContaining('so it has no image')]);
  expect(steps).toContainEqual([expect.stringMatching(/^helm .* --set image="\$IMAGE"$/), 'the server']);
});

it.each([
  ['clone', true],
  ['old', false],
])('in a project of the %s build, join warns that there will be no sender: %s', async (source, warns) => {
  const { folder } = await newProject(source, '', { isGitOps: true });
  const { code, err } = await runPostern(['join', 'prod', '-o', 'yaml', '--project', folder], {
    env: { PATH: await fakeKubectl(folder, { prod: {} }) },
  });
  expect(code, err).toBe(0);
  expect(err.includes('the cluster gets no sender')).toBe(warns);
});
