/** `postern sync` with three API servers of different versions behind one function. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect } from '../../compiler/webhook/api-client.ts';
import { condaPrograms } from '../../support/conda.ts';
import {
  exception,
  inEnv,
  mutation,
  NATIVE,
  NOT_BAD,
  namespace,
  object,
  policy,
  resourceOf,
  withParam,
} from '../../support/fixtures/manifests.ts';
import { listOf, openProject } from '../harness/project.ts';
import { programsOf, startVersion } from '../harness/releases.ts';
import { soon } from '../harness/soon.ts';

const VERSIONS = { old: '1.25', dev: '1.31', prod: '1.36' };
const helm = await condaPrograms('kubernetes-helm=4.2.0');
for (const version of Object.values(VERSIONS)) await programsOf(version);
const clusters = {};

const pod = (name, privileged) => ({
  ...object('Pod', name),
  spec: { containers: [{ name: 'app', image: 'app:1', securityContext: { privileged } }] },
});
const UNPRIVILEGED = 'object.spec.containers.all(c, !c.securityContext.privileged)';
const HOUR_MS = 3_600_000;
/** Puts the clock of a process an hour ahead once the file `later` exists. */
const CLOCK = `const { now } = Date; Date.now = () => now() + (require('node:fs').existsSync('later') ? ${HOUR_MS} : 0);`;

/** `admitted`, `warned`, `mutated`, `denied`, `denied natively`, or `refused` for a failed call. */
async function verdict(name, sent) {
  const api = connect({ url: clusters[name].url, token: 'admin' });
  const path = `api/v1/namespaces/${sent.metadata.namespace}/${resourceOf(sent)}?dryRun=All`;
  const { status, text, warnings } = await api.send('POST', path, sent).finally(api.close);
  if (status === 201) return warnings.length > 0 ? 'warned' : text.includes('"annotations"') ? 'mutated' : 'admitted';
  if (text.includes('failed calling')) return 'refused';
  if (!text.includes('failed expression')) return text;
  return text.includes('admission webhook') ? 'denied' : 'denied natively';
}

/** Repeats a check until some work has ended. */
async function during(work, check) {
  const done = work.then(() => true);
  while (!(await Promise.race([done, sleep(50)]))) await check();
}

/** In old, dev and prod. */
const verdicts = (sent) => Promise.all(Object.keys(VERSIONS).map((name) => verdict(name, sent)));
const all = (value) => [value, value, value];
const installed = (field) =>
  Promise.all(
    Object.values(clusters).map((one) =>
      one.kubectl([
        'get',
        'validatingwebhookconfigurations,mutatingwebhookconfigurations',
        `-o=jsonpath={.items[*].${field}}`,
      ]),
    ),
  );

