/** `check --all` and `--selector`. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { readArguments } from '#apps/cli/arguments.ts';
import { TARGET_FLAGS } from '#apps/cli/check/targets.ts';
import { postern } from '#apps/cli/postern.ts';
import { deployment, noLatest, replica } from '../../../authoring/check/stored.ts';
import { testIo } from '../../../support/fake-io.ts';
import { exception, object, policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { fakeKubectl } from '../fake-kubectl.ts';

const folder = temporaryFolder('fleet-check');

const objects = [deployment('shop', 'web', 'app:latest'), deployment('shop', 'fine'), object('ConfigMap', 'bad')];
const replicas = ['a', 'b', 'c'].map((suffix) => replica('shop', 'fine', suffix));
const PATH = await fakeKubectl(folder, {
  dev: { objects },
  'context-of-eu': { objects: [...objects, ...replicas] },
  us: { objects },
  old: { objects: [object('ConfigMap', 'good')], version: '1.31' },
  new: { objects: [object('ConfigMap', 'good')] },
  locked: { objects: [deployment('shop', 'fine')], forbidden: ['pods'] },
  proxied: { objects: [deployment('shop', 'fine')] },
  empty: {},
});
await writeFile(join(folder, 'bin/proxied/pods'), '<html>Sign in</html>');
const of = (env, more = {}) => ({ labels: { env }, ...more });
const clusters = {
  dev: of('dev', { prefilter: false }),
  eu: of('prod', { context: 'context-of-eu' }),
  us: of('prod'),
  old: of('old'),
  new: of('new'),
  down: of('down'),
  locked: of('locked'),
  proxied: of('proxied'),
  empty: of('empty'),
};
const items = [
  noLatest(),
  policy('names', undefined, { clusters: 'env=prod' }),
  // Before 1.32, a start beyond the end of the text is an error.
  policy('versions', "object.metadata.name.indexOf('x', 10) == -1", { clusters: 'env in (old,new)' }),
  exception('web', { policies: ['no-latest'], clusters: ['us'], namespaces: ['shop'], expires: '2027-03-31' }),
].flat();
await writeFile(join(folder, 'policies.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
await writeFile(
  join(folder, 'postern.yaml'),
  JSON.stringify({ store: 'store', policies: ['policies.json'], clusters }),
);

const check = (...args) => runPostern(['check', '-C', folder, ...args], { env: { PATH } });

it('judges each cluster by its own bindings and exceptions, and names the one that does not answer', async () => {
  const { code, out } = await check('--selector', 'env in (dev,prod,down)');
  expect(out).toMatchInlineSnapshot(`
    "denied     Deployment shop/web  in dev, eu
               its Pods: no-latest: write a version
    denied     ConfigMap default/bad  in eu, us
               names: failed expression: object.metadata.name != 'bad'
    allowed    Deployment shop/web  in us
               its Pods: no-latest: write a version (allowed by exception 'web' until
               2027-04-01T00:00:00Z)

    CLUSTER  OBJECTS  DENIED  UNDECIDED  WARNED  AUDITED  UNCHECKED
    dev      2        1       0          0       0        0
    eu       4        2       0          0       0        0
    us       3        1       0          0       0        0
    down     -        -       -          -       -        -

    down was not checked: kubectl cannot use the context \`down\`: The connection to the server was refused
    4 clusters: 3 with denied objects, 1 not checked
    "
  `);
  expect(code).toBe(1);
});

it.each([
  ['an unreachable cluster beside a clean one', 'new,down', 3, 'down was not checked: kubectl cannot use the context'],
  ['a version that decides otherwise', 'old,new', 1, 'ConfigMap default/good  in old\n'],
  ['a refused list', 'locked', 3, 'pods is forbidden'],
  ['an answer that is not a list', 'proxied', 3, 'is not a list of objects'],
  ['an empty cluster beside a clean one', 'new,empty', 0, '2 clusters: 0 with denied objects\n'],
])('%s', async (_, envs, code, text) => {
  expect(await check('-l', `env in (${envs})`)).toMatchObject({ code, out: expect.stringContaining(text) });
});

it('has the cluster in each row of JSON, and in each name of JUnit', async () => {
  const rows = JSON.parse((await check('--all', '-o', 'json')).out);
  expect(rows).toContainEqual(
    expect.objectContaining({ cluster: 'eu', object: 'ConfigMap default/bad', result: 'denied' }),
  );
  expect(rows).toContainEqual(expect.objectContaining({ cluster: 'down', result: 'skipped', severity: 'unchecked' }));
  const { out, err } = await check('-l', 'env in (dev,down)', '-o', 'junit');
  expect(out).toContain('dev: Deployment shop/web');
  expect(err).toContain('down: the cluster');
});

it('drafts one exception for the clusters that have a workload, after which nothing is denied', async () => {
  const { code, out, err } = await check('-l', 'env in (dev,prod,down,empty)', '--draft-exceptions', '2027-03-31');
  const drafts = parseAllDocuments(out).map((one) => one.toJS());
  expect(drafts.map(({ metadata, spec }) => `${metadata.name} ${spec.clusters}`)).toEqual([
    'no-latest.shop dev,eu',
    'names.default eu,us',
  ]);
  expect({ code, err }).toEqual({ code: 3, err: expect.stringContaining('down was not checked') });
  await writeFile(join(folder, 'drafts.yaml'), out);
  const files = ['policies.json', 'drafts.yaml'].flatMap((file) => ['-f', join(folder, file)]);
  expect(await check('-l', 'env in (dev,prod)', ...files)).toMatchObject({ code: 0 });
});

it('says what an outage refuses, by the fail mode of each cluster', async () => {
  const { code, out } = await check('-l', 'env in (dev,prod,down)', '--outage');
  expect(out).toMatch(
    /^Deployment shop\/fine in dev: an outage refuses its Pods\n.*\n.*\nan outage refuses 1 of .*\ndown was not/,
  );
  expect(code).toBe(1);
  const json = await check('-l', 'env in (prod,down)', '--outage', '-o', 'json');
  expect(JSON.parse(json.out)).toMatchObject({ refusals: [], unchecked: [{ cluster: 'down' }] });
  expect(json.code).toBe(3);
});

it.each([
  [['--all', '-l', 'env=dev'], 'either --all or --selector'],
  [['--all', 'deploy/'], 'either that or files'],
  [['--all', '--context', 'dev'], 'leave out --context'],
  [['--all', '-o', 'openreports'], 'an object of one cluster'],
  [['--all', '--draft-exceptions', 'soon'], 'YYYY-MM-DD'],
  [['--all', '--draft-exceptions', '2099-02-30'], 'YYYY-MM-DD'],
  [['--all', '-n', 'Shop'], 'not the name of a namespace'],
  [['-l', 'env=none'], 'no cluster of postern.yaml has labels'],
])('refuses %j', async (args, message) => {
  expect(await check(...args)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});

it('refuses two contexts, because the violators of the first would go unseen', () => {
  const read = () => readArguments(['--context=a', '--context=b'], TARGET_FLAGS, () => undefined);
  expect(read).toThrow('--context is given twice');
});

it('takes the last value of a flag that is given twice, and warns', async () => {
  expect(await check('-l', 'env=none', '--selector=env=new')).toMatchObject({
    code: 0,
    err: expect.stringContaining('warning: --selector is given twice: `env=new` counts'),
  });
});

it('takes a flag twice with the same value', async () => {
  expect(await check('-l', 'env=new', '-l', 'env=new')).toMatchObject({ code: 0 });
});

it('`sync --impact` is refused for a sync that enforces, and its roles list what the policies match', async () => {
  const io = testIo();
  expect(await postern(['sync', '-C', folder, '--impact'], io)).toBe(2);
  expect(io.errors()).toContain('add --dry-run or --shadow');
  expect(await postern(['sync', '-C', folder, '--roles', 'plan'], io)).toBe(0);
  const { rules } = parseAllDocuments(io.output())
    .map((one) => one.toJS())
    .find(({ kind, metadata }) => kind === 'ClusterRole' && metadata.name === 'postern-impact');
  expect(rules[0]).toEqual({
    apiGroups: [''],
    resources: expect.arrayContaining(['configmaps', 'pods']),
    verbs: ['list'],
  });
  expect(io.output()).not.toContain('secrets');
});
