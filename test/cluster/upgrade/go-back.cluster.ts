/** A project that asks for nothing new is upgraded, and goes back by the steps of docs/operate/upgrade.md. */

import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../compiler/webhook/api-client.ts';
import { mutation, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { LAST_RELEASE } from '../../support/releases.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { oldRelease } from '../harness/old-release.ts';
import { listOf, openShell } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

/** The commands of each numbered step that has any. `facts watch` is the sender, which `restartSender` runs. */
const [SECTION] = readFileSync('docs/operate/upgrade.md', 'utf8')
  .split('\n### Go back with a direct sync\n')[1]
  .split('\n##');
const STEPS = SECTION.match(/^\d\. .*(?:\n {3}.*)*/gm)
  .map((step) => step.match(/(?<=`postern )(?!facts watch)[^`]+/g) ?? [])
  .filter((commands) => commands.length > 0);
const withCommand = (command, step) => step.map((line) => `${command} ${line}`).join('\n');

const isNot = (name) => `object.metadata.name != '${name}'`;
const forGroups = (apiGroups, apiVersions, resources) => ({
  spec: { matchConstraints: { resourceRules: [{ apiGroups, apiVersions, operations: ['CREATE'], resources }] } },
});

function marking(failurePolicy) {
  const name = failurePolicy.toLowerCase();
  const matchConditions = [{ name: 'needed', expression: `!object.metadata.?annotations.?${name}.hasValue()` }];
  const value = failurePolicy === 'Ignore' ? 'namespaceObject.metadata.name' : "'x'";
  return mutation(name, value, { spec: { failurePolicy, reinvocationPolicy: 'IfNeeded', matchConditions } });
}

/**
 * With these, a newer release writes new forms without being asked: a narrowed snapshot, one with a base, and
 * webhooks that carry access checks, name conversions, or have a guard.
 */
const POLICIES = [
  policy('facts', `${isNot('facts')} || 'trusted' in namespaceObject.metadata.labels`),
  policy('rights', `${isNot('rights')} || !authorizer.group('').resource('nodes').check('get').allowed()`),
  policy('events', isNot('event'), forGroups([''], ['v1'], ['events'])),
  policy('newer-events', isNot('newer-event'), forGroups(['events.k8s.io'], ['v1'], ['events'])),
  policy('large', 'size(params.data.filler) > 0', withParam({ name: 'large', namespace: 'default' })),
  ...['Fail', 'Ignore'].map(marking),
];

const NAMES = ['good', 'facts', 'rights'];
const VERDICTS = ['admitted with fail,ignore', 'denied', 'denied'];

async function verdict(api, name) {
  const path = 'api/v1/namespaces/default/configmaps?dryRun=All';
  const { status, text } = await api.send('POST', path, object('ConfigMap', name, 'default'));
  if (status === 201) return `admitted with ${Object.keys(JSON.parse(text).metadata.annotations ?? {})}`;
  return text.includes(`ValidatingAdmissionPolicy '${name}'`) ? 'denied' : text;
}

/** More than the 512 KiB from which a snapshot gets a base. */
const LARGE = object('ConfigMap', 'large', 'default', { data: { filler: 'x'.repeat(600_000) } });

/** What Flux and the kubelet do for the cluster `prod`. */
function controllersOf(prod, { run, start, write }) {
  const get = async (what) => JSON.parse(await prod.kubectl(['-n', 'postern', 'get', what, '-o', 'json']));
  let stopSender = () => undefined;

  return {
    async applyFiles() {
      const [token] = (await prod.kubectl(['get', 'secrets', '-A', '-o', 'jsonpath={..POSTERN_TOKEN}'])).split(' ');
      const text = (await run('kubectl kustomize clusters/prod')).replace(/\$\{POSTERN_TOKEN\}/g, atob(token));
      await prod.kubectl(['apply', '--server-side', '--field-manager=flux', '-f', '-'], text);
    },

    /** `command` stands for the Pod's image. A new sender stores its snapshot and its report at once. */
    async restartSender(command) {
      const { serviceAccountName } = (await get('deployment/postern-facts')).spec.template.spec;
      await write(
        '../pod/token',
        (await prod.kubectl(['-n', 'postern', 'create', 'token', serviceAccountName])).trim(),
      );
      await write('../pod/ca.crt', prod.certificate);
      for (const [name, text] of Object.entries((await get('configmap/postern-facts')).data))
        await write(`../pod/${name}`, text);
      await write('../pod/signing-key.pem', atob((await get('secret/postern-facts-key')).data['signing-key.pem']));

      const { hostname, port } = new URL(prod.url);
      const inPod = `KUBERNETES_SERVICE_HOST=${hostname} KUBERNETES_SERVICE_PORT=${port} POSTERN_SERVICE_ACCOUNT_DIR=../pod POSTERN_CLUSTER_KEY=../pod/signing-key.pem`;
      await stopSender();
      stopSender = await start(`env -u KUBECONFIG ${inPod} ${command} facts watch prod --context= --project=../pod`);
    },
  };
}

it(`from this tree to ${LAST_RELEASE.version}`, async ({ skip }) => {
  const newer = resolve('dist/postern.mjs');
  const older = (await oldRelease(LAST_RELEASE.commit)) ?? skip();
  const prod = await borrowCluster();
  const api = connect({ url: prod.url, token: 'admin' });
  onTestFinished(() => prod.stop().then(api.close));
  await api.send('POST', 'api/v1/namespaces/default/configmaps', LARGE);
  const shell = await openShell({ prod });
  const { run, start, write } = shell;
  const { applyFiles, restartSender } = controllersOf(prod, shell);

  // A project of the older release, with a joined cluster.
  await run(`${older} init fleet --prefilter --out clusters --url https://127.0.0.1:${await freePort()}`);
  shell.cwd = join(shell.cwd, 'fleet');
  await run(`rm -r policies; mkdir fleet; echo $'image: postern:1\\nclusterFolder: fleet' >> postern.yaml`);
  await write('policies/all.json', listOf(POLICIES));
  await run(`${older} join prod; sed -i 's/^provider: .*/provider: eks/' fleet/prod.yaml`);
  const git = 'git -c user.name=test -c user.email=test@example.com';
  await run(`echo /clusters >> .gitignore; git init -qb main; git add .; ${git} commit -qm Start`);

  let stopFunction = () => undefined;
  const deployFunction = async () => {
    await stopFunction();
    stopFunction = await start('env POSTERN_REFRESH_SECONDS=1 node postern/postern.mjs serve');
  };
  const withoutCluster = (lines) => run(`export KUBECONFIG=/nowhere\n${lines}`);
  const deliver = async (command, step, senderCommand = command) => {
    await withoutCluster(withCommand(command, step));
    await applyFiles();
    await restartSender(senderCommand);
  };
  const expectVerdicts = (step) =>
    soon(async () => expect(await Promise.all(NAMES.map((name) => verdict(api, name))), step).toEqual(VERDICTS));
  const hasGuard = async () =>
    (await prod.kubectl(['get', 'mutatingwebhookconfigurations', '-o', 'json'])).includes('guarded');
  const expectEnforcing = (command) =>
    soon(async () => expect(await withoutCluster(`${command} status`)).toContain('enforcing'));

  await deployFunction();
  await deliver(older, ['sync']);

  await run(`${newer} init --upgrade .; git add .; ${git} commit -qm Upgrade`);
  await deployFunction();
  await deliver(newer, ['sync']);
  await expectVerdicts('the upgrade');
  expect(await hasGuard()).toBe(true);
  await soon(() => run('ls store/facts/prod/base-*'));

  await deliver(newer, STEPS[0], older);
  await expectEnforcing(newer);

  await run(`${git} revert --no-edit HEAD`);
  await deliver(older, STEPS[1]);
  await expectVerdicts('the older webhooks');
  expect(await hasGuard()).toBe(false);

  // Here the function is gone for a moment, which the sender would report until its next audit.
  await deployFunction();
  await restartSender(older);
  await expectEnforcing(older);

  await withoutCluster(withCommand(older, [...STEPS.slice(2).flat(), 'verify']));
  await expectVerdicts('the last step');
});
