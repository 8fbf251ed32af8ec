/**
 * Grows the lists, maps and strings of a request up to the API server's size limit, and evaluates each match condition of a prefilter
 * with the engine's exact cost. No condition may fail, as it does beyond the cost limit: its size test must be true first.
 */
import { compileIn, environment } from '#compiler/compile/expressions/compile-expression.ts';
import { CelError, planProgram } from '#engine/cel/runtime.ts';
import { knownVersion, versionRulesOf } from '#engine/kubernetes';
import { languageOf, PER_CALL_LIMIT } from '#engine/policy';
import { memo, memoFor, unbounded } from '#engine/values';
import { compile, judgeOf, policy, rule } from '../compiler/prefilter/judge.ts';
import { random } from '../support/random.ts';
import { randomExpression } from './prefilter-expressions.ts';
import { randomTarget, requestFor } from './prefilter-requests.ts';

/** k8s: the most bytes of a request's body. */
const MOST_BYTES = 3 * 2 ** 20;
const SLOTS = ['object', 'oldObject', 'request'];

/**
 * For each webhook of a judge, a function from a request to `{ isSent, cost, error }`. The cost is that of its most expensive condition.
 * `failurePolicy` chooses some of the webhooks.
 */
export function metersOf(judge, kubernetes = '1.36', failurePolicy = undefined) {
  const { typedData: _, ...language } = languageOf(versionRulesOf({ kubernetes: knownVersion(kubernetes) }));
  const env = environment('matchCondition', { params: false, variables: [] });
  const programs = memo(64);
  const programOf = (text) =>
    programs(text, () => planProgram(compileIn(env, text, [], SLOTS).code, { ...language, slots: SLOTS }));
  const webhooks = Object.values(judge.webhooks).flat();
  return webhooks
    .filter((webhook) => (failurePolicy ?? webhook.failurePolicy) === webhook.failurePolicy)
    .map(({ matchConditions = [] }) => ({ object, oldObject, ...request }) => {
      const values = [object ?? null, oldObject ?? null, { dryRun: false, options: null, userInfo: {}, ...request }];
      const results = matchConditions.map(({ expression }) =>
        programOf(expression).evaluate(values, PER_CALL_LIMIT, unbounded()),
      );
      return {
        isSent: results.every(({ value }) => value !== false),
        cost: Math.max(0, ...results.map(({ cost }) => cost)),
        error: results.find(({ value }) => value instanceof CelError)?.value.message,
      };
    });
}

/**
 * The largest size up to `most` at which a webhook does not get `requestOf(size)`, and the cost there: `{ size, cost, error }`. A cost is
 * highest just before a size test becomes true, so this bisects. `error` is the first one at any size that was tried.
 */
export function boundaryOf(meter, requestOf, most) {
  let error = meter(requestOf(most)).error;
  let [low, high, cost] = [0, most + 1, 0];
  while (high - low > 1 + low / 50) {
    const size = Math.min(Math.max(4 * low, 1), (low + high) >> 1);
    const result = meter(requestOf(size));
    error ??= result.error;
    if (result.isSent) high = size;
    else [low, cost] = [size, result.cost];
  }
  return { size: low, cost, error };
}

const isMap = (value) => value?.constructor === Object || (value && Object.getPrototypeOf(value) === null);
/** The API server's Go types give these strings and maps a fixed form. */
const IS_FIXED = /^(apiVersion|kind)$|\/(requests|limits)\//;
const IS_OPEN_MAP = /(^|\/)(labels|annotations|data|nodeSelector|env)$/;

/** The paths of what can grow in an object, such as `spec/containers/#/image`. */
function growingPaths(value, path = '') {
  const inner = (key, part) => growingPaths(part, path ? `${path}/${key}` : key);
  if (typeof value === 'string') return IS_FIXED.test(path) ? [] : [path];
  if (Array.isArray(value))
    return value.length === 0 ? [] : [path, ...new Set(value.flatMap((one) => inner('#', one)))];
  if (!isMap(value)) return [];
  const fields = Object.entries(value).flatMap(([key, part]) => inner(encodeURIComponent(key), part));
  return IS_OPEN_MAP.test(path) && fields.length > 0 ? [path, ...fields] : fields;
}

/** The value with `count` more items or characters at a path. Copies are shared, so a large object takes little memory. */
function grown(value, [step, ...rest], count) {
  if (step === '#') return Array.isArray(value) ? value.map((one) => grown(one, rest, count)) : value;
  if (step !== undefined) {
    const key = decodeURIComponent(step);
    return isMap(value) && key in value ? { ...value, [key]: grown(value[key], rest, count) } : value;
  }
  // In the middle, so that a string keeps its prefix and its suffix.
  if (typeof value === 'string')
    return value.slice(0, value.length >> 1) + 'a'.repeat(count) + value.slice(value.length >> 1);
  if (Array.isArray(value)) return value.length === 0 ? value : grownList(value, count);
  return isMap(value) ? grownMaps(value, String(count), () => grownMap(value, count)) : value;
}

function grownList(value, count) {
  const list = Array(count).fill(value[0]).concat(value);
  weights.set(list, bytesOf(value) + count * bytesOf(value[0]));
  return list;
}

/** A map with 100,000 keys is slow to make and to weigh, and most growths go through the same sizes. */
const grownMaps = memoFor(48);

