/** `sync --impact`: what a change does to stored objects. */
import { marked } from 'marked';
import { beforeEach, describe, expect, it } from 'vitest';
import { impactMarkdown, impactOf, impactText } from '#apps/cli/fleet/impact-report.ts';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { storedRules } from '#authoring/check';
import { ClusterError } from '#cluster-client';
import { fleetImpact, syncFleet } from '#fleet/operations';
import { auditReader } from '#fleet/operations/audit/reader.ts';
import { scanCluster } from '#fleet/operations/audit/scan.ts';
import { readSurroundings } from '#fleet/operations/audit/surroundings.ts';
import { auditAwaitsSync } from '#fleet/operations/audit/unsynced-setting.ts';
import { auditKey, toBytes } from '#runtime/bundle';
import { createAuditor } from '#sender';
import { deployment, noLatest, replica } from '../../../authoring/check/stored.ts';
import { testIo } from '../../../support/fake-io.ts';
import {
  build,
  compile,
  exception,
  mutation,
  namespace,
  object,
  policy,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { NO_ACCESS } from '../fake-cluster.ts';
import { createWorld } from '../world.ts';

const BASE = policy('base', 'true', { resources: ['services'] });
const WARNS = { binding: { validationActions: ['Warn'] } };

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(() => start({ eu: { labels: { env: 'prod' } }, us: { labels: { env: 'prod' } }, dev: {} }));

async function start(declared) {
  world = await createWorld(declared);
  for (const name of Object.keys(declared)) {
    const { put } = world.cluster(name);
    put(namespace('shop', { team: 'checkout' }), namespace('blog', { team: 'content' }));
    put(deployment('shop', 'web', 'app:latest'), replica('shop', 'web', 'a', 'app:latest'), deployment('shop', 'fine'));
  }
  world.cluster('eu').put(deployment('blog', 'cms', 'app:latest'), object('ConfigMap', 'bad', 'blog'));
}

async function plan(manifests, more = {}, changes = {}, waitMs = 0) {
  const fleet = world.fleet(changes);
  const result = await syncFleet(fleet, { ...(await build(manifests)), allowAnyLoss: true, isDryRun: true, ...more });
  return { result, ...impactOf(await fleetImpact(fleet, result.transitions, waitMs)) };
}
const rowsOf = ({ workloads }) => workloads.map(({ effect, name, clusters }) => `${effect} ${name} ${clusters}`);

it('names each workload once, with its team and clusters, and writes nothing', async () => {
  await world.sync([BASE]);
  world.writes.length = 0;
  const impact = await plan([BASE, noLatest()]);
  expect(impactText(impact)).toBe(`impact: denies 2 workloads of 2 teams in 3 clusters
denies:
  Deployment shop/web of checkout in dev, eu, us
    no-latest: write a version
  Deployment blog/cms of content in eu
    no-latest: write a version
`);
  expect([impact.complete, world.writes]).toEqual([true, []]);
});

it('counts the violators of a binding that only audits, and says where an older sender has not', async () => {
  await world.sync([BASE]);
  const impact = await plan([BASE, noLatest({ binding: { validationActions: ['Audit'] } })]);

  expect(impact.summary).toBe('audits violations by 2 workloads of 2 teams in 3 clusters');
  expect(rowsOf(impact)).toEqual(['audits web dev,eu,us', 'audits cms eu']);
  expect(
    impactOf([{ cluster: 'eu', source: 'sender', objects: 1, changes: [], gaps: [], omitsAudits: true }]).summary,
  ).toBe('changes no stored object in 1 cluster; leaves out bindings that only audit in eu, whose sender is older');
});

it('a setting for audits counts only after a sync, and `facts push` can tell', async () => {
  await world.sync([BASE]);
  const fleet = world.fleet();
  const declaring = (dev) => ({ ...fleet, project: { ...fleet.project, clusters: { dev } } });
  expect([
    await auditAwaitsSync(declaring({}), 'dev'),
    await auditAwaitsSync(declaring({ audit: true }), 'dev'),
  ]).toEqual([false, true]);

  await start({ dev: { audit: true }, eu: {} });
  await world.sync([BASE]);
  expect(await auditAwaitsSync(world.fleet(), 'dev')).toBe(false);
});

const excepted = exception('e', {
  policies: ['no-latest'],
  clusters: ['eu'],
  namespaces: ['shop'],
  expires: '2099-01-01',
});
const pods = { resources: ['pods'] };
const byParam = (bad) => [
  policy('p', 'object.metadata.name != params.data.bad', withParam({ name: 'p', namespace: 'shop' })),
  object('ConfigMap', 'p', 'shop', { data: { bad } }),
];
const WEB = 'web dev,eu,us';

it.each([
  ['Warn to Deny', [noLatest(WARNS)], [noLatest()], [`denies ${WEB}`, 'denies cms eu']],
  ['Deny to Warn', [noLatest()], [noLatest(WARNS)], [`admits ${WEB}`, 'admits cms eu']],
  ['a new warning', [], [policy('maps', undefined, WARNS)], ['warns bad eu']],
  ['a group of clusters', [], [noLatest({ clusters: 'env!=prod' })], ['denies web dev']],
  ['a new exception', [noLatest()], [noLatest(), excepted], ['admits web eu']],
  ['a removed exception', [noLatest(), excepted], [noLatest()], ['denies web eu']],
  ['a param', byParam('other'), byParam('bad'), ['denies bad eu']],
  ['a second reason', [policy('a')], [policy('a'), policy('b')], ['redenies bad eu']],
  ['one of two reasons gone', [policy('a'), policy('b')], [policy('a')], []],
  ['another message', [policy('a')], [policy('a', "object.metadata.name != 'b' + 'ad'")], []],
  ['a patch of what is denied', [policy('a')], [policy('a'), mutation('m')], []],
  [
    'a patch of Pods',
    [mutation('m', "'x'", pods)],
    [mutation('m', "'y'", pods)],
    ['patches fine dev,eu,us', `patches ${WEB}`, 'patches cms eu'],
  ],
  [
    'an exception from a patch',
    [mutation('m', "'x'", pods)],
    [
      mutation('m', "'x'", pods),
      exception('e', { mutations: ['m'], objects: [{ kind: 'Deployment', name: 'fine' }], expires: '2099-01-01' }),
    ],
    ['patches fine dev,eu,us'],
  ],
  ['the same patch', [mutation('m', "'xy'", pods)], [mutation('m', "'x' + 'y'", pods)], []],
])('%s', async (_, before, after, expected) => {
  await world.sync([BASE, ...before]);
  expect(rowsOf(await plan([BASE, ...after]))).toEqual(expected);
});

it('follows labels and excluded namespaces of postern.yaml, and a cluster that is new', async () => {
  const policies = [BASE, noLatest({ clusters: 'env=prod' })];
  await world.sync(policies);
  world.cluster('new').put(namespace('shop'), deployment('shop', 'web', 'app:latest'));
  const labels = { env: 'prod' };
  world.project.clusters = {
    dev: { labels },
    eu: { labels, excludedNamespaces: ['b*'] },
    us: { labels },
    new: { labels },
  };
  expect(rowsOf(await plan(policies))).toEqual(['denies web dev,new', 'admits cms eu']);
});

const onlyFor = (operation, resources, expression = 'false', apiGroups = ['apps']) =>
  policy('p', expression, {
    spec: {
      matchConstraints: { resourceRules: [{ apiGroups, apiVersions: ['v1'], operations: [operation], resources }] },
    },
  });

it.each([
  ["object.metadata.name != 'cms'", ['denies cms eu']],
  ['object.spec.selector == oldObject.spec.selector', []],
  ["object.metadata.name != 'cms' || object.spec.template == oldObject.spec.template", ['denies cms eu']],
])('judges a rule for UPDATE by a restart: %s', async (expression, expected) => {
  await world.sync([BASE]);
  const impact = await plan([BASE, onlyFor('UPDATE', ['deployments'], expression)]);
  expect([rowsOf(impact), impact.clusters[0].unjudged]).toEqual([expected, undefined]);
  expect(impactText(impact).includes('p: on a restart: ')).toBe(expected.length > 0);
});

it.each([
  ['UPDATE', 'configmaps', 'UPDATE configmaps'],
  ['*', 'configmaps', 'DELETE configmaps'],
  ['CONNECT', 'pods/exec', 'pods/exec'],
])('names the requests for %s %s that no stored object stands for', async (operation, resource, text) => {
  await world.sync([BASE]);
  const impact = await plan([BASE, onlyFor(operation, [resource], 'true', [''])]);
  expect(impactText(impact)).toBe(`impact: does not judge some requests of p\nnot judged: p: ${text}\n`);
});

it('reads no cluster when no policy for stored objects differs', async () => {
  await world.sync([BASE]);
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['DELETE'], resources: ['secrets'] }];
  world.cluster('eu').isDown = true;
  const { summary, clusters } = await plan([
    BASE,
    policy('p', 'false', { spec: { matchConstraints: { resourceRules } } }),
  ]);
  expect([summary, clusters[0].source]).toEqual(['does not judge some requests of p', 'unchanged']);
});

