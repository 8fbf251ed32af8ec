/** The call that a guard follows applies all patches that it can, and denies if it would miss that of a `Fail` mutation. */
import { describe, expect, it } from 'vitest';
import { encodeBundle, FOLDERS, gunzipText, publish } from '#runtime/bundle';
import { createDecider, liveSources } from '#runtime/serve';
import { withoutTexts } from '#runtime/serve/steps/outdated-url.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import {
  compile,
  exception,
  mutation,
  namespace,
  object,
  requestOf,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { MUTATE, putCluster, putFacts, review, TOKEN, testApp } from '../../../support/fixtures/served.ts';

const NOW = '2026-01-01T00:00:00Z';
const OLD = '2025-12-31T00:00:00Z';
const ROUTING = 'a'.repeat(24);
const GUARDED = `routing-${ROUTING}.open.guarded`;
const GUARD = `routing-${ROUTING}.guard.fail`;

const SCOPE = { namespaces: true, access: false, params: [] };

const OF_NAMESPACE = 'namespaceObject.metadata.labels.team';
const lacks = (name) => `!object.metadata.?annotations.${name}.hasValue()`;
const when = (expression) => ({ matchConditions: [{ name: 'needed', expression }] });

/** Sets the annotation `name`. */
const marking = (name, failurePolicy, value = "'x'", { spec, ...more } = {}) =>
  mutation(name, value, { ...more, spec: { failurePolicy, reinvocationPolicy: 'IfNeeded', ...spec } });
const around = (...middle) => [marking('a', 'Ignore'), ...middle, marking('c', 'Fail'), marking('d', 'Ignore')];
const strict = (spec, more) => marking('b', 'Fail', OF_NAMESPACE, { spec, ...more });

/** Sends a ConfigMap. `factsTime` is the date of the snapshot, and without it there is none. */
async function answerOf(
  manifests,
  {
    factsTime,
    caller = GUARDED,
    name = 'web',
    place = 'shop',
    namespaces = [place],
    snapshot = {},
    body,
    store = memoryStore(),
  },
) {
  const bundle = await encodeBundle({ compiled: compile(manifests) });
  await publish(store, 'stable', bundle, NOW);
  const routings = [{ routing: ROUTING, revision: 1, digest: bundle.digest, facts: SCOPE }];
  await putCluster(store, 'prod', [TOKEN], { routings, facts: { source: 'snapshot', maxAgeSeconds: 60 } });
  if (factsTime)
    await putFacts(store, 'prod', {
      ...snapshot,
      time: factsTime,
      namespaces: namespaces.map((one) => namespace(one, { team: 'red' })),
    });

  const decider = createDecider({ now: () => Date.parse(NOW) });
  const { post } = await testApp({ store, decider, keepsViolations: true, runsAfter: false });
  const reply = await post(`${MUTATE}/${caller}`, body ?? reviewOf(name, place));
  if (!reply.ok) return { refusal: await reply.text() };

  const { response } = await reply.json();
  return { ...response, patched: patchedIn(response) };
}

function reviewOf(name, place) {
  const { kind, resource, ...request } = requestOf(object('ConfigMap', name, place));
  return review({ ...request, kind, resource, requestKind: kind, requestResource: resource });
}

/** The names of the annotations that a response sets. */
function patchedIn({ patch = btoa('[]') }) {
  const [operation] = JSON.parse(atob(patch));
  return Object.keys(operation?.value ?? {})
    .sort()
    .join('');
}

const EXCEPTED = exception('web', {
  mutations: ['b'],
  namespaces: ['shop'],
  objects: [{ kind: 'ConfigMap', name: 'web' }],
  expires: '2099-01-01',
});
const needsPatch = (expression) => ({ variables: [{ name: 'posternNeedsPatch', expression }] });
const { spec: PARAM, binding } = withParam({ name: 'settings', namespace: 'shop' });
const withClusterParam = (expression) =>
  marking('b', 'Fail', "'x'", { spec: { ...PARAM, ...when(expression) }, binding });

