/** A project of the last release that never syncs goes through the upgrade and back, with the commands that the manual names. */
import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { policy } from '../../support/fixtures/manifests.ts';
import { LAST_RELEASE } from '../../support/releases.ts';
import { oldRelease } from '../harness/old-release.ts';
import { listOf } from '../harness/project.ts';
import { borrow, expectVerdicts, pod, startOnNode } from './outage-project.ts';

const earlier = await oldRelease(LAST_RELEASE.commit);
const manual = await readFile('docs/guides/hand-written-webhooks.md', 'utf8');

const UNTAGGED = { ...pod('untagged'), spec: { containers: [{ name: 'app', image: 'app' }] } };
const OBJECTS = [UNTAGGED, pod('bad'), pod('good')];

const WITH_OLD_POLICIES = ['denied', 'admitted', 'admitted'];
const WITH_NEW_POLICIES = ['denied', 'denied', 'admitted'];
const IN_AN_OUTAGE = ['refused', 'refused', 'refused'];

/** The commands that a line of the manual names after the words `start`, as a script for the cluster `prod`. */
function commandsAfter(start, postern) {
  expect(manual).toContain(start);
  const [rest] = manual.split(start)[1].split('\n');
  const commands = [...rest.matchAll(/`postern ([^`]+)`/g)].map(([, words]) => `${postern} ${words}`);
  return commands.join('\n').replaceAll('<name>', 'prod');
}

/**
 * Writes a policy that denies the Pod with this name. The upgrade changes the name, so the verdict for `bad` shows
 * which policies are published. With `Ignore`, this policy leaves the verdicts in an outage to `latest-tag`.
 */
function forbidPod(project, name) {
  const options = { resources: ['pods'], spec: { failurePolicy: 'Ignore' } };
  return project.write('policies/own.json', listOf(policy('pod-name', `object.metadata.name != '${name}'`, options)));
}

/** A project of the last release whose `latest-tag` denies. */
async function startOldProject(cluster) {
  const project = await startOnNode(cluster, '', earlier);
  await project.run(`sed -i '/validationActions/s/\\[.*\\]/[Deny]/' policies/latest-tag/binding.yaml`);
  await forbidPod(project, 'other');
  await project.run(`cp -r policies ../policies-before && ${earlier} publish`);
  return project;
}

/** Returns how to stop the new function. */
async function upgrade(project) {
  await project.run('postern init --upgrade . && postern add --update');
  await forbidPod(project, 'bad');
  await project.stopFunction();
  const stopFunction = await project.start('postern serve');
  await project.run(commandsAfter('deploy the new function. Then run', 'postern'));
  return stopFunction;
}

async function goBack(project) {
  await project.run('rm -r policies && mv ../policies-before policies');
  await project.start(`${earlier} serve`);
  await project.run(commandsAfter('Install the older command. Run', earlier));
}

it.skipIf(!earlier)('a cluster of `connect` closes with the updated policies', async () => {
  const cluster = await borrow();
  const project = await startOldProject(cluster);
  const apply = () => project.run('kubectl --context prod apply -f prod-webhooks.yaml');
  await project.run(`${earlier} connect prod`);
  await apply();
  await expectVerdicts(cluster, OBJECTS, WITH_OLD_POLICIES);

  const stopNewFunction = await upgrade(project);
  await apply();
  await expectVerdicts(cluster, OBJECTS, WITH_NEW_POLICIES);
  await stopNewFunction();
  await expectVerdicts(cluster, OBJECTS, IN_AN_OUTAGE);

  await goBack(project);
  await apply();
  await expectVerdicts(cluster, OBJECTS, WITH_OLD_POLICIES);
});

it.skipIf(!earlier)('hand-written webhooks keep their URL, and need no generated file', async () => {
  const cluster = await borrow();
  const project = await startOldProject(cluster);
  const { validateUrl, caBundle } = JSON.parse(await project.run(`${earlier} connect prod -o json 2> /dev/null`));
  const webhook = {
    name: 'admission.example.com',
    clientConfig: { url: validateUrl, caBundle },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    failurePolicy: 'Fail',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  const configuration = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'admission' },
    webhooks: [webhook],
  };
  await cluster.kubectl(['create', '-f', '-'], JSON.stringify(configuration));
  await expectVerdicts(cluster, OBJECTS, WITH_OLD_POLICIES);

  const stopNewFunction = await upgrade(project);
  await expectVerdicts(cluster, OBJECTS, WITH_NEW_POLICIES);
  await stopNewFunction();
  await expectVerdicts(cluster, OBJECTS, IN_AN_OUTAGE);

  await goBack(project);
  await expectVerdicts(cluster, OBJECTS, WITH_OLD_POLICIES);
});