describe('never reads as harmless', () => {
  const isUnknown = (impact, text) => {
    expect(impact).toMatchObject({ complete: false, summary: expect.not.stringContaining('changes no') });
    expect(impactText(impact)).toContain(text);
  };
  const harmless = [BASE, policy('maps', 'true')];
  beforeEach(() => world.sync([BASE]).then(() => undefined));

  it('for a cluster that does not answer', async () => {
    world.cluster('us').isDown = true;
    isUnknown(await plan(harmless), 'not checked in us: connection refused');
  });

  it('for an exported cluster that is new', async () => {
    Object.assign(world.project, {
      out: 'out',
      clusters: { ...world.project.clusters, fresh: { kubernetes: '1.36' } },
    });
    const impact = await plan(harmless, { out: 'out' }, { cluster: () => NO_ACCESS });
    isUnknown(impact, 'not checked in fresh: it is new, so no sender has reported its objects yet');
  });

  it('for a refused list', async () => {
    world.cluster('us').client.page = () => Promise.reject(new ClusterError('forbidden', 'no'));
    isUnknown(await plan(harmless), '--roles plan` prints the permissions');
  });

  it('for a context that points to another cluster', async () => {
    world.project.clusters.us.context = 'other';
    isUnknown(await plan(harmless), 'not checked in us: the context points to another cluster');
  });

  it('for Secrets', async () => {
    world.cluster('us').put(object('Secret', 'bad'));
    isUnknown(await plan([BASE, policy('s', undefined, { resources: ['secrets'] })]), 'audits read no Secret');
  });

  it('for a binding that cannot be decided', async () => {
    world.project.clusters = { eu: { secretParams: true } };
    isUnknown(
      await plan([BASE, policy('s', 'params != null', withParam({ name: 'a', namespace: 'shop' }, 'Secret'))]),
      'cannot decide:',
    );
  });

  it('when the store fails', async () => {
    const { result } = await plan(harmless);
    world.unavailable.add(`bundles/${result.transitions[0].present.digest}.json.gz`);
    const transitions = result.transitions.map((one) => ({ ...one, next: one.present }));
    await expect(fleetImpact(world.fleet(), transitions)).rejects.toThrow('does not answer');
  });
});

