/** Each query of the Grafana dashboard gets data from a Prometheus that scrapes the server and an API server. */
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { condaPrograms } from '../../support/conda.ts';
import { debianPackages } from '../../support/debian.ts';
import { readPage } from '../../support/documentation.ts';
import { NOT_BAD, namespace, object, policy } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { moduleFolder } from '../harness/programs.ts';
import { openProject, openShell } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const [debian, helm] = [await debianPackages('prometheus'), await condaPrograms('kubernetes-helm=4.2.0')];
const prod = await borrowCluster();
afterAll(prod.stop);

const { panels, templating } = JSON.parse(await readFile('deploy/grafana-dashboard.json', 'utf8'));
const QUERIES = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
const [FAILED_CALLS, UNDECIDED] = [/fail_open|calling_webhook_error/, /unavailable|undecided/];

const page = readPage('docs/operate/function.md');
const MONITOR_VALUES = parse(/^serviceMonitor:\n[^`]+/m.exec(page)[0]);
const [MAKE_SECRET] = /^kubectl .* postern-status [^`]+/m.exec(page);

function scrapeOf(job, url, certificate, authorization) {
  return {
    job_name: job,
    scheme: 'https',
    static_configs: [{ targets: [new URL(url).host] }],
    tls_config: { ca_file: certificate },
    authorization,
  };
}

it.skipIf(!debian)('each query has a value above zero', async () => {
  const { run, write, start, declare, setPolicies, stopFunction, cwd } = await openProject(
    { prod },
    join(debian, 'usr/bin'),
  );
  await declare({ prod: { facts: 'snapshot', failClosed: false, timeoutSeconds: 2 } });
  const LABELLED = "'team' in namespaceObject.metadata.labels";
  await setPolicies(
    policy('maps'),
    // Its denial waits for a newer snapshot, and a call for it fails open.
    policy('accounts', `${NOT_BAD} || ${LABELLED}`, { resources: ['serviceaccounts'] }),
  );
  await run('postern sync');
  // No sender runs, so the snapshot lacks this namespace.
  await prod.kubectl(['create', '-f', '-'], JSON.stringify(namespace('late')));

  const { url } = parse(await readFile(join(cwd, 'postern.yaml'), 'utf8'));
  const scrapes = [
    scrapeOf('postern', url, '.postern/tls.crt', { credentials_file: '.postern/status-token' }),
    scrapeOf('apiserver', prod.url, 'api.crt', { credentials: 'admin' }),
  ];
  await write('api.crt', prod.certificate);
  await write('prometheus.yml', stringify({ global: { scrape_interval: '2s' }, scrape_configs: scrapes }));
  const address = `127.0.0.1:${await freePort()}`;
  await start(`prometheus --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=${address}`);

  const ask = async (path, parameters) => {
    const answer = await (await fetch(`http://${address}/api/v1/${path}?${new URLSearchParams(parameters)}`)).json();
    expect(answer.status, JSON.stringify(answer)).toBe('success');
    return answer.data;
  };
  /** Fills in the variables, and asks for a range, as Grafana does. */
  const hasData = async (expression) => {
    const query = expression.replaceAll('$cluster', 'prod').replaceAll('$__rate_interval', '1m');
    const end = Date.now() / 1000;
    const { result } = await ask('query_range', { query, start: end - 300, end, step: 1 });
    return result.some(({ values }) => values.some(([, value]) => Number(value) > 0));
  };
  const requests = [object('ConfigMap', 'good'), object('ConfigMap', 'bad'), object('ServiceAccount', 'bad', 'late')];
  /** Sends requests until these queries have data. */
  const fill = (queries) =>
    soon(async () => {
      for (const one of requests)
        await prod.kubectl(['create', '--dry-run=server', '-f', '-'], JSON.stringify(one)).catch(String);
      const found = await Promise.all(queries.map(hasData));
      expect(queries.filter((_, index) => !found[index])).toEqual([]);
    });

  await fill(QUERIES.filter((query) => !FAILED_CALLS.test(query) && !UNDECIDED.test(query)));
  const [, metric, label] = /^label_values\((\w+), (\w+)\)$/.exec(templating.list.at(-1).query);
  expect(await ask(`label/${label}/values`, { 'match[]': metric })).toEqual(['prod']);

  await stopFunction();
  await fill(QUERIES.filter((query) => FAILED_CALLS.test(query)));

  // A new instance that finds no snapshot cannot decide.
  await run('rm store/facts/prod.json.gz');
  await start('postern serve');
  await fill(QUERIES);
});

it.skipIf(!helm)(
  "the Prometheus Operator's definition accepts the chart's ServiceMonitor, which is off by default",
  async () => {
    const { run } = await openShell({}, helm);
    const render = async (values) => {
      const all = JSON.stringify({ image: 'postern:1', store: 's3://bundles', publicKeys: ['key'], ...values });
      const text = await run(`helm template own ${resolve('deploy/chart')} --namespace default --set-json='${all}'`);
      return Object.fromEntries(parseAllDocuments(text).map((one) => [one.get('kind'), one.toJS()]));
    };
    expect(await render({})).not.toHaveProperty('ServiceMonitor');

    const operator = await moduleFolder('github.com/prometheus-operator/prometheus-operator@v0.85.0');
    const definition = join(operator, 'example/prometheus-operator-crd/monitoring.coreos.com_servicemonitors.yaml');
    await prod.kubectl(['apply', '--server-side', '-f', definition]);
    await prod.kubectl(['wait', '--for=condition=established', 'crd', '--all']);

    const { ServiceMonitor: monitor, Service: service } = await render(MONITOR_VALUES);
    await prod.kubectl(['apply', '--server-side', '--dry-run=server', '-f', '-'], JSON.stringify(monitor));
    expect(monitor).toMatchObject({
      metadata: { labels: { release: 'kube-prometheus-stack' } },
      spec: {
        selector: { matchLabels: service.metadata.labels },
        endpoints: [{ port: service.spec.ports[0].name, tlsConfig: { serverName: 'own.default.svc' } }],
      },
    });
  },
);

it.skipIf(!debian || !helm).each([
  ['postern', '--url https://postern.postern.svc', '\n'],
  ['postern-central', '--gitops --platform node --url https://postern.internal.example.com', '\r\n'],
])("Prometheus scrapes the release %s after the page's steps", async (release, flags, lineEnd) => {
  const shell = await openShell({ prod }, helm, join(debian, 'usr/bin'));
  const { run, write, start } = shell;
  await run(`kubectl config use-context prod; postern init fleet --store s3://bundles ${flags}`);
  shell.cwd = join(shell.cwd, 'fleet');
  await write('.postern/status-token', `${(await run('cat .postern/status-token')).trim()}${lineEnd}`);

  // An earlier manual made the Secret from the whole file.
  await prod.kubectl(['apply', '-f', '-'], JSON.stringify(namespace('postern')));
  await run(`kubectl -n postern delete secret --all
    kubectl -n postern create secret generic postern-status --from-file=token=.postern/status-token
    ${MAKE_SECRET}`);

  await write('monitor.yaml', stringify({ ...MONITOR_VALUES, image: 'postern:1' }));
  const monitor = await run(
    `helm template -n postern ${release} postern/chart -f values.yaml -f monitor.yaml -s templates/service-monitor.yaml`,
  );
  const [{ authorization, tlsConfig, path }] = parse(monitor).spec.endpoints;
  const secret = JSON.parse(await run(`kubectl -n postern get secret ${authorization.credentials.name} -o json`));

  // The server has the project's certificate and token, and a folder in place of the bucket.
  const url = `https://127.0.0.1:${await freePort()}`;
  const settings = parse(await run('cat postern.yaml'));
  await write('postern.yaml', stringify({ ...settings, url, store: 'store' }));
  await start('postern serve');

  // The Operator copies the Secret's bytes into `credentials`, which Prometheus does not trim (promcfg.go).
  const credentials = atob(secret.data[authorization.credentials.key]);
  const scrape = scrapeOf('postern', url, `.postern/${tlsConfig.ca.secret.key}`, { credentials });
  scrape.tls_config.server_name = tlsConfig.serverName;
  await write(
    'prometheus.yml',
    stringify({ global: { scrape_interval: '2s' }, scrape_configs: [{ ...scrape, metrics_path: path }] }),
  );
  const address = `127.0.0.1:${await freePort()}`;
  await start(`prometheus --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=${address}`);

  await soon(async () => {
    const { data } = await (await fetch(`http://${address}/api/v1/targets`)).json();
    expect(data.activeTargets).toMatchObject([{ health: 'up', lastError: '' }]);
  });
});
