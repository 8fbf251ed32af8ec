/** `renderCluster` and `diffCluster` are pure: each row gives an input, and what comes out. */
import { describe, expect, it } from 'vitest';
import { referenceOf, referenceText } from '#cluster-client';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { changeLines, diffCluster, wantedWebhooks } from '#fleet/operations/diff/diff.ts';
import { renderTarget } from '#fleet/operations/diff/sides.ts';
import { installedAmong } from '#fleet/operations/objects/installed.ts';
import { indexObjects, marked, namespaceObjectsFor } from '#fleet/operations/objects/objects.ts';
import { tokenDigest } from '#fleet/operations/tokens.ts';
import { modeOf, SYNC_DEFAULTS } from '#fleet/project';
import { compile, NATIVE, NOT_BAD, policy, withParam } from '../../../support/fixtures/manifests.ts';

const MAPS = policy('maps');
const WITH_FACTS = policy('frozen', 'namespaceObject != null');
const JOINED = { sender: true, credentials: [{ token: tokenDigest('own'), key: 'own-key' }] };
const NO_ACCESS = { isProved: false, facts: undefined, delivery: { kind: 'export', folder: 'out' } };
/** It has no store, so any read would fail. */
const archive = createArchive();

function rendered({
  policies = [MAPS],
  settings = {},
  project: fields = {},
  observed = {},
  given: { delivery = { kind: 'apply' }, ...given } = {},
  before,
  certificate,
}) {
  const wanted = { digest: JSON.stringify(policies), labels: {}, compiled: compile(policies) };
  const channel = { revision: 1, digest: wanted.digest };
  const project = {
    url: 'https://postern.test',
    store: 's3://bundles',
    image: 'postern:1',
    folder: '.',
    publicKeys: [],
    sealingKey: 'key',
    ...fields,
  };
  return renderTarget({
    request: { name: 'prod', settings, ...modeOf(project, settings, delivery) },
    project,
    certificate,
    published: {
      documents: { before, last: before },
      channelName: 'stable',
      channel,
      labelsAtJoin: {},
      views: { wanted },
      pins: [],
      restored: [],
    },
    observed: { kubernetes: '1.36', ...observed },
    given: { isProved: true, facts: 'any', ...given },
    defaults: { kind: 'sync', values: SYNC_DEFAULTS },
    secrets: { token: 'token', tokens: [tokenDigest('token')], salt: 'salt', senderKey: 'derived-key' },
    now: 0,
    makeRouting: archive.makeRouting,
  });
}

const objectsOf = (target) => [
  ...target.facts.objects,
  ...wantedWebhooks(target),
  ...target.nativeCopies.objects.map(marked),
];
const UNTIL_PROBE = expect.stringContaining('until a probe has passed');
const WEBHOOK = 'ValidatingWebhookConfiguration postern';