it('a scan stops at its limit of findings, and says so', async () => {
  const [present, reader] = [compile([noLatest()]), auditReader(world.fleet(), 'eu')];
  const around = await readSurroundings(reader, [present], 'self-managed', 'team');
  const request = { present, rules: storedRules(present), mostFindings: 1, onProgress: () => undefined };
  expect(await scanCluster(reader, around, request)).toMatchObject({ findings: [{}], gaps: [{ code: 'limit' }] });
});

describe('without access', () => {
  const cut = { cluster: () => NO_ACCESS };
  const exported = { out: 'out' };
  const disk = { readFile: async () => undefined, writeFile: async () => undefined };
  const next = [BASE, noLatest()];
  const audit = () => createAuditor(world.fleet(), 'eu')();
  beforeEach(async () => {
    await start({ eu: { sender: true } });
    await world.sync([BASE]);
  });

  it('a shadow waits for the audit of the sender, which a later plan uses too', async () => {
    const started = world.now();
    const sleep = async (milliseconds) => {
      world.tick(milliseconds / 1000);
      if (world.now() - started > 60_000) await audit();
    };
    const shadow = await plan(
      next,
      { ...exported, isShadow: true, isDryRun: false },
      { ...cut, ...disk, sleep },
      300_000,
    );
    expect(shadow).toMatchObject({
      summary: 'denies 2 workloads of 2 teams in 1 cluster',
      clusters: [{ source: 'sender' }],
    });
    expect((await plan(next, exported, cut)).summary).toBe(shadow.summary);
  });

  it('an account that may not list the objects uses the audit, and says what it lacks until there is one', async () => {
    await world.sync(next, { isShadow: true });
    const page = () => Promise.reject(new ClusterError('forbidden', 'no'));
    const refused = { cluster: (context) => ({ ...world.cluster(context).client, page }) };
    expect(impactText(await plan(next, {}, refused))).toMatch(/not checked in eu: .*, pods: listing is forbidden/);
    await audit();
    const impact = await plan(next, {}, refused);
    expect(impact).toMatchObject({ complete: true, clusters: [{ source: 'sender' }] });
    for (const text of [impactText(impact), impactMarkdown(impact, 10_000)])
      expect(text).toMatch(/eu: from a stored audit, so objects that are newer than \d{4}-.*Z can be missing/);
  });

  it.each([
    ['of another change', () => undefined, [BASE, policy('maps')], '--shadow --impact` asks for that'],
    ['that is old', () => world.tick(4 * 3_600), next, 'its audit is 4 h old'],
    ['without a signature', () => putDocument(world.bucket, auditKey('eu'), toBytes('x')), next, 'cannot be used'],
  ])('an audit %s does not count', async (_, change, manifests, text) => {
    await world.sync(next, { isShadow: true });
    await audit();
    await change();
    const impact = await plan(manifests, exported, cut);
    expect([impact.complete, impact.workloads, impactText(impact)]).toEqual([false, [], expect.stringContaining(text)]);
  });
});

