/** The judge of test/scenarios/outage with a real API server, and a function that is gone, hangs or throttles. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { connect } from '../../compiler/webhook/api-client.ts';
import { falseStatements } from '../../scenarios/outage/judge.ts';
import { requestsFor, revisionOf } from '../../scenarios/outage/teams.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { listOf, openProject } from '../harness/project.ts';

const SEED = Number(process.env['POSTERN_TEST_SEED'] ?? 1);
const SIZE = { mutations: 20, selectors: 40, bindings: 60 };

/** What listens in the function's place. */
const FAILURES = {
  'is gone': undefined,
  hangs: () => undefined,
  throttles: (_, response) => response.writeHead(429).end('Rate Exceeded.'),
  'throttles with Retry-After': (_, response) => response.writeHead(429, { 'retry-after': '1' }).end(),
};

it('each request ends as `status` and `check --outage` have said', async () => {
  const cluster = await borrowCluster();
  const client = connect({ url: cluster.url, token: 'admin' });
  onTestFinished(() => cluster.stop().then(client.close));
  const project = await openProject({ prod: cluster });

  const revision = revisionOf(SEED + 1000, SIZE);
  const requests = requestsFor(SEED, revision, 6);
  await cluster.kubectl(['create', '-f', '-'], listOf(requests.map(({ namespace }) => namespace)));
  await project.write('pods.json', listOf(requests.map(({ namespace, pod }) => [namespace, pod])));

  await project.declare({ prod: { prefilter: true } });
  for (const { manifests } of [revisionOf(SEED, SIZE), revision]) {
    await project.setPolicies(manifests);
    await project.run('postern sync --allow-any-loss');
  }
  const [status] = JSON.parse(await project.run('postern status -o json 2> /dev/null')).clusters;
  const rehearsal = await project.run('postern check pods.json --cluster prod --outage -o json 2> /dev/null || true');
  const rehearsed = JSON.parse(rehearsal).refusals.map(({ name }) => name.split('/').at(-1));

  const outcomeOf = async ({ pod }) => {
    const { status: code } = await client.send('POST', `api/v1/namespaces/${pod.metadata.name}/pods?dryRun=All`, pod);
    if (code === 504) return 'timed out';
    return code === 201 ? 'admitted' : 'refused';
  };
  // One after the other, so that no call to the function is late on a busy machine.
  const usual = [];
  for (const request of requests) usual.push(await outcomeOf(request));
  await project.stopFunction();

  const read = (path) => readFile(join(project.cwd, path), 'utf8');
  const { url, certificate } = parse(await read('postern.yaml'));
  const tls = { cert: await read(certificate), key: await read('.postern/tls.key') };

  for (const [way, handler] of Object.entries(FAILURES)) {
    const server = handler && createServer(tls, handler).listen(Number(new URL(url).port), '127.0.0.1');
    if (server) await once(server, 'listening');

    const outcomes = await Promise.all(requests.map(outcomeOf));
    const results = requests.map((request, index) => ({
      request,
      outcome: outcomes[index],
      isAdmittedUsually: usual[index] === 'admitted',
    }));
    expect.soft(falseStatements({ status, revision, results, rehearsed }), `the function ${way}`).toEqual([]);
    expect(new Set(outcomes)).toEqual(new Set(['admitted', 'refused']));

    server?.closeAllConnections();
    await new Promise((resolve) => (server ? server.close(resolve) : resolve()));
  }
});
