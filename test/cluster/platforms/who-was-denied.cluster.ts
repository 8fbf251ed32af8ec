/** The manual's two queries for denied users, on the logs of a real API server and of the function. */
import { writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { condaPrograms } from '../../support/conda.ts';
import { commandBlocks } from '../../support/documentation.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { type Cluster, freePort, startCluster } from '../harness/cluster.ts';
import { openShell } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const folder = temporaryFolder('audit-log');
const AUDIT_POLICY = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata' }] };

let cluster: Cluster;
beforeAll(async () => {
  const flags = { 'audit-policy-file': join(folder, 'policy.json'), 'audit-log-path': join(folder, 'audit.log') };
  await writeFile(flags['audit-policy-file'], JSON.stringify(AUDIT_POLICY));
  cluster = await startCluster(inject('programs'), flags);
});
afterAll(() => cluster?.stop());

it('both logs name the denied user, and not the admitted one', async ({ skip }) => {
  const jq = (await condaPrograms('jq=1.8.2')) ?? skip();
  const { run, start } = await openShell({ dev: cluster }, jq);
  const serve = `postern serve -f ${resolve('examples/policies')} --port ${await freePort()} --webhooks webhooks.yaml`;
  await start(`env POSTERN_LOG_USERS=true bash -c 'exec ${serve} > ${folder}/function.log'`);
  await soon(() => run('kubectl --context dev apply -f webhooks.yaml'));
  const create = (user, hostNetwork) =>
    `kubectl --context dev --as ${user} --as-group system:masters run web --image=app:1 --dry-run=server --overrides='${JSON.stringify({ spec: { hostNetwork } })}'`;

  await soon(() => run(create('jane', true), 1));
  await run(create('kim', false));

  const queries = commandBlocks('docs/operate/function.md')
    .flatMap(({ lines }) => lines)
    .filter((line) => /^jq .*\.log$/.test(line));
  expect(queries).toHaveLength(2);
  for (const query of queries)
    await soon(async () => expect(await run(`cd ${folder}; ${query}`)).toMatch(/^(\S+\tjane\t.*web.*\n)+$/));
});
