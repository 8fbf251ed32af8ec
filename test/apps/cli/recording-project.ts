/** A new project with the real function in this process, for commands that read what that logs and records. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { publish } from '#runtime/bundle';
import { createApp, createDecider, logLine } from '#runtime/serve';
import { fileStore } from '#runtime/store/fs.ts';
import { build, requestOf } from '../../support/fixtures/manifests.ts';
import { putCluster, review, TOKEN } from '../../support/fixtures/served.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

export const START = Date.parse('2027-01-08T09:00:00Z');

/** A Pod as its controller creates it, with the defaults that a patch would otherwise add. */
export const podOf = (kind, owner, metadata = { generateName: `${owner}-` }) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    namespace: 'shop',
    labels: { 'pod-template-hash': '5d8f7c9b6d' },
    ownerReferences: [{ apiVersion: 'apps/v1', kind, name: owner, uid: 'u', controller: true }],
    ...metadata,
  },
  spec: {
    containers: null,
    dnsPolicy: 'ClusterFirst',
    enableServiceLinks: true,
    restartPolicy: 'Always',
    schedulerName: 'default-scheduler',
    securityContext: {},
    terminationGracePeriodSeconds: 30,
  },
  status: {},
});

/** Its clusters are `prod` and `dev`. The clock moves a minute with each request. */
export async function recordingProject(manifests, env = {}) {
  const folder = temporaryFolder('records');
  await writeFile(join(folder, 'postern.yaml'), 'store: store\nclusters: {prod: {kubernetes: "1.36"}, dev: {}}\n');

  let time = START;
  const now = () => time;
  const store = fileStore(join(folder, 'store'));
  const lines = [];
  const log = (record) => record.event === 'review' && lines.push(logLine(record, time));
  const app = createApp({ store, now, log, decider: createDecider({ now }), keepsViolations: true, refreshSeconds: 1 });

  const project = {
    folder,
    store,
    env,
    publish: async (next) => publish(store, 'stable', (await build(next)).bundle, new Date(time).toISOString()),
    tick(seconds) {
      time += seconds * 1000;
    },
    /** Resolves to the response, and its line of the log. */
    async send(sent, { phase = 'validate', cluster = 'prod', ...more } = {}) {
      project.tick(60);
      const { kind, resource, name, ...request } = { ...requestOf(sent), ...more };
      const body = review({ ...request, name, kind, resource, requestKind: kind, requestResource: resource });
      const url = `https://postern.test/v1/clusters/${cluster}/${TOKEN}/${phase}`;
      const reply = await app.fetch(
        new Request(url, { method: 'POST', body, headers: { 'content-type': 'application/json' } }),
      );
      await app.flush();
      return { ...(await reply.json()), line: lines.at(-1) };
    },
    async write(name, value) {
      await writeFile(join(folder, name), JSON.stringify(value));
      return join(folder, name);
    },
    async run(...args) {
      return runPostern([...args, '--project', folder], { env: project.env, now });
    },
  };

  await project.publish(manifests);
  for (const name of ['prod', 'dev']) await putCluster(store, name, [TOKEN]);
  return project;
}
