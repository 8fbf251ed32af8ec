/** `npm run compare:kyverno`: the steps of docs/guides/migration.md, with the same requests under a running Kyverno and under its import. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { startWithControllers } from '../harness/controllers.ts';
import { listOf, openProject } from '../harness/project.ts';
import { BEFORE, live, STEPS } from './lifecycle.ts';
import { NAMES, POLICIES } from './policies.ts';
import { senderFor } from './sender.ts';
import { startKyverno } from './start.ts';

/** The policies that differ in the rollout, each with the note in which the import says so. */
const NOTED = { images: 'it denies an update to a bad image' };

const PATIENT = { timeout: 300_000, interval: 3_000 };

it.runIf(process.env['POSTERN_COMPARE_KYVERNO'])(
  `${NAMES.length} policies store what Kyverno stores (only by \`npm run compare:kyverno\`, which builds Kyverno)`,
  { timeout: 1_800_000 },
  async () => {
    const cluster = await startWithControllers();
    onTestFinished(() => cluster.stop());
    const send = senderFor(cluster);
    const uninstall = await startKyverno(cluster);
    const under = (engine) => [...NAMES, 'none'].map((name) => `${engine}-${name}`);
    const namespaces = ['kyverno', 'postern'].flatMap(under);
    for (const name of namespaces)
      await send('POST', 'api/v1/namespaces', { metadata: { name, labels: { env: 'test' } } });
    await vi.waitFor(() => cluster.kubectl(['get', 'serviceaccount', 'default', '-n', namespaces.at(-1)]), PATIENT);
    await live(send, namespaces, BEFORE);

    await vi.waitFor(
      () => cluster.kubectl(['get', 'validatingwebhookconfiguration', 'kyverno-resource-validating-webhook-cfg']),
      PATIENT,
    );
    await cluster.kubectl(['create', '--validate=false', '-f', '-'], listOf(POLICIES));
    await vi.waitFor(async () => {
      const webhooks = await cluster.kubectl([
        'get',
        'validatingwebhookconfigurations,mutatingwebhookconfigurations',
        '-o',
        'json',
      ]);
      for (const part of ['deployments/scale', '/got', '/links']) expect(webhooks).toContain(part);
    }, PATIENT);
    const expected = await live(send, under('kyverno'), { start: [], ...STEPS });
    await uninstall();

    const { run, declare } = await openProject({ prod: cluster });
    await declare({ prod: { facts: 'live', failClosed: true } });
    const report = await run('rm -r policies; postern import --context prod --out policies/imported');
    expect(report).toContain('the ConfigMap kyverno/config exempts');
    await run('postern sync');
    const actual = await live(send, under('postern'), { start: [], ...STEPS });

    const notes = report.split(/\n(?=\S)/).map((note) => note.replace(/\s+/g, ' '));
    for (const name of NAMES) {
      const [theirs, ours] = [expected.get(`kyverno-${name}`), actual.get(`postern-${name}`)];
      expect.soft(String(theirs) !== String(expected.get('kyverno-none')), `${name} has an effect`).toBe(true);
      if (name in NOTED) expect.soft(notes.find((note) => note.match(`^\\w+ ${name}\\b`))).toContain(NOTED[name]);
      const isCompared = (line) => !(name in NOTED && line.startsWith('rollout'));
      expect.soft(ours.filter(isCompared), name).toEqual(theirs.filter(isCompared));
    }
  },
);
