/**
 * Random policies, exceptions and requests against the table of docs/guides/fail-modes.md, in both directions: the function is called
 * whenever some revision does anything, the webhook that fails closed gets the violators and nothing else, and no condition fails.
 */
import { NO_FACTS } from '#engine/policy';
import { parseJson, stringifyJson } from '#engine/values';
import { API_SERVER } from '#engine/webhook';
import { askOracle } from '../cluster/oracle/oracle.ts';
import { asPolicies, callsIn, compile, hasEffect, judgeOf, policy, rule } from '../compiler/prefilter/judge.ts';
import { exception } from '../support/fixtures/manifests.ts';
import { random } from '../support/random.ts';
import { randomExpression } from './prefilter-expressions.ts';
import { randomTarget, requestFor } from './prefilter-requests.ts';

const REQUESTS = 100;
/** The pairs for one run of the oracle. The input for 100,000 would be longer than a string can be. */
const ORACLE_BATCH = 2_000;
export const PARAM = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'p', namespace: 'default' },
  data: { a: 'web,app', max: '3', many: [...Array.from({ length: 200 }, (_, at) => `reg-${at}.io/`), 'app'].join() },
};
const NAMESPACE = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: 'default', labels: { 'kubernetes.io/metadata.name': 'default' } },
};
const FACTS = { ...NO_FACTS, namespaces: new Map([['default', { kind: 'found', value: NAMESPACE }]]) };

function randomPolicy(source, name, targets) {
  const { pick, chance, int } = source;
  const hasParams = chance(0.2);
  const sample = pick(targets[0].objects);
  const names = [
    [
      'request',
      {
        name: '',
        namespace: '',
        operation: '',
        subResource: '',
        resource: { version: '' },
        userInfo: { username: '', groups: [''] },
      },
    ],
    ...(hasParams ? [['params', PARAM]] : []),
    ...(hasParams && chance(0.5) ? [["params.data.many.split(',')", ['app']]] : []),
    ...(chance(0.05) ? [['namespaceObject', { metadata: { name: '' } }]] : []),
    ...(chance(0.3) ? [['oldObject', sample]] : []),
    ['object', sample],
  ];
  const condition = () => `true && ${randomExpression(source, 'B', 1 + int(4), names)[0]}`;
  const matchConditions = Array.from({ length: pick([0, 0, 0, 1, 2]) }, (_, index) => ({
    name: `m${index}`,
    expression: condition(),
  }));
  const variables = Array.from({ length: pick([0, 0, 1, 2]) }, (_, index) => {
    const [expression, value] = randomExpression(source, pick([...'LLSBA']), 3, names);
    names.push([`variables.v${index}`, value]);
    return { name: `v${index}`, expression };
  });
  const wide = (value) => (chance(0.08) ? '*' : value);
  const resourceRules = targets.map(({ resource: { group, version, resource }, subResource, operations }) =>
    rule(
      [wide(resource), subResource].filter(Boolean).join('/'),
      [wide(group)],
      [chance(0.2) ? pick(operations) : '*'],
      [wide(chance(0.03) ? 'v1beta1' : version)],
    ),
  );
  const spec = {
    ...{ matchConditions, variables, failurePolicy: pick(['Fail', 'Fail', 'Fail', 'Ignore']) },
    matchConstraints: {
      resourceRules,
      ...(chance(0.1) && { excludeResourceRules: [{ ...resourceRules[0], resourceNames: ['app'] }] }),
    },
    ...(hasParams && { paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } }),
    ...(chance(0.05) && { auditAnnotations: [{ key: 'a', valueExpression: `${condition()} ? 'seen' : ''` }] }),
  };
  const checks = ['one', 'two'].slice(0, pick([1, 1, 2])).map((check) => `${condition()} // check: ${check}`);
  const made = policy(name, checks, spec, {
    validationActions: [pick(['Deny', 'Deny', 'Warn', 'Audit'])],
    ...(hasParams && { paramRef: { name: 'p', namespace: 'default', parameterNotFoundAction: 'Deny' } }),
    ...(chance(0.1) && { matchResources: { objectSelector: { matchLabels: { app: 'web' } } } }),
  });
  return compile([...made, PARAM]) ? made : randomPolicy(source, name, targets);
}

