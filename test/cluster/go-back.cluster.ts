/** A project that uses nothing new is upgraded, and goes back by the steps of docs/operate/upgrade.md. */

import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../compiler/webhook/api-client.ts';
import { mutation, object, policy } from '../fleet/operations/manifests.ts';
import { borrowCluster } from './borrow.ts';
import { freePort } from './cluster.ts';
import { oldRelease } from './old-release.ts';
import { listOf, openShell } from './project.ts';
import { soon } from './soon.ts';

const [TREE, LAST] = [resolve('dist/postern.mjs'), await oldRelease('1cfc54b')];
const RELEASES = [
  ['this tree', '0.6.0', TREE, LAST],
  ...(process.env.POSTERN_TEST_ALL ? [['0.6.0', '0.5.0', LAST, await oldRelease('cac01ea')]] : []),
];

/** The commands of each numbered step. */
const [SECTION] = readFileSync('docs/operate/upgrade.md', 'utf8').split('\n## Go back\n')[1].split('\n## ');
const STEPS = SECTION.match(/^\d\. .*(?:\n {3}.*)*/gm).map((step) => step.match(/(?<=`postern )[^`]+/g) ?? []);
const withCommand = (command, step) => step.map((line) => `${command} ${line}`).join('\n');

const isNot = (name) => `object.metadata.name != '${name}'`;
const forGroups = (apiGroups, apiVersions, resources) => ({
  spec: { matchConstraints: { resourceRules: [{ apiGroups, apiVersions, operations: ['CREATE'], resources }] } },
});

/**
 * With these, a newer release writes new forms without being asked: a narrowed snapshot, and
 * webhooks that carry access checks or name conversions.
 */
const POLICIES = [
  policy('facts', `${isNot('facts')} || 'trusted' in namespaceObject.metadata.labels`),
  policy('rights', `${isNot('rights')} || !authorizer.group('').resource('nodes').check('get').allowed()`),
  policy('events', isNot('event'), forGroups([''], ['v1'], ['events'])),
  policy('newer-events', isNot('newer-event'), forGroups(['events.k8s.io'], ['v1'], ['events'])),
  mutation('mark'),
];

const NAMES = ['good', 'facts', 'rights'];
const VERDICTS = ['mutated', 'denied', 'denied'];

async function verdict(api, name) {
  const path = 'api/v1/namespaces/default/configmaps?dryRun=All';
  const { status, text } = await api.send('POST', path, object('ConfigMap', name, 'default'));
  if (status === 201) return JSON.parse(text).metadata.annotations?.mark ? 'mutated' : 'admitted';
  return text.includes(`ValidatingAdmissionPolicy '${name}'`) ? 'denied' : text;
}

it.for(RELEASES)('from %s to %s', async ([, , newer, older], { skip }) => {
  if (!newer || !older) skip();
  const prod = await borrowCluster();
  const api = connect({ url: prod.url, token: 'admin' });
  onTestFinished(() => prod.stop().then(api.close));
  const shell = await openShell({ prod });
  const { run, start, write } = shell;

  await run(`${older} init fleet --prefilter --url https://127.0.0.1:${await freePort()} && rm -r fleet/policies`);
  shell.cwd = join(shell.cwd, 'fleet');
  await write('policies/all.json', listOf(POLICIES));
  await run(`echo 'clusters: {prod: {facts: snapshot, provider: eks}}' >> postern.yaml`);
  const commit = 'git -c user.name=test -c user.email=test@example.com';
  await run(`git init -qb main && git add . && ${commit} commit -qm Start`);

  const stops = {};
  const deploy = async (part, line) => {
    await stops[part]?.();
    stops[part] = await start(line);
  };
  const deployFunction = () => deploy('function', 'node postern/postern.mjs serve');
  const deploySender = (command) => deploy('sender', `${command} facts watch prod`);

  const expectVerdicts = (step) =>
    soon(async () => expect(await Promise.all(NAMES.map((name) => verdict(api, name))), step).toEqual(VERDICTS));

  await deployFunction();
  await run(`${older} sync`);
  await run(`${newer} init --upgrade . && git add . && ${commit} commit -qm Upgrade`);
  await deployFunction();
  await run(`${newer} sync --adopt`);
  await deploySender(newer);
  await expectVerdicts('the upgrade');

  await run(withCommand(newer, STEPS[0]));
  await deploySender(older);
  await expectVerdicts('step 1');

  await run(`${commit} revert --no-edit HEAD`);
  await deployFunction();
  await expectVerdicts('step 2');

  for (const step of STEPS.slice(2)) await run(withCommand(older, step));
  await run(`${older} verify`);
  await expectVerdicts('the last step');
});
