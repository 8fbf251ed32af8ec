/**
 * A team that may have no public function, by "One server for all clusters" of docs/deploy/in-cluster.md. `prod` hosts
 * the server and calls a local copy; `edge` calls the server directly. Each test goes on from the one before.
 */
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { condaPrograms } from '../../support/conda.ts';
import { soon } from '../harness/soon.ts';
import { callApi } from './api.ts';
import { mustBash } from './shell.ts';
import { COMPLIANT, createTeam, DENIAL, manual, VIOLATOR } from './team.ts';
import { startWorld, tools } from './world.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');
const [INIT, ROLES, INSTALL, JOIN, REMOVE] = await manual('One server for all clusters', 'docs/deploy/in-cluster.md');
let [world, team, isDown] = [];

const connections = new Set();
const loadBalancer = createServer((socket) => {
  const port = world.clusters.prod?.pods.podOf('postern-central')?.port;
  if (isDown || !port) return socket.destroy();

  connections.add(socket);
  pipeline(socket, connect(port, '127.0.0.1'), socket, () => connections.delete(socket));
});

/** EKS's Pod Identity Agent, with the role of deploy/aws/server.yaml. */
const identityAgent = createHttpServer((_, response) => {
  const { AWS_ACCESS_KEY_ID: AccessKeyId, AWS_SECRET_ACCESS_KEY: SecretAccessKey } = world.aws.as('ServerRole');
  response.end(JSON.stringify({ AccessKeyId, SecretAccessKey, Token: '', Expiration: '2099-01-01T00:00:00Z' }));
});

const addressOf = (server) => `127.0.0.1:${server.address().port}`;
const filled = (block) =>
  block
    .replaceAll('my-postern-bundles', world.aws.bucket)
    .replace('postern.internal.example.com', addressOf(loadBalancer));

describe.skipIf(!tools)('from an empty folder to production with the chart', { shuffle: false }, () => {
  beforeAll(async () => {
    for (const server of [loadBalancer, identityAgent]) await once(server.listen(0, '127.0.0.1'), 'listening');
    world = await startWorld(['prod', 'edge']);
    Object.assign(world.laptop, { PATH: `${world.laptop.PATH}:${helm}`, EKS_CLUSTER: 'prod' });
    world.podIdentities['postern-central'] = {
      AWS_CONTAINER_CREDENTIALS_FULL_URI: `http://${addressOf(identityAgent)}`,
    };

    team = createTeam(world);
    await world.installRelease(1);
    await team.addCluster('prod', { isIsolated: true });
    await team.addCluster('edge');
  });
  beforeEach(({ onTestFailed }) => onTestFailed(world.printLogs));
  afterAll(async () => {
    await world?.stop();
    for (const server of [loadBalancer, identityAgent]) server.close();
  });

  it('the steps that `init` prints lead to a denial in both clusters, without a function on Lambda', async () => {
    const printed = await mustBash(`kubectl config use-context prod\n${filled(INIT)}`, world.clone, world.laptop);
    const commands = printed.match(/(?<=^ {2})[a-z].*\n/gm);
    expect(commands.join('')).toContain(filled(ROLES + INSTALL));

    const giveAddress = `kubectl -n postern patch service postern-central --subresource status -p '{"status": {"loadBalancer": {"ingress": [{"hostname": "internal"}]}}}'`;
    await team.run(filled(ROLES));
    await Promise.all([team.run(INSTALL), soon(() => team.run(giveAddress))]);
    await team.run(INIT.replace(/--url .*/, '') + INSTALL);
    await team.run(`${JOIN}postern join edge --context edge; rm .postern/signing-key.pem .postern/tls.key`);

    const branch = await team.push();
    await team.workflow('pull_request', branch, { test: 'success', plan: 'success' });
    await world.github.merge(branch);
    await team.workflow('push', 'master', { test: 'success', sync: 'success' });

    await team.expectHealthy();
    expect(world.aws.functions).toEqual({});
  });

  it('in the host, each Service selects only its own Pods', async () => {
    const list = async (api, kind) =>
      (await callApi(world.clusters.prod.server, `/${api}/namespaces/postern/${kind}`)).items;
    const [services, deployments] = [await list('api/v1', 'services'), await list('apis/apps/v1', 'deployments')];

    const selected = services.map(({ spec: { selector } }) =>
      deployments
        .filter(({ spec }) =>
          Object.entries(selector).every(([key, value]) => spec.template.metadata.labels[key] === value),
        )
        .map(({ metadata }) => metadata.name),
    );
    expect(selected).toEqual([['postern'], ['postern-central']]);
  });

  it('while the server is down, both clusters refuse violators and admit the rest', async () => {
    isDown = true;
    for (const socket of connections) socket.destroy();

    expect(await team.pod('prod', VIOLATOR)).toContain(DENIAL);
    expect(await team.pod('edge', VIOLATOR)).toContain('failed calling webhook');
    expect(await team.pod('edge', COMPLIANT)).toBe('admitted');
    isDown = false;
  });

  it('an upgrade keeps the platform, and the helm command replaces the server', async () => {
    const image = await world.installRelease(2);

    expect(await team.run('postern init --upgrade .')).not.toContain('serverless.yml');
    await team.run(INSTALL.trim().split('\n').at(-1));

    expect(world.clusters.prod.pods.podOf('postern-central').container.image).toBe(image);
    await team.expectEnforcing();
  });

  it('the teardown opens both clusters, and leaves no stack and no secret', async () => {
    const blocks = (heading) => manual(heading, 'docs/operate/teardown.md');
    const [stopFlux, , uninstall] = await blocks('From a cluster with Flux or Argo CD');
    for (const name of ['edge', 'prod']) {
      await team.run((stopFlux + uninstall).replaceAll('prod', name));
      await soon(async () => expect(await team.pod(name, VIOLATOR)).toBe('admitted'));
    }

    for (const block of [...(await blocks('From the cloud')), ...(await blocks('From GitHub'))])
      await team.run(filled(block).replace('npx osls remove', REMOVE));

    expect([world.aws.stacks, world.github.variables, world.github.secrets]).toEqual([{}, {}, { '': {} }]);
  });
});