describe.each([
  ['no facts', undefined],
  ['stale facts', OLD],
])('with %s', (_, factsTime) => {
  it.each([
    ['has no condition', [strict()]],
    ['is needed', [strict(when(lacks('b')))]],
    ['is needed through an earlier patch', [strict(when(`!(${lacks('a')})`))]],
    ['is needed until a later patch', [strict(when(lacks('d')))]],
    ['is needed by its variable', [strict(needsPatch(lacks('d')))]],
    ['has a variable that needs the fact', [strict(needsPatch('namespaceObject != null'))]],
    ['has a condition about a param of the cluster', [withClusterParam('params != null')]],
  ])('a `Fail` mutation that %s denies', async (_, middle) => {
    const denial = { allowed: false, status: { code: 500, message: expect.stringMatching(/'b'.* was not decided/) } };
    expect(await answerOf(around(...middle), { factsTime })).toMatchObject(denial);
  });

  it.each([
    ['comes last', [marking('a', 'Ignore'), strict()]],
    ['is the only one', [strict()]],
  ])('so does one that %s', async (_, manifests) => {
    expect(await answerOf(manifests, { factsTime })).toMatchObject({ allowed: false });
  });

  it.each([
    ['is not needed', [strict(when("object.metadata.name == 'other'"))], 'acd'],
    ['is not needed after an earlier patch', [strict(when(lacks('a')))], 'acd'],
    ['is not needed by its variable', [strict(needsPatch("object.metadata.name == 'other'"))], 'acd'],
    [
      'is not needed, whatever its param is',
      [withClusterParam("params != null && object.metadata.name == 'other'")],
      'acd',
    ],
    ['has an exception', [strict(), EXCEPTED], 'acd'],
  ])('a `Fail` mutation that %s', async (_, middle, patched) => {
    expect(await answerOf(around(...middle), { factsTime })).toMatchObject({ allowed: true, patched });
  });
});

it.each([
  ['current facts decide all', around(strict()), { factsTime: NOW }, 'abcd'],
  ['an undecided `Ignore` mutation costs no other patch', around(marking('b', 'Ignore', OF_NAMESPACE)), {}, 'acd'],
  [
    'an `Ignore` mutation gets the last state',
    around(marking('b', 'Ignore', OF_NAMESPACE)),
    { factsTime: OLD },
    'abcd',
  ],
  [
    'it does so beside a `Fail` one that must not',
    [marking('a', 'Fail', OF_NAMESPACE, { spec: when('false') }), marking('b', 'Ignore', OF_NAMESPACE)],
    { factsTime: OLD },
    'b',
  ],
  ["no guard follows in postern's namespace", around(strict()), { factsTime: OLD, place: 'postern' }, 'abcd'],
  ['nor a call without the word', around(strict()), { caller: `routing-${ROUTING}.open` }, 'acd'],
  [
    'the guard runs all policies if one with `Fail` patches',
    around(strict()),
    { factsTime: NOW, caller: GUARD },
    'abcd',
  ],
  [
    'it runs no other if none does',
    [marking('a', 'Ignore'), strict(when('false'))],
    { factsTime: NOW, caller: GUARD },
    '',
  ],
  [
    'it gives an `Ignore` mutation the last state, as the call before it has',
    around(marking('b', 'Ignore', OF_NAMESPACE)),
    { factsTime: OLD, caller: GUARD },
    'abcd',
  ],
  ['it skips an undecided `Ignore` mutation', around(marking('b', 'Ignore', OF_NAMESPACE)), { caller: GUARD }, 'acd'],
])('%s', async (_, manifests, given, patched) => {
  expect(await answerOf(manifests, given)).toMatchObject({ allowed: true, patched });
});

it('the guard does not undo what a later `Ignore` mutation has written over a `Fail` one', async () => {
  const overwriting = marking('b', 'Ignore', "'x'", {
    spec: { mutations: marking('a', '', "'late'")[0].spec.mutations },
  });
  const { patch } = await answerOf([marking('a', 'Fail', "'early'"), overwriting], { caller: GUARD });

  expect(JSON.parse(atob(patch))).toMatchObject([{ value: { a: 'late' } }]);
});

it('the guard gives no `Fail` mutation the last state', async () => {
  const { refusal } = await answerOf(around(strict()), { factsTime: OLD, caller: GUARD });
  expect(refusal).toMatch(/policy 'b'.* was not decided/);
});

/** Answers with live facts that take so long. `overrunMs` pass besides, once the function has stopped waiting. */
async function answerWithLiveFacts(delayMs, overrunMs = 1) {
  let time = 0;
  const connectApi = () => async (call) => {
    if (delayMs <= call.timeoutMs) return { status: 200, text: JSON.stringify(namespace('shop', { team: 'red' })) };

    time += call.timeoutMs + overrunMs;
    throw new Error('timed out');
  };
  // The engine reads the clock only after many steps.
  const list = `[${[...Array(50).keys()]}]`;
  const slowly = `${list}.all(x, ${list}.all(y, ${list}.all(z, z >= 0))) ? 'x' : 'y'`;
  const manifests = [marking('a', 'Ignore', OF_NAMESPACE), marking('b', 'Fail', slowly), marking('c', 'Ignore')];

  const decider = createDecider({ now: () => time, live: liveSources(connectApi, () => time) });
  const { digest, bytes } = await encodeBundle({ compiled: compile(manifests) });
  await decider.loadBundle(digest, bytes);

  const call = { cluster: 'prod', phase: 'mutate', failsOpen: true, isGuarded: true, budgetMs: 4_500 };
  return decider.decide({ ...call, digest, facts: { live: {} }, text: reviewOf('web', 'shop') });
}

