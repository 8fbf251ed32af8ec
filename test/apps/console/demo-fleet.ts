/** A project with two channels, three clusters and a week of violations: for tests of the console. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  clusterKey,
  encodeCluster,
  encodeViolations,
  readSigningKey,
  signedStore,
  type Violation,
  violationsKey,
} from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { runPostern } from '../../support/run-postern.ts';

const DAY_MS = 86_400_000;

const found = (changes: Partial<Violation>): Violation => ({
  time: '',
  policy: 'latest-tag',
  action: 'Warn',
  message: 'container app: image nginx has no version, write a tag other than latest or a digest',
  operation: 'CREATE',
  resource: 'deployments.apps',
  namespace: 'shop',
  name: 'web',
  count: 1,
  ...changes,
});

export const FOUND: readonly Violation[] = [
  found({ count: 9 }),
  found({ namespace: 'billing', name: 'invoices', count: 4 }),
  found({ policy: 'replicas', name: 'cart', message: 'Deployment cart: replicas is 1, write at least 2', count: 3 }),
  found({
    policy: 'ingress-tls',
    action: 'Deny',
    resource: 'ingresses.networking.k8s.io',
    name: 'shop',
    message: 'host shop.example.com has no certificate, add it to tls',
    count: 2,
  }),
];

const PATCH = {
  policy: 'secure-defaults',
  paths: ['/spec/securityContext/runAsNonRoot'],
  operation: 'CREATE',
  resource: 'pods',
  namespace: 'shop',
  workload: 'Deployment/cart',
  count: 3,
};

/** Makes the project in a new folder. `now` is in milliseconds since the epoch. */
export async function makeFleet(folder: string, now: number): Promise<void> {
  const run = async (...args: readonly string[]): Promise<void> => {
    const { code, err } = await runPostern(args, { now: () => now });
    if (code !== 0) throw new Error(`${args.join(' ')}: ${err}`);
  };
  const policies = join(folder, 'policies');
  await run('init', folder);
  await run('add', 'replicas', '--to', policies);
  await run('publish', '--project', folder);
  await run('publish', '--project', folder, '--channel', 'staging');
  await run('add', 'ingress-tls', '--deny', '--to', policies);
  await run('publish', '--project', folder);

  const signer = await readSigningKey(await readFile(join(folder, '.postern/signing-key.pem'), 'utf8'));
  const store = signedStore(fileStore(join(folder, 'store')), { trusted: [signer.publicKey], signer });
  const tokens = [`sha256-${'0'.repeat(64)}`];
  for (const [name, channel] of [
    ['dev', 'staging'],
    ['prod-eu', 'stable'],
    ['prod-us', 'stable'],
  ] as const) {
    await store.putIfAbsent(clusterKey(name), encodeCluster({ channel, tokens }));
    for (let day = 0; day < 7; day++) {
      const time = now - day * DAY_MS;
      const violations = FOUND.map((one) => ({ ...one, time: new Date(time).toISOString(), count: one.count + day }));
      const patches = [{ ...PATCH, time: new Date(time).toISOString() }];
      const batch = { violations, patches, reviews: 1200, matched: new Map([['replicas', 30]]), dropped: 0 };
      await store.putIfAbsent(violationsKey(name, time, 'demo'), await encodeViolations(batch));
    }
  }
}
