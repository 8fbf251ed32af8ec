/** `npm run compare:kyverno`: the steps of the migration guide with both engines running, and each way back. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { constraint, document } from '../../importer/documents.ts';
import { policyOf } from '../../scenarios/migration/world.ts';
import { CONTROLLERS_VERSION } from '../harness/controllers.ts';
import { listOf, openProject } from '../harness/project.ts';
import { startVersion } from '../harness/releases.ts';
import { allowReadingOriginals } from './kinds.ts';
import { printedCommands } from './printed-commands.ts';
import { senderFor } from './sender.ts';
import { startKyverno } from './start.ts';
import { startGatekeeper } from './start-scans.ts';

const PATIENT = { timeout: 300_000, interval: 2_000 };
const MAPS = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] };
const STRICT = constraint('namespaces: [default], name: strict');
STRICT.spec.match.kinds[0].kinds = ['ConfigMap'];
const ORIGINALS = [
  policyOf('team'),
  document(
    'policies.kyverno.io/v1',
    'ValidatingPolicy',
    `matchConstraints: {resourceRules: [${JSON.stringify(MAPS)}]}, validationActions: [Deny],
    validations: [{expression: "object.metadata.name != 'cel'"}]`,
  ),
  document(
    'templates.gatekeeper.sh/v1',
    'ConstraintTemplate',
    `crd: {spec: {names: {kind: Strict}}},
    targets: [{target: admission.k8s.gatekeeper.sh, rego: "package strict\\nviolation[{\\"msg\\": \\"no\\"}] { true }"}]`,
    'strict',
  ),
  STRICT,
];
const VIOLATORS = [{ name: 'a', team: 'bad' }, { name: 'cel' }, { name: 'strict' }];

it.runIf(process.env['POSTERN_COMPARE_KYVERNO'])(
  'some engine denies after each step of the guide, or postern says that none does (only by `npm run compare:kyverno`)',
  async () => {
    const cluster = await startVersion(CONTROLLERS_VERSION);
    onTestFinished(() => cluster.stop());
    await startGatekeeper(cluster, MAPS);
    await startKyverno(cluster);
    await allowReadingOriginals(cluster);
    // A policy is ready only if Kyverno's account may read what it matches.
    await cluster.kubectl([
      'create',
      'clusterrolebinding',
      'kyverno',
      '--clusterrole=cluster-admin',
      '--serviceaccount=kyverno:kyverno',
    ]);
    await vi.waitFor(() => cluster.kubectl(['apply', '--validate=false', '-f', '-'], listOf(ORIGINALS)), PATIENT);

    const send = senderFor(cluster);
    const expectAll = async (answer) => {
      for (const { name, team = 'good' } of VIOLATORS) {
        const metadata = { name, labels: { team } };
        expect((await send('POST', 'api/v1/namespaces/default/configmaps?dryRun=All', { metadata })).text).toMatch(
          answer,
        );
      }
    };
    await vi.waitFor(() => expectAll('denied'), PATIENT);

    const { run, declare } = await openProject({ prod: cluster });
    await declare({ prod: { failClosed: true, timeoutSeconds: 30 } });
    const step = async (script) => {
      const output = await run(script);
      await expectAll('denied');
      return output;
    };

    await step('postern import --context prod --warn --out policies/imported');
    expect(await step('postern sync')).not.toContain('cut-over');
    await step('postern import --context prod --update --out policies/imported');
    const { cutOver, wayBack } = printedCommands(await step('postern sync'));
    await step(cutOver);

    // In the wrong order.
    expect(await run('postern rollback')).toContain('no engine may deny');
    await vi.waitFor(() => expectAll('"uid"'), PATIENT);
    const diagnosis = (await run('postern doctor prod -o json || true')).match(/neither .*/g);
    expect(diagnosis.join()).toMatch(/(?=.*ClusterPolicy team)(?=.*ValidatingPolicy p)(?=.*Strict p)/);
    await run(/run `(.*?)`/.exec(diagnosis[0])[1]);
    await vi.waitFor(() => expectAll('denied'), PATIENT);

    // In the right order, by a rollback and by a removal.
    for (const leave of ['postern rollback', 'rm -r policies/imported; postern sync --allow-deletion']) {
      await step('postern sync --republish');
      await step(cutOver);
      await step(wayBack);
      await step(leave);
      await vi.waitFor(() => expectAll(/kyverno|gatekeeper/), PATIENT);
    }
  },
);
