/** docs/operate/traces.md: from a real API server, through `postern serve`, to a collector. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { send } from '../../hosts/send.ts';
import { object, policy } from '../../support/fixtures/manifests.ts';
import { startOtlpListener } from '../../support/otlp-listener.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { listOf, openShell } from '../harness/project.ts';

const TRACE_ID = '4bf92f3577b34da6a3ce929d0e0e4736';

it("a denial's span has the trace of the request to the API server, and not the cluster's token", async () => {
  const prod = await borrowCluster();
  onTestFinished(prod.stop);
  const collector = await startOtlpListener();

  const shell = await openShell({ prod });
  const { run, start, write } = shell;
  await run(`postern init fleet --url https://127.0.0.1:${await freePort()} && rm -r fleet/policies`);
  shell.cwd = join(shell.cwd, 'fleet');
  await write('policies/all.json', listOf([policy('no-bad-names')]));
  await start(`env OTEL_EXPORTER_OTLP_ENDPOINT=${collector.url} OTEL_BSP_SCHEDULE_DELAY=1 postern serve`);
  await run('postern publish && postern connect prod --context prod --fail-closed');
  await run('kubectl --context prod apply -f prod-webhooks.yaml');

  const create = () =>
    send(prod, {
      method: 'POST',
      path: '/api/v1/namespaces/default/configmaps?dryRun=All',
      headers: {
        authorization: 'Bearer admin',
        'content-type': 'application/json',
        traceparent: `00-${TRACE_ID}-00f067aa0ba902b7-01`,
      },
      body: JSON.stringify(object('ConfigMap', 'bad')),
    });
  await expect.poll(async () => (await create()).body, { timeout: 60_000 }).toContain('no-bad-names');
  await expect.poll(() => collector.has(TRACE_ID, 'hex'), { timeout: 60_000 }).toBe(true);

  const [, token] = /\/v1\/clusters\/prod\/([^/]+)/.exec(await run('cat prod-webhooks.yaml'));
  expect([collector.has('no-bad-names'), collector.has(token)]).toEqual([true, false]);
});