function grownMap(value, count) {
  const [first = ''] = Object.values(value);
  const map = {};
  let bytes = bytesOf(value) + count * bytesOf(first);
  for (let index = 0; index < count; index++) {
    const key = `k${index}`;
    map[key] = first;
    bytes += key.length + 3;
  }

  weights.set(map, bytes);
  return Object.assign(map, value);
}

const weights = new WeakMap();

/** About the length of the JSON. */
function bytesOf(value) {
  if (typeof value !== 'object' || value === null) return String(value).length + 3;
  if (!weights.has(value)) {
    const keys = Array.isArray(value) ? 0 : Object.keys(value).reduce((sum, key) => sum + key.length + 3, 0);
    weights.set(
      value,
      Object.values(value).reduce((sum, one) => sum + bytesOf(one), keys + 2),
    );
  }
  return weights.get(value);
}

/** The request with some paths of both objects grown together, each at its own rate. */
function grownRequest(request, rates, size) {
  const deepestFirst = Object.entries(rates).sort(([a], [b]) => b.length - a.length);
  const grow = (object) =>
    deepestFirst.reduce((result, [path, rate]) => grown(result, path.split('/'), Math.ceil(size * rate)), object);
  return { ...request, object: grow(request.object), oldObject: grow(request.oldObject) };
}

/** Grows a request until a webhook gets it, or up to the size limit. */
function growthOf(meter, request, rates) {
  const requests = memo(32);
  const requestOf = (size) => requests(String(size), () => grownRequest(request, rates, size));
  const bytesAt = (size) => Math.max(bytesOf(requestOf(size).object), bytesOf(requestOf(size).oldObject));
  let most = 1;
  while (bytesAt(most * 2) < MOST_BYTES && !(most > 2 ** 12 && meter(requestOf(most / 4)).isSent)) most *= 2;
  return boundaryOf(meter, requestOf, most);
}

/** Tries `count` ways to grow a request for each webhook that it passes, and adds what it sees to `result`: `{ growths, near, findings }`. */
export function growRandomly({ pick, int }, meters, request, count, result) {
  const all = growingPaths(request.object ?? request.oldObject);
  for (const meter of meters) {
    const { isSent, cost: usual } = meter(request);
    const paths = isSent ? [] : all.filter((path) => meter(grownRequest(request, { [path]: 1 }, 50)).cost !== usual);
    for (let index = 0; index < count && paths.length > 0; index++) {
      const others = Array.from({ length: int(3) }, () => [pick(paths), pick([1, 0.1, 0.01])]);
      const rates = Object.fromEntries([...others, [pick(paths), 1]]);
      const { size, cost, error } = growthOf(meter, request, rates);
      result.growths++;
      result.near += Number(cost > PER_CALL_LIMIT / 4);
      if (error) result.findings.push({ error, size, rates, kind: request.kind.kind, operation: request.operation });
    }
  }
}

/** A random condition, mostly for each item of one or two lists of the sample. */
function randomLoop(source, sample) {
  const { pick, int, chance } = source;
  const names = [...(chance(0.3) ? [['oldObject', sample]] : []), ['object', sample]];
  const loops = [];
  for (let depth = pick([0, 1, 1, 1, 2, 2]); depth > 0; depth--) {
    const [name, value] = pick(names.slice(-2));
    const valueAt = (steps) => steps.reduce((part, step) => part[step], value);
    const ranges = growingPaths(value)
      .filter((path) => /^[a-z/]+$/i.test(path))
      .map((path) => path.split('/'))
      .filter((steps) => typeof valueAt(steps) === 'object');
    if (ranges.length === 0) continue;
    const steps = pick(ranges);
    const range = valueAt(steps);
    const variable = `v${names.length}`;
    loops.push(`${name}.${steps.join('.')}.all(${variable}, `);
    names.push([variable, Array.isArray(range) ? range[0] : Object.keys(range)[0]]);
  }
  const [body] = randomExpression(source, 'B', 2 + int(3), names);
  return ['', '!'].map((sign) => `${loops.join('')}${sign}(true && ${body})${')'.repeat(loops.length)}`);
}

/** For so many random conditions and their negations. `near` counts the growths that got to a quarter of the cost limit. */
export function fuzzSizes(seed, rounds, onlyKubernetes) {
  const result = { growths: 0, near: 0, findings: [] };
  for (let round = seed; round < seed + rounds; round++) {
    const source = random(Math.imul(round + 1, 2654435761));
    const target = randomTarget(source);
    const request = requestFor(source, target);
    const { group, version, resource } = target.resource;
    const resourceRules = [rule([resource, target.subResource].filter(Boolean).join('/'), [group], ['*'], [version])];
    const kubernetes = onlyKubernetes ?? source.pick(['1.30', '1.33', '1.36', '1.37', '1.38']);
    const failurePolicy = source.pick(['Fail', 'Ignore']);
    for (const expression of randomLoop(source, request.object ?? request.oldObject)) {
      const compiled = compile(policy('p', expression, { matchConstraints: { resourceRules }, failurePolicy }));
      if (!compiled) break;
      const { length } = result.findings;
      growRandomly(source, metersOf(judgeOf(compiled, { kubernetes }), kubernetes), request, 2, result);
      for (const finding of result.findings.slice(length)) Object.assign(finding, { seed: round, expression });
    }
  }
  return result;
}
