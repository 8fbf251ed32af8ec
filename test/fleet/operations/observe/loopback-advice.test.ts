import { expect, it } from 'vitest';
import { readCluster } from '#fleet/operations';
import { explainProbeFailure } from '#fleet/operations/observe/probe-cause.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const REFUSED = 'dial tcp 127.0.0.1:8443: connect: connection refused';
const UNTRUSTED = 'tls: failed to verify certificate: x509: certificate signed by unknown authority';

it.each([
  { host: '127.0.0.1', reason: REFUSED, hasWorked: false, isDown: false, isAdvised: true },
  { host: 'localhost', reason: UNTRUSTED, hasWorked: false, isDown: false, isAdvised: true },
  { host: '[::1]', reason: REFUSED, hasWorked: false, isDown: true, isAdvised: true },
  { host: '127.0.0.1', reason: REFUSED, hasWorked: true, isDown: false, isAdvised: true },
  { host: '127.0.0.1', reason: REFUSED, hasWorked: true, isDown: true, isAdvised: false },
  { host: '127.0.0.1', reason: UNTRUSTED, hasWorked: true, isDown: false, isAdvised: false },
  { host: 'postern.test', reason: REFUSED, hasWorked: false, isDown: false, isAdvised: false },
])(
  "when $host fails with $reason (worked before: $hasWorked, function down: $isDown), a laptop's addresses are offered: $isAdvised",
  async ({ host, reason, hasWorked, isDown, isAdvised }) => {
    const world = await createWorld({ dev: {} });
    world.project.url = `https://${host}:8443`;
    world.cluster('dev').isCutOff = !hasWorked;
    await world.sync([policy('maps')]);

    const fleet = world.fleet(isDown ? { call: () => Promise.reject(new Error('refused')) } : {});
    const message = await explainProbeFailure(fleet, 'dev', await readCluster(fleet.store, 'dev'), { reason }, {});
    expect(/loopback.*host\.docker\.internal:8443.*host\.minikube\.internal:8443.*kind/.test(message)).toBe(isAdvised);
  },
);