it.each([
  ['takes almost all the time', 4_450, 'abc'],
  ['hangs', 60_000, 'bc'],
])('an API that %s costs no patch that can be made', async (_, delayMs, patched) => {
  const { body } = await answerWithLiveFacts(delayMs);
  expect(patchedIn(JSON.parse(body).response)).toBe(patched);
});

it('a call that runs out of time fails, and leaves the request to the guard', async () => {
  const { kind, deniesWith } = await answerWithLiveFacts(60_000, 300);
  expect([kind, deniesWith]).toEqual(['undecided', undefined]);
});

it.each([
  ['needs', strict(), { allowed: false, status: { code: 403, message: expect.stringContaining('try again') } }],
  ['does not need', strict(when('false')), { allowed: true, patched: 'acd' }],
])('in a namespace that the facts lack, a request that %s a `Fail` mutation', async (_, middle, expected) => {
  const caller = `${GUARDED}?timeout=1s`;
  const snapshot = { facts: 2, scope: SCOPE, created: {} };

  expect(await answerOf(around(middle), { factsTime: NOW, namespaces: [], snapshot, caller })).toMatchObject(expected);
});

it('a URL whose suffix has ended hides the reason, and still denies', async () => {
  const denied = { kind: 'undecided', rejection: { code: 500, message: 'secret' }, deniesWith: { uid: 'u' } };
  const hidden = withoutTexts(denied);

  expect(hidden.deniesWith).toEqual({ uid: 'u' });
  expect(hidden.rejection.message).not.toContain('secret');
});

describe('with stale facts, and a `Fail` mutation of ClusterRoles that reads them', () => {
  const group = 'rbac.authorization.k8s.io';
  const resourceRules = [
    { apiGroups: [group], apiVersions: ['v1'], operations: ['CREATE'], resources: ['clusterroles'] },
  ];
  const forRoles = marking('b', 'Fail', 'params.data.team', {
    spec: { ...PARAM, matchConstraints: { resourceRules } },
    binding,
  });
  const watching = (resource) => ({ apiGroups: [''], resources: [resource], verbs: ['list', 'watch'] });

  function answerFor(rules, more) {
    const kind = { group, version: 'v1', kind: 'ClusterRole' };
    const resource = { group, version: 'v1', resource: 'clusterroles' };
    const role = { apiVersion: `${group}/v1`, kind: 'ClusterRole', metadata: { name: 'postern-facts' }, rules };
    const request = { name: 'postern-facts', namespace: undefined, object: role };
    const body = review({ ...request, kind, resource, requestKind: kind, requestResource: resource });
    return answerOf([forRoles], { factsTime: OLD, body, ...more });
  }

  it('the role that gives the sender its permissions back passes, and one with a further rule does not', async () => {
    expect(await answerFor([watching('namespaces')])).toMatchObject({ allowed: true });
    expect(await answerFor([watching('namespaces'), watching('secrets')])).toMatchObject({ allowed: false });
  });

  it('the record of such a denial says that the request was refused', async () => {
    const store = memoryStore();
    await answerFor([watching('secrets')], { store });

    const [key] = await store.list(FOLDERS.violations);
    expect(await gunzipText((await store.get(key)).bytes, 1e6)).toContain('"deniedByError":true');
  });
});

describe('in a trial, for a namespace that is in no file', () => {
  const TRIAL = { caller: 'postern-dev', factsTime: NOW, namespaces: [] };
  const FIX = 'save the output of `kubectl get namespace shop -o yaml` as a file';

  it('an `Ignore` mutation costs no other patch, and the warning names the file', async () => {
    const answer = await answerOf(around(marking('b', 'Ignore', OF_NAMESPACE)), TRIAL);
    expect(answer).toMatchObject({ allowed: true, patched: 'acd', warnings: [expect.stringContaining(FIX)] });
  });

  it('a `Fail` mutation denies', async () => {
    const answer = await answerOf(around(strict()), TRIAL);
    expect(answer).toMatchObject({ allowed: false, status: { message: expect.stringContaining(FIX) } });
  });
});
