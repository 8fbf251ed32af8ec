/** A project of `postern init --prefilter`, with real controllers in one cluster, and another that is too old for a prefilter. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { webhookConfigurations } from '#compiler/webhook';
import { startPostern } from '../../bench/webhooks.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { compile, NOT_BAD, object, policy } from '../../support/fixtures/manifests.ts';
import { shippedDocuments } from '../../support/fixtures/shipped.ts';
import { completed } from '../admission/complete-object.ts';
import { freePort } from '../harness/cluster.ts';
import { CONTROLLERS_VERSION, startWithControllers } from '../harness/controllers.ts';
import { listOf, openProject, openShell } from '../harness/project.ts';
import { programsOf, startVersion } from '../harness/releases.ts';
import { soon } from '../harness/soon.ts';

const OLD = '1.29';
const hasServers = (await programsOf(OLD)) && (await programsOf(CONTROLLERS_VERSION));
const WARN = { binding: { validationActions: ['Warn'] } };
const clusters = {};

/** `admitted`, `warned`, `denied`, or `refused` for a failed call. */
async function verdict(name, sent) {
  const api = connect({ url: clusters[name].url, token: 'admin' });
  const path = `api/v1/namespaces/default/${sent.kind.toLowerCase()}s?dryRun=All`;
  const { status, text, warnings } = await api.send('POST', path, sent).finally(api.close);
  if (status === 201) return warnings.length > 0 ? 'warned' : 'admitted';
  return text.includes('failed calling') ? 'refused' : text.includes('denied the request') ? 'denied' : text;
}

/** For the ConfigMaps good, bad and odd. */
const verdicts = async (name) =>
  (await Promise.all(['good', 'bad', 'odd'].map((one) => verdict(name, object('ConfigMap', one))))).join(' ');

const pod = (privileged) => ({
  ...object('Pod', 'web'),
  spec: { containers: [{ name: 'app', image: 'app:1', securityContext: { privileged } }] },
});

