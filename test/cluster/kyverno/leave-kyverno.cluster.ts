/**
 * `npm run compare:kyverno`: a move with a running Kyverno and Gatekeeper. With `POSTERN_RECORD=1`, it also records what
 * test/importer/compare/compare.long.test.ts replays.
 */
import { writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { expect, inject, it, onTestFinished, vi } from 'vitest';
import { kubectlClient } from '#cluster-client';
import { groupResourceText } from '#engine/kubernetes';
import { clusterPolicy, document, NEEDS_TEAM } from '../../importer/documents.ts';
import { expectedOf, recordingFile, resultsOf } from '../../importer/recorded-reports.ts';
import { testIo } from '../../support/fake-io.ts';
import { CONTROLLERS_VERSION } from '../harness/controllers.ts';
import { listOf, openProject, openShell } from '../harness/project.ts';
import { startVersion } from '../harness/releases.ts';
import { allowReadingOriginals } from './kinds.ts';
import { answersTo, DEFINITIONS, GATEKEEPER_RULE, ROUNDS } from './odd-requests.ts';
import { printedCommands } from './printed-commands.ts';
import { GATEKEEPER_POLICIES, GATEKEEPER_TEMPLATES, KYVERNO_POLICIES, NAMESPACES, OBJECTS } from './scanned.ts';
import { senderFor } from './sender.ts';
import { startKyverno } from './start.ts';
import { startGatekeeper, startKyvernoController } from './start-scans.ts';

const PATIENT = { timeout: 400_000, interval: 5_000 };
const EXCEPTIONS = { enablePolicyException: 'true', exceptionNamespace: '*' };
const OPTIONS = { timeout: 3_600_000 };
const withEngines = it.runIf(process.env['POSTERN_COMPARE_KYVERNO']);

async function clusterWith(startEngine) {
  const cluster = await startVersion(CONTROLLERS_VERSION);
  onTestFinished(() => cluster.stop());
  await startEngine(cluster);
  const soon = (args, input) => vi.waitFor(() => cluster.kubectl(args, input), PATIENT);
  return { cluster, soon, apply: (objects) => soon(['apply', '--validate=false', '-f', '-'], listOf(objects)) };
}

/** Waits until the engine adds each of these strings to a new object. */
function untilMutating(cluster, added) {
  const objects = listOf(
    OBJECTS.filter(({ metadata }) => metadata.namespace === 'shop' && metadata.name.endsWith('0')),
  );
  return vi.waitFor(async () => {
    const mutated = await cluster.kubectl(
      ['create', '--validate=false', '--dry-run=server', '-o=json', '-f', '-'],
      objects,
    );
    for (const text of added) expect(mutated).toContain(`"${text}"`);
  }, PATIENT);
}

/** Imports the cluster's policies. The result waits until the comparison is as expected, and records the cluster. */
async function importFrom(cluster) {
  const { run } = await openShell({ prod: cluster });
  await run('postern import --context prod --out policies');
  return async (recording) => {
    await vi.waitFor(
      async () => {
        const printed = await run('postern check --context prod --compare -f policies -o json 2> /dev/null || true');
        expect(resultsOf(JSON.parse(printed).clusters[0].rules), printed).toEqual(expectedOf(recording));
      },
      { timeout: 150_000, interval: 15_000 },
    );
    if (process.env['POSTERN_RECORD'])
      await writeFile(recordingFile(recording), gzipSync(JSON.stringify(await recordingOf(cluster))));
  };
}

withEngines("the comparison agrees with Kyverno's reports (only by `npm run compare:kyverno`)", OPTIONS, async () => {
  const { cluster, apply } = await clusterWith(startKyverno);
  await apply([...NAMESPACES, ...KYVERNO_POLICIES]);
  await untilMutating(cluster, ['shipper', 'platform']);
  await apply(OBJECTS);

  const stopReports = await startKyvernoController(cluster, 'reports', EXCEPTIONS);
  const compare = await importFrom(cluster);
  await compare('wgpolicyk8s.io');

  stopReports();
  await cluster.kubectl(['delete', 'lease', 'kyverno-reports-controller', '-n', 'kyverno', '--ignore-not-found']);
  await cluster.kubectl(['delete', 'policyreports,clusterpolicyreports', '--all', '-A', '--wait=false']);
  await startKyvernoController(cluster, 'reports', { ...EXCEPTIONS, openreportsEnabled: 'true' });
  await compare('openreports.io');
});

withEngines("the comparison agrees with Gatekeeper's audit (the same)", OPTIONS, async () => {
  const { cluster, apply } = await clusterWith(startGatekeeper);
  await apply([...NAMESPACES, ...GATEKEEPER_TEMPLATES]);
  await apply(GATEKEEPER_POLICIES);
  await untilMutating(cluster, ['audited']);
  await apply(OBJECTS);

  const compare = await importFrom(cluster);
  await compare('gatekeeper');
});

const RECORDED =
  /^(?:namespaces|pods|services|configmaps|\w+\.(?:apps|batch))$|(?:kyverno|wgpolicyk8s|openreports)\.io$|gatekeeper\.sh$/;

/** The objects of the cluster, without what the engines write for themselves, and without the API server's certificates. */
async function recordingOf(cluster) {
  const env = { KUBECONFIG: cluster.kubeconfig, KUBECACHEDIR: `${cluster.kubeconfig}.cache`, PATH: inject('programs') };
  const client = kubectlClient(testIo('', env), 'prod');
  const { served } = await client.resources();

  const lists = [];
  for (const resource of served) {
    const name = groupResourceText(resource);
    if (!RECORDED.test(name) || /\.(?:status|reports)\./.test(name)) continue;
    const objects = await client.list({ resource: name });
    lists.push({ resource, objects: objects.filter(({ metadata }) => !metadata.name.includes('apiserver')) });
  }
  return { now: Date.now(), lists };
}

withEngines(
  'generated objects stay, and no violator is admitted on the way there and back (the same)',
  OPTIONS,
  async () => {
    const { cluster, soon, apply } = await clusterWith(startKyverno);
    await startKyvernoController(cluster, 'background');
    await allowReadingOriginals(cluster);
    // Kyverno refuses a rule that generates what its account may not write.
    const account = '--serviceaccount=kyverno:kyverno';
    await cluster.kubectl(['create', 'clusterrolebinding', 'kyverno', '--clusterrole=cluster-admin', account]);

    const original = clusterPolicy(NEEDS_TEAM);
    const generate = `name: settings, match: {any: [{resources: {kinds: [Namespace]}}]},
    generate: {apiVersion: v1, kind: ConfigMap, name: generated, namespace: "{{request.object.metadata.name}}", synchronize: true, data: {data: {a: b}}}`;
    original.spec.rules.push(document('', '', generate).spec);
    const shipper = KYVERNO_POLICIES.find(({ metadata }) => metadata.name === 'shipper');
    await apply([original, shipper]);
    await soon(['wait', '--for=condition=Ready', 'clusterpolicies', '--all']);

    const createPod = (...flags) => cluster.kubectl(['run', 'p0', '--image=a:1', '--dry-run=server', ...flags]);
    const containers = () => createPod('--labels=team=a', '-o=jsonpath={.spec.containers[*].name}');
    await vi.waitFor(() => expect(createPod()).rejects.toThrow('no team'), PATIENT);
    const generatedIn = async (namespace) => {
      await apply([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }]);
      return soon(['get', 'configmap', 'generated', '-n', namespace, '-o=jsonpath={.metadata.uid}']);
    };
    const uid = await generatedIn('shop');

    // From here on, a violator is sent again and again. With another name than p0, it gets no sidecar.
    const answers = [];
    let isProbing = true;
    const probing = (async () => {
      while (isProbing)
        answers.push(
          await cluster.kubectl(['run', 'bad', '--image=a:1', '--dry-run=server']).catch(({ message }) => message),
        );
    })();
    onTestFinished(() => {
      isProbing = false;
    });

    const { run, declare } = await openProject({ prod: cluster });
    await declare({ prod: { failClosed: true, timeoutSeconds: 30 } });
    await run('rm -r policies; postern import --context prod --warn --out policies/imported', 1);
    expect(await run('postern sync')).not.toContain('cut-over');
    await run('postern import --context prod --update --out policies/imported', 1);
    const synced = await run('postern sync');
    await expect(containers()).rejects.toThrow('Duplicate value');

    await run(printedCommands(synced).cutOver);
    await vi.waitFor(async () => expect(await containers()).toBe('p0 shipper'), PATIENT);
    // Once Kyverno has generated for the reduced policy, it has also had the time to delete.
    await generatedIn('blog');
    expect(await generatedIn('shop')).toBe(uid);

    await run(`kubectl --context prod apply -f policies/imported/originals
    kubectl --context prod wait --for=condition=Ready clusterpolicies --all
    postern rollback`);
    await vi.waitFor(async () => expect(await containers()).toBe('p0 shipper'), PATIENT);
    await expect(createPod()).rejects.toThrow('kyverno');

    // The import's file has the same effect as the patch.
    isProbing = false;
    await probing;
    await run('kubectl --context prod apply -f policies/imported/stays-in-kyverno');
    await generatedIn('news');
    expect(await generatedIn('shop')).toBe(uid);

    expect(answers.filter((answer) => !answer.includes('no team'))).toEqual([]);
    expect(answers.length).toBeGreaterThan(20);
  },
);