describe('render', () => {
  it.each([
    ['a plain policy', {}, { kinds: [WEBHOOK], facts: 'none', failClosed: true }],
    [
      'a native policy',
      { policies: [policy('maps', NOT_BAD, NATIVE)] },
      { kinds: [WEBHOOK, 'ValidatingAdmissionPolicy maps'], facts: 'none', failClosed: true },
    ],
    ['facts with access', { policies: [WITH_FACTS] }, { kinds: [WEBHOOK], facts: 'live', failClosed: true }],
    [
      'facts without access',
      { policies: [WITH_FACTS], given: NO_ACCESS },
      {
        kinds: ['Deployment postern/postern-facts', WEBHOOK],
        facts: 'snapshot',
        waitsFor: [expect.stringContaining('lacks facts')],
      },
    ],
    [
      'a joined cluster',
      { settings: JOINED, given: NO_ACCESS },
      {
        kinds: ['Deployment postern/postern-facts', WEBHOOK],
        facts: 'none',
        keys: ['own-key'],
        waitsFor: [UNTIL_PROBE],
      },
    ],
    [
      'a local copy',
      { settings: { ...JOINED, localCopy: true, localCertificate: 'pem' }, given: NO_ACCESS },
      {
        kinds: ['Deployment postern/postern-facts', 'Deployment postern/postern', WEBHOOK],
        facts: 'none',
        keys: ['own-key'],
        waitsFor: [UNTIL_PROBE],
      },
    ],
    [
      'a cluster that fails open',
      { settings: { failClosed: false } },
      { kinds: [WEBHOOK], facts: 'none', failClosed: false },
    ],
    [
      'failClosed before a probe',
      { settings: { failClosed: true, sender: true }, project: { image: undefined }, given: NO_ACCESS },
      { kinds: [WEBHOOK], facts: 'none', waitsFor: [UNTIL_PROBE] },
    ],
    [
      'failClosed after a probe',
      { settings: { failClosed: true }, given: { ...NO_ACCESS, isProved: true } },
      { kinds: [WEBHOOK], facts: 'none', failClosed: true },
    ],
  ])('%s', (_, input, expected) => {
    const target = rendered(input);
    const names = objectsOf(target).map(referenceOf).map(referenceText);
    expect({
      kinds: names.filter((name) => /^(Deployment|Validating(WebhookConfiguration|AdmissionPolicy)) /.test(name)),
      facts: target.facts.source,
      keys: target.document.keys,
      failClosed: target.connection.failClosed,
      waitsFor: target.waitsFor,
    }).toEqual({ waitsFor: [], ...expected });
    expect(rendered(input)).toEqual(target);
  });

  it.each([
    ['denies Pods', { resources: ['pods'] }, true],
    ['only warns of Pods', { resources: ['pods'], binding: { validationActions: ['Warn'] } }, false],
    ['denies ConfigMaps', {}, false],
  ])('whether a local copy can lock a cluster without nodes, with a policy that %s', (_, more, warns) => {
    const settings = { ...JOINED, localCopy: true, localCertificate: 'pem' };
    const { diagnostics } = rendered({ policies: [policy('p', NOT_BAD, more)], settings, given: NO_ACCESS });

    expect(diagnostics.some(({ code }) => code === 'no-node')).toBe(warns);
  });

  it.each([
    [{ observed: { kubernetes: '1.24' } }, 'upgrade the cluster first'],
    [
      { policies: [policy('maps', 'params != null', withParam({ name: 'a', namespace: 'b' }, 'Secret'))] },
      'secretParams: true',
    ],
    [{ settings: { localCopy: true } }, 'postern join prod --local-copy'],
    [
      { settings: { ...JOINED, localCopy: true, localCertificate: 'pem' }, project: { image: undefined } },
      'needs an `image`',
    ],
    [{ settings: { ...JOINED, localCopy: true, localCertificate: 'pem', service: 'a/b' } }, 'together with `service`'],
    [
      { settings: { ...JOINED, localCopy: true, localCertificate: 'pem', sourceRanges: ['10.0.0.0/8'] } },
      'together with `sourceRanges`',
    ],
    [{ project: { url: undefined } }, 'has no `url`'],
  ])('refuses %j', (input, message) => {
    expect(() => rendered(input)).toThrow(message);
  });
});

describe('diff', () => {
  const APPLY = `apply ${WEBHOOK}`;

  it.each([
    ['nothing', {}, [], []],
    ['an expression', { policies: [policy('maps', "object.metadata.name != 'worse'")] }, [APPLY], []],
    ['failClosed', { settings: { failClosed: false } }, ['fail: closed to open', APPLY], ['it still fails closed']],
    ['the timeout', { project: { timeoutSeconds: 9 } }, ['timeout: 5 s to 9 s', APPLY], ['its timeout is still 5 s']],
    [
      'the address',
      { project: { url: 'https://new.test' } },
      ['address: https://postern.test to https://new.test', APPLY],
      ['its address is still https://postern.test'],
    ],
    [
      'an excluded namespace',
      { settings: { excludedNamespaces: ['kube-system', 'kube-node-lease', 'a'] } },
      ['exclude the namespace a from all policies', APPLY],
      ['it does not exclude the namespace a yet'],
    ],
  ])('of %s', async (_, change, lines, pending) => {
    const old = rendered({});
    const objects = objectsOf(old);
    const installed = installedAmong(wantedWebhooks(old), 'prod');
    const present = {
      document: old.document,
      installed,
      routing: await archive.routing(old.served.routing),
      objects: indexObjects([...namespaceObjectsFor(objects), ...objects]),
    };
    const target = rendered({ ...change, before: old.document });
    const changes = diffCluster(target, present);
    expect([changeLines(target.request, changes), changes.settings.map((one) => one.pending)]).toEqual([
      lines,
      pending,
    ]);
  });

  it('of a new cluster', () => {
    const target = rendered({});
    expect(changeLines(target.request, diffCluster(target, { objects: new Map() }))).toEqual([
      'connect, with a prefilter',
      APPLY,
    ]);
  });
});

it('gives a sender rights for reports only with `reports`, and afterwards only to remove them', () => {
  const next = (reports, last) =>
    rendered({ settings: { ...JOINED, reports }, given: NO_ACCESS, before: last?.document });
  const verbsIn = ({ facts }) =>
    facts.objects.find(({ metadata }) => metadata.name === 'postern-reports')?.rules[0].verbs;
  const on = next(true);
  const off = next(false, on);

  expect([next(false), on, off, next(false, off)].map(verbsIn)).toEqual([
    undefined,
    ['list', 'create', 'patch', 'delete'],
    ['list', 'delete'],
    ['list', 'delete'],
  ]);
});

it('remembers that a cluster has had reports also if its sender runs elsewhere, and so has no role', () => {
  const next = (reports, before) => rendered({ settings: { reports }, project: { store: 'store' }, before }).document;

  expect(next(false).connection.record.hadReports).toBeUndefined();
  expect(next(false, next(true)).connection.record.hadReports).toBe(true);
});