describe('Markdown', () => {
  const change = (name, text) => ({
    effect: 'denies',
    kind: 'Role',
    namespace: 'a',
    name,
    owner: text,
    reasons: [text],
  });
  const cluster = (changes, gaps = []) => ({ cluster: 'eu', source: 'cluster', objects: 1, changes, gaps });

  it.each(['<img src=x>', '[a](https://example.com)', '@team **b** | c', 'a\n# b', '`a` :smile:'])(
    'keeps %j as text',
    (text) => {
      const gaps = [{ code: 'failed', what: 'pods', reason: text }];
      const page = marked.parse(impactMarkdown(impactOf([cluster([change(text, text)], gaps)]), 10_000));
      const outsideCode = page.replace(/<code>.*?<\/code>/g, '');
      expect(outsideCode).not.toMatch(/<(img|a|strong|h1)\b|@team|:smile:/);
      expect(page.match(/<td>/g)).toHaveLength(5);
    },
  );

  it('fits a comment together with the plan, and says what it leaves out', async () => {
    const { result } = await plan([BASE]);
    const changes = Array.from({ length: 3_000 }, (_, at) => change(`role-${at}`, 'x'.repeat(50)));
    const gaps = Array.from({ length: 500 }, (_, at) => ({
      code: 'failed',
      what: `r${at}`,
      reason: 'y'.repeat(9_000),
    }));
    const text = syncReport(result, 'markdown', true, testIo(), impactOf([cluster(changes, gaps)]));
    expect(text.length).toBeLessThanOrEqual(65_536);
    expect(text).toMatch(
      /^### Impact: denies 3000 workloads.*and 490 more parts.*And \d+ more.*### postern sync: plan/s,
    );
  });
});