withEngines(
  'each version of a kind, and each `foreach`, gets the verdict of its original (the same)',
  OPTIONS,
  async () => {
    const { cluster, soon, apply } = await clusterWith((started) => startGatekeeper(started, GATEKEEPER_RULE));
    await apply(DEFINITIONS);
    const uninstall = await startKyverno(cluster);
    const send = senderFor(cluster);
    const { run, declare } = await openProject({ prod: cluster });
    await declare({ prod: { failClosed: true, timeoutSeconds: 30 } });

    const originalAnswers = [];
    for (const [round, cases] of ROUNDS.entries()) {
      const policies = cases.map(({ policy }) => policy);
      await apply(policies);
      const untilEachActs = async () => {
        const answers = await answersTo(cases, send);
        for (const [name, ofCase] of Object.entries(answers))
          expect(ofCase.join(), name).toMatch(/patched|denied by a policy/);
        return answers;
      };
      originalAnswers.push(await vi.waitFor(untilEachActs, { ...PATIENT, timeout: 150_000 }));

      await run(`postern import --context prod --out ../round-${round}`);
      await soon(['delete', '--ignore-not-found', '-f', '-'], listOf(policies));
    }
    await uninstall();

    const verdicts = (answers) => answers.map((answer) => answer.replace('patched', 'admitted'));
    for (const [round, cases] of ROUNDS.entries()) {
      await run(`rm -r policies; cp -r ../round-${round} policies; postern sync --allow-any-loss`);
      const answers = await answersTo(cases, send);

      for (const { name, skipsOtherVersion } of cases) {
        const compared = skipsOtherVersion ? verdicts : (all) => all;
        expect.soft(compared(answers[name]), name).toEqual(compared(originalAnswers[round][name]));
      }
    }

    // An import of 0.9.0 has no `matchPolicy: Exact`. `lint` names it, and the API server agrees.
    await run(`rm -r policies; cp -r ../round-0 policies
    sed -i '/matchPolicy: Exact/d' policies/kyverno-scaler-spec*/*.yaml
    postern sync --allow-any-loss`);
    expect((await answersTo(ROUNDS[0], send))['kyverno-scaler-spec'][0]).toContain('unknown conversion');
    expect((await run('postern lint')).match(/warning\[unknown-conversion\]/g)).toHaveLength(1);
  },
);