/** Policies with their bindings, the resources that they are for, and the random source that goes on to make requests. */
export function randomRound(round) {
  const source = random(Math.imul(round + 1, 2654435761));
  const targets = Array.from({ length: source.pick([1, 1, 2]) }, () => randomTarget(source));
  const objects = ['a', 'b'].slice(0, source.pick([1, 1, 1, 2])).flatMap((name) => randomPolicy(source, name, targets));
  return { source, targets, objects };
}

/** For the requests of prefilter-requests.ts: by name, by owner, by pattern, by check, or for the whole namespace. */
function randomExceptions({ pick, chance }, targets, objects) {
  const policies = objects.filter(({ kind }) => !kind.endsWith('Binding')).map(({ metadata }) => metadata.name);
  return Array.from({ length: pick([0, 0, 1, 3]) }, (_, index) => {
    const object = {
      kind: pick([pick(targets).kind.kind, 'Deployment', 'Widget']),
      name: pick(['web', 'app', 'w*', 'db']),
    };
    const hasObjects = chance(0.85);
    return exception(`e${index}`, {
      expires: '2099-01-01',
      policies: [pick(policies)],
      ...((!hasObjects || chance(0.8)) && { namespaces: [pick(['default', 'default', 'def*', 'shop'])] }),
      ...(hasObjects && { objects: [object] }),
      ...(chance(0.3) && { checks: ['one'] }),
    });
  });
}

/** Some are the API server's own, and some belong to a workload. */
function inContext({ pick, chance }, request) {
  const owner = pick([
    { kind: 'ReplicaSet', name: 'web-5d4f8' },
    { kind: 'Widget', name: 'app' },
  ]);
  const metadata = {
    ...request.object?.metadata,
    labels: { ...request.object?.metadata?.labels, 'pod-template-hash': '5d4f8' },
    ownerReferences: [{ apiVersion: 'v1', uid: '1', controller: true, ...owner }],
  };
  return {
    ...request,
    ...(chance(0.03) && { userInfo: { username: API_SERVER } }),
    ...(request.object?.metadata && chance(0.2) && { object: { ...request.object, metadata } }),
  };
}

/** For `npm run fuzz -- admission --prefilter`. */
export async function prefilterFindings(seed, count, oracle, kubernetes, progress) {
  const options = { oracle, kubernetes: oracle ? (kubernetes ?? '1.36') : kubernetes, progress };
  const { findings, pairs, skipped, compliant, needless } = await fuzzPrefilter(seed, count, options);
  console.log(`${pairs} pairs, ${skipped} without a call; calls for ${needless} of ${compliant} compliant requests`);
  return findings.map((one) => ({ id: `seed ${one.seed}`, what: one.what, text: stringifyJson(one) }));
}

/** With `oracle`, the API server's own code evaluates the policies and the filters, as version `kubernetes`. */
export async function fuzzPrefilter(seed, pairs, { oracle, kubernetes, progress = () => {} } = {}) {
  const result = { pairs: 0, skipped: 0, refused: 0, excepted: 0, compliant: 0, needless: 0, findings: [] };
  const asked = [];
  for (let round = seed; result.pairs < pairs; round++) {
    const { source, targets, objects } = randomRound(round);
    // The API server's own code knows no exceptions, and its answer names no binding.
    const exceptions = oracle ? [] : randomExceptions(source, targets, objects);
    // The previous revision, a shadow, or a canary of other clusters.
    const otherObjects = source.chance(0.3) ? randomPolicy(source, 'a', targets) : [];
    const other = otherObjects.length > 0 ? compile([...otherObjects, PARAM]) : undefined;
    const judge = judgeOf(compile([...objects, PARAM, ...exceptions]), {
      kubernetes: kubernetes ?? source.pick(['1.30', '1.33', '1.36', '1.36', '1.37', '1.38']),
      failClosed: source.chance(0.2),
      others: other ? [other] : [],
    });
    const check = (request, decided, { calls, errors }) => {
      const [what] = [...errors, ...faultsOf(judge, objects, request, decided, calls)];
      if (what && result.findings.at(-1)?.seed !== round)
        result.findings.push({ seed: round, what, objects, exceptions, request, webhooks: judge.webhooks.validate });
    };
    for (let index = 0; index < (oracle ? 10 : REQUESTS); index++) {
      const request = inContext(source, requestFor(source, source.pick(targets)));
      const [own, sent] = [judge.decided(request, 'validate', FACTS), judge.sent(request, 'validate', FACTS)];
      if (!own || !sent || isSpared(request, [...objects, ...otherObjects])) continue;
      const isNeeded =
        own.isNeeded || (other !== undefined && judge.decided(request, 'validate', FACTS, other)?.isNeeded);
      const decided = { ...own, isNeeded };
      check(request, decided, sent);
      if (oracle)
        asked.push({
          request,
          check,
          deniedBy: own.deniedBy,
          lines: [objects, asPolicies(judge.webhooks.validate)].map((all) => caseText(all, request)),
        });
      result.pairs++;
      result.skipped += Number(sent.calls.length === 0);
      result.refused += Number(sent.calls.includes('fail'));
      result.excepted += Number(
        exceptions.length > 0 && own.isNeeded && !own.isDenied && sent.calls.includes('ignore'),
      );
      if (isNeeded || judge.obstacles.length > 0 || exceptions.length > 0) continue;
      result.compliant++;
      result.needless += Number(sent.calls.length > 0);
    }
    if (asked.length >= ORACLE_BATCH) result.pairs -= await checkByOracle(oracle, asked.splice(0));
    progress(result.pairs);
  }
  if (asked.length > 0) result.pairs -= await checkByOracle(oracle, asked);
  return result;
}