describe.skipIf(!hasServers)('a prefilter', () => {
  beforeAll(async () => {
    [clusters.prod, clusters.old] = await Promise.all([startWithControllers(), startVersion(OLD)]);
  });
  afterAll(() => Promise.all(Object.values(clusters).map((one) => one.stop())));

  it('lets controllers roll out a Deployment during an outage, and refuses a privileged Pod', async () => {
    const shell = await openShell(clusters);
    const { run, write, start } = shell;
    await run(
      `postern init fleet --prefilter --context prod --context old --url https://127.0.0.1:${await freePort()}`,
    );
    shell.cwd += '/fleet';
    await run('rm -r policies/*');
    const shipped = JSON.stringify(shippedDocuments(['pod-security-baseline', 'latest-tag']).map((one) => one.object));
    await write(
      'policies/all.json',
      listOf(JSON.parse(shipped.replace(/"validationActions":\[.*?\]/, '"validationActions":["Deny"]'))),
    );
    const stopFunction = await start('postern serve');
    const outage = 'an outage refuses violators of pod-security-baseline; admits the rest';
    const plan = await run('postern sync --dry-run');
    expect(plan).toContain(outage);
    expect(await run('postern sync')).toMatch(/1\.29.*prefilter|prefilter.*1\.29/);
    expect(await run('postern status')).toContain(outage);
    expect([await verdict('prod', pod(true)), await verdict('old', pod(true))]).toEqual(['denied', 'denied']);
    await write('pod.json', JSON.stringify(pod(false)));
    expect(await run('postern webhooks explain --context prod pod.json')).toContain('the prefilter finds');

    await stopFunction();
    const { kubectl } = clusters.prod;
    const images = () => kubectl(['get', 'pods', '-o=jsonpath={.items[*].spec.containers[0].image}']);
    // Without a kubelet no Pod gets ready, so the update must not wait for one.
    const spec = { replicas: 2, strategy: { rollingUpdate: { maxUnavailable: '100%' } } };
    await kubectl(
      ['create', '-f', '-'],
      JSON.stringify(completed({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })),
    );
    await soon(async () => expect(await images()).toBe('app:1 app:1'));
    await kubectl(['set', 'image', 'deployment/web', 'app=app:2']);
    await soon(async () => expect(await images()).toBe('app:2 app:2'));
    await kubectl(['delete', 'deployment/web', '--cascade=foreground']);
    expect(await images()).toBe('');
    expect([await verdict('prod', pod(true)), await verdict('old', pod(true))]).toEqual(['refused', 'refused']);
    expect([await verdict('prod', pod(false)), await verdict('old', pod(false))]).toEqual(['admitted', 'refused']);
    await run('postern status', 1);
  });

  it('works with groups, a shadow, a canary, a rollback and `--out`', async () => {
    const { run, declare, setPolicies, stopFunction } = await openProject(clusters);
    const prod = { prefilter: true, labels: { env: 'prod' } };
    const grouped = (expression) => [
      policy('maps', expression, { clusters: 'env=prod' }),
      policy('maps-warn', NOT_BAD, { clusters: 'env!=prod', ...WARN }),
    ];
    await declare({ prod, old: {} });
    await setPolicies(...grouped(NOT_BAD));
    await run('postern sync');
    expect([await verdicts('prod'), await verdicts('old')]).toEqual([
      'admitted denied admitted',
      'admitted warned admitted',
    ]);

    await setPolicies(...grouped("object.metadata.name == 'good'"));
    await run('postern publish --shadow');
    await run('postern connect prod --context prod && kubectl --context prod apply -f prod-webhooks.yaml');
    const calls = () => clusters.prod.kubectl(['get', '--raw', '/metrics']);
    await soon(async () => {
      expect(await verdicts('prod')).toBe('admitted denied admitted');
      expect(await calls()).toMatch(/^apiserver_admission_webhook_request_total\{code="200",name="validation\./m);
    });
    await run('postern sync --selector env=prod');
    expect(await verdicts('prod')).toBe('admitted denied denied');
    await run('postern sync');
    await run('KUBECONFIG=/dev/null postern rollback');
    await soon(async () => expect(await verdicts('prod')).toBe('admitted denied admitted'));

    await setPolicies(...grouped("object.metadata.name != 'odd'"));
    await declare({ prod: { ...prod, kubernetes: CONTROLLERS_VERSION } });
    await run('KUBECONFIG=/dev/null postern sync --out clusters');
    const [, token] = /POSTERN_TOKEN: "?([^"\s]+)/.exec(await run('cat .postern/clusters/prod.yaml'));
    await run(
      `kubectl kustomize clusters/prod | sed 's/\${POSTERN_TOKEN}/${token}/' | kubectl --context prod apply -f -`,
    );
    await soon(async () => expect(await verdicts('prod')).toBe('admitted admitted denied'));
    await stopFunction();
    // Only the previous revision denies `bad`.
    expect(await verdicts('prod')).toBe('admitted admitted refused');
  });

  it.for(['worker', 'lambda'])('works in front of the %s', async (platform, { onTestFinished }) => {
    const { kubectl } = clusters.prod;
    const compiled = compile([policy('maps'), policy('odd', "object.metadata.name != 'odd'", WARN)]);
    const { url, certificate, stop } = await startPostern(platform, compiled);
    onTestFinished(() => kubectl(['delete', 'validatingwebhookconfigurations', '--all']));
    try {
      const { documents } = webhookConfigurations(compiled, { url, caBundle: certificate, prefilter: true });
      await kubectl(['apply', '-f', '-'], listOf(documents.map((one) => one.object)));
      await soon(async () => expect(await verdicts('prod')).toBe('admitted denied warned'));
    } finally {
      await stop();
    }
    await soon(async () => expect(await verdicts('prod')).toBe('admitted refused admitted'));
  });

  it('fits 1,000 policies into a client-side apply, and names those without room', async () => {
    const { run, declare, setPolicies } = await openProject(clusters);
    const names = (index) => Array.from({ length: 8 }, (_, at) => `forbidden-name-${index}-${at}`);
    await declare({ prod: { prefilter: true } });
    await setPolicies(
      ...Array.from({ length: 1000 }, (_, index) =>
        policy(`p${index}`, `!(object.metadata.name in ${JSON.stringify(names(index))})`),
      ),
    );
    const [{ diagnostics, outage }] = JSON.parse(await run('postern sync -o json 2> /dev/null')).clusters;
    expect(outage.refusesViolators.length).toBeGreaterThan(200);
    expect(outage.refusesViolators.length + outage.refusesAll.length).toBe(1000);
    expect(diagnostics).toMatchObject([
      { message: expect.stringContaining(`no room left: ${outage.refusesAll.join(', ')}`) },
    ]);
    await run('kubectl --context prod delete validatingwebhookconfiguration postern');
    await run('postern connect prod --context prod && kubectl --context prod apply -f prod-webhooks.yaml');
    for (const name of [outage.refusesViolators[0], outage.refusesAll[0]])
      await soon(async () =>
        expect(await verdict('prod', object('ConfigMap', names(name.slice(1))[0]))).toBe('denied'),
      );
    expect(await verdict('prod', object('ConfigMap', 'good'))).toBe('admitted');
  });
});