describe.skipIf(!helm)('sync', () => {
  beforeAll(async () => {
    for (const [name, version] of Object.entries(VERSIONS)) clusters[name] = await startVersion(version);
  });
  afterAll(() => Promise.all(Object.values(clusters).map((one) => one.stop())));

  it('connects, changes, repairs, rolls back and rotates a fleet', async () => {
    const { run, declare, setPolicies, stopFunction } = await openProject(clusters);
    const declared = { old: {}, dev: { labels: { env: 'dev' } }, prod: { failClosed: true } };
    const first = [
      policy('maps', NOT_BAD, { clusters: 'env=dev' }),
      policy('maps-warn', NOT_BAD, { clusters: 'env!=dev', binding: { validationActions: ['Warn'] } }),
    ];
    await declare(declared);
    await setPolicies(...first);
    await run('postern sync --dry-run -o markdown');
    expect(await installed('metadata.name')).toEqual(all(''));
    await run('postern sync');
    expect(await verdicts(object('ConfigMap', 'bad'))).toEqual(['warned', 'denied', 'warned']);

    const state = async () => [
      await installed('metadata.resourceVersion'),
      await run('cat store/{channels,clusters}/*.json'),
    ];
    const before = await state();
    expect(await run('postern sync')).not.toContain('apply');
    expect(await state()).toEqual(before);

    const narrowed = [{ op: 'add', path: '/webhooks/0/objectSelector', value: { matchLabels: { no: 'one' } } }];
    await clusters.dev.kubectl([
      'patch',
      'validatingwebhookconfiguration',
      'postern',
      '--type=json',
      '-p',
      JSON.stringify(narrowed),
    ]);
    await run('postern doctor --all', 1);
    const conditional = {
      resources: ['secrets'],
      spec: { matchConditions: [{ name: 'c', expression: "object.type == 'Opaque'" }] },
    };
    await setPolicies(...first, policy('secrets', NOT_BAD, conditional), mutation('mark', "'x'", conditional));
    await declare({ ...declared, gone: {} });
    expect(await run('postern sync', 1)).toContain('gone');
    expect(await verdict('dev', object('ConfigMap', 'bad'))).toBe('denied');
    expect(await verdicts(object('Secret', 'bad'))).toEqual(all('denied'));
    expect(await verdicts(object('Secret', 'good'))).toEqual(all('mutated'));

    await declare(declared);
    await run('KUBECONFIG=/dev/null postern rollback');
    await soon(async () => expect(await verdicts(object('Secret', 'bad'))).toEqual(all('admitted')));
    expect(await run('postern sync', 1)).toContain('--republish');
    expect(await verdicts(object('Secret', 'bad'))).toEqual(all('admitted'));

    await setPolicies(...first);
    const [url] = (await installed('webhooks[0].clientConfig.url'))[1].split(' ');
    await run('postern sync --rotate --forget-previous');
    expect(String(await installed('webhooks'))).not.toContain(url.split('/validate')[0]);
    expect(await installed('metadata.name')).toEqual(all('postern'));
    await run('postern doctor --all && postern status');

    await declare({ dev: { ...declared.dev, context: 'prod' } });
    expect(await run('postern sync', 1)).toContain('another cluster');
    await declare(declared);
    await stopFunction();
    // Only dev has a Deny binding for it.
    expect(await verdicts(object('ConfigMap', 'bad'))).toEqual(['admitted', 'refused', 'admitted']);
    await run('postern status', 1);
  });

  it('ends an exception on time, and keeps a native policy in force without the function', async () => {
    const { run, start, write, declare, setPolicies, stopFunction } = await openProject(clusters);
    const privileged = (more) => policy('privileged', UNPRIVILEGED, { resources: ['pods'], ...more });
    const others = [
      policy('maps'),
      exception('agent', {
        policies: ['privileged'],
        namespaces: ['default'],
        objects: [{ kind: 'Pod', name: 'agent' }],
        expires: '2099-01-01',
      }),
    ];
    const open = { failClosed: false, prefilter: false };
    await declare({ old: open, dev: open, prod: open });
    await setPolicies(privileged(NATIVE), ...others);
    await run('postern sync');
    await stopFunction();
    await soon(async () =>
      expect(await verdicts(pod('web', true))).toEqual(['admitted', 'denied natively', 'denied natively']),
    );
    expect(await verdicts(pod('web', false))).toEqual(all('admitted'));
    expect(String(await verdicts(pod('agent', true)))).not.toContain('denied');

    await write('clock.cjs', CLOCK);
    await start('env NODE_OPTIONS=--require=./clock.cjs postern serve');
    await setPolicies(privileged(), ...others);
    await during(run('postern sync'), async () => expect(await verdict('prod', pod('web', true))).toMatch(/^denied/));
    await soon(async () => expect(await verdicts(pod('web', true))).toEqual(all('denied')));

    const expires = new Date(Date.now() + HOUR_MS).toISOString();
    await setPolicies(
      privileged(),
      ...others,
      exception('short', { policies: ['maps'], clusters: ['dev'], namespaces: ['default'], expires }),
    );
    await run('postern publish');
    await soon(async () => expect(await verdicts(object('ConfigMap', 'bad'))).toEqual(['denied', 'warned', 'denied']));
    await write('later', '');
    expect(await verdict('dev', object('ConfigMap', 'bad'))).toBe('denied');
  });

  it('removes and restores a native policy with a param, and good objects pass all the time', async () => {
    const { run, declare, setPolicies } = await openProject(clusters);
    await declare({ prod: {} });
    for (const [bad, more, denial] of [
      ['one', NATIVE, 'denied natively'],
      ['two', {}, 'denied'],
      ['three', NATIVE, 'denied natively'],
      ['four', {}, 'denied'],
    ]) {
      const reading = { ...withParam({ name: 'p', namespace: 'kube-system' }), ...more };
      await setPolicies(
        policy('maps', 'object.metadata.name != params.data.bad', reading),
        object('ConfigMap', 'p', 'kube-system', { data: { bad } }),
      );
      await during(run('postern sync'), async () =>
        expect(await verdict('prod', object('ConfigMap', 'good'))).toBe('admitted'),
      );
      await soon(async () => expect(await verdict('prod', object('ConfigMap', bad))).toBe(denial));
      expect(await verdict('prod', object('ConfigMap', 'good'))).toBe('admitted');
    }
  });

  it('keeps a condition in the function where the API server cannot compile it', async () => {
    const { run, declare, setPolicies } = await openProject(clusters);
    const expression = "authorizer.group('').resource('pods').labelSelector('a=b').check('list').allowed()";
    await declare({ old: {}, dev: {}, prod: {} });
    await setPolicies(policy('maps', NOT_BAD, { spec: { matchConditions: [{ name: 'c', expression }] } }));
    await run('postern sync');
    expect(await verdicts(object('ConfigMap', 'bad'))).toEqual(all('denied'));
    expect(await verdicts(object('ConfigMap', 'good'))).toEqual(all('admitted'));
    expect(await verdicts(object('ConfigMap', 'bad', 'kube-system'))).toEqual(all('admitted'));
    expect(await run('postern sync')).not.toContain('apply');
  });

  it('writes manifests that kustomize and Helm render, without access to a cluster', async () => {
    const { run, declare, setPolicies } = await openProject(clusters, helm);
    const closed = { failClosedWithoutProof: true };
    await declare({ dev: { kubernetes: '1.31', ...closed }, prod: { kubernetes: '1.36', ...closed } });
    await setPolicies(policy('maps'), mutation('mark'));
    await run('KUBECONFIG=/dev/null postern sync --out clusters');
    const token = async (name) => /POSTERN_TOKEN: "?([^"\s]+)/.exec(await run(`cat .postern/clusters/${name}.yaml`))[1];
    await run(`grep -r -e ${await token('dev')} -e ${await token('prod')} clusters`, 1);
    await run(
      `kubectl kustomize clusters/dev | sed 's/\${POSTERN_TOKEN}/${await token('dev')}/' | kubectl --context dev apply --server-side -f -`,
    );
    await run(
      `helm template clusters/prod --set-string token=${await token('prod')} | kubectl --context prod apply -f -`,
    );
    await soon(async () =>
      expect(await verdicts(object('ConfigMap', 'bad'))).toEqual(['admitted', 'denied', 'denied']),
    );
    await run('postern doctor --all');
    expect(await run('postern sync --out clusters')).not.toContain('write');
  });

  it('decides in a namespace that Helm has just created, while `facts watch` runs', async () => {
    const { run, start, write, declare, setPolicies } = await openProject(clusters, helm);
    await declare({ prod: { facts: 'snapshot', failClosed: true } });
    await setPolicies(
      policy('privileged', `'trusted' in namespaceObject.metadata.labels || ${UNPRIVILEGED}`, { resources: ['pods'] }),
    );
    await run('postern sync');
    await start('postern facts watch prod');
    await write('chart/Chart.yaml', '{apiVersion: v2, name: app, version: 1.0.0}');
    const install = async (space, privileged) => {
      await write('chart/templates/pod.yaml', JSON.stringify({ ...pod('web', privileged), metadata: { name: 'web' } }));
      return run(`helm install app ./chart --kube-context prod --create-namespace -n ${space}`, privileged ? 1 : 0);
    };
    await install('good', false);
    expect(await install('bad', true)).toContain("ValidatingAdmissionPolicy 'privileged'");
  });

  it('gives a file that the API server accepts for 1,000 policies with their own selectors', async () => {
    const { run, setPolicies } = await openProject(clusters);
    await clusters.prod.kubectl(['create', '-f', '-'], listOf([namespace('last', { env: 'e999' })]));
    await setPolicies(...Array.from({ length: 1000 }, (_, index) => policy(`p${index}`, NOT_BAD, inEnv(`e${index}`))));
    await run(
      'postern publish > /dev/null 2>&1 && postern connect prod --context prod && kubectl --context prod apply -f prod-webhooks.yaml',
    );
    await soon(async () => expect(await verdict('prod', object('ConfigMap', 'bad', 'last'))).toBe('denied'));
    expect(await verdict('prod', object('ConfigMap', 'bad'))).toBe('admitted');
  });
});