/** Runs the check of each pair with the oracle's answers. Resolves to the number of pairs for which it has none. */
async function checkByOracle(oracle, asked) {
  const lines = asked.flatMap((pair) => pair.lines);
  const answers = (await askOracle(oracle, ['admit'], lines)).map((line) => parseJson(line).validate);

  let unanswered = 0;
  for (const [index, { request, check, deniedBy }] of asked.entries()) {
    const [native, filter] = answers.slice(2 * index, 2 * index + 2);
    if (native && filter)
      check(
        request,
        { isNeeded: hasEffect(native), isDenied: !native.allowed, deniedBy: native.allowed ? [] : deniedBy },
        callsIn(filter.rawWarnings ?? filter.warnings),
      );
    else unanswered++;
  }
  return unanswered;
}

/** What `outage` says of the bindings is what `status` prints, so that is under test too. */
function faultsOf({ outage }, objects, request, { isNeeded, isDenied, deniedBy }, calls) {
  if (!isValid(request)) return [];
  const isRefused = calls.includes('fail');
  const isOwnWrite = request.userInfo.username === API_SERVER;
  const closing = [...outage.refusesViolators, ...(outage.refusesUnpatched ?? []), ...outage.refusesAll];
  // An audit annotation that fails denies whatever the actions are, and under `failClosed` also where it is not filtered.
  const mayRefuse = outage.refusesAll.length > 0 || objects.some(({ spec }) => spec.auditAnnotations);
  return [
    ...(isNeeded && calls.length === 0 ? ['a missed call'] : []),
    ...(!isRefused && !isOwnWrite && deniedBy.some((name) => closing.includes(name))
      ? ['an outage admits a violator']
      : []),
    ...(isRefused && isOwnWrite ? ["an outage refuses the API server's own write"] : []),
    ...(isRefused && !isDenied && !mayRefuse ? ['an outage refuses what the function admits'] : []),
  ];
}

/** A workload without containers is refused before any validating webhook is called. */
function isValid({ kind, object, oldObject }) {
  const lacksContainers = (one) => one && !stringifyJson(one).includes('"containers":[');
  const isWorkload = /^(Pod|PodTemplate|Job|CronJob|Deployment|\w+Set|ReplicationController)$/.test(kind.kind);
  return !isWorkload || ![object, oldObject].some(lacksContainers);
}

/** Webhooks leave this system traffic out of wildcards, also without a prefilter. */
export function isSpared({ resource }, objects) {
  const rules = objects.flatMap(({ spec }) => spec.matchConstraints?.resourceRules ?? []);
  const hasWildcard = rules.some(({ apiGroups, resources }) => String([apiGroups, resources]).includes('*'));
  return hasWildcard && ['leases', 'events', 'nodes', 'certificatesigningrequests'].includes(resource.resource);
}

function caseText(objects, request) {
  const [bindings, policies] = [true, false].map((wanted) =>
    objects.filter(({ kind }) => kind.endsWith('Binding') === wanted),
  );
  return stringifyJson({ id: 'a', policies, bindings, params: [PARAM], namespaces: [NAMESPACE], request });
}
