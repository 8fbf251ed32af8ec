/** What a commit can change. One more value or row here is all that a new kind of edit needs. */

import { FIELDS, manifestsOfOne } from '../../fleet/operations/model-steps.ts';
import { build, exception, object } from '../../support/fixtures/manifests.ts';

/** Fields of a cluster in postern.yaml. */
const SETTINGS = {
  labels: [{ ring: '0' }, { ring: '1' }, { tier: '0' }, { ring: 'O' }],
  failClosed: [false, true],
  prefilter: [false, true],
  mutateFirst: [false, true],
  channel: ['stable', 'stable', 'slow'],
  excludedNamespaces: [['kube-system'], ['kube-system'], ['kube-system', 'b']],
};

/** Fields of a policy. The phases are judged apart, so no validation relies on a mutation. */
const { needsMutation: _, ...POLICY } = {
  ...FIELDS,
  clusters: [undefined, 'ring=0', 'tier=0', 'ring=1'],
  isNative: [false, true],
  /** The cluster with an exception for the namespace `a`. */
  exceptedIn: [undefined, 'one', 'two'],
};

const EDITS = [
  [6, (commit, { pick }) => change(pick(commit.policies), POLICY, pick)],
  [3, (commit, { pick }) => change(commit.clusters[pick(NAMES)], SETTINGS, pick)],
  [1, (commit, { pick }) => Object.assign(commit, { bundled: pick(['one', 'two']) })],
  [1, renameLabel],
  [1, swapChecks],
  [1, (commit, { pick }) => switchOrder(commit.clusters[pick(NAMES)])],
];

export const NAMES = ['one', 'two'];

/** One of the values of rows `[weight, value]`. */
export const weighted = (rows, { pick }) => pick(rows.flatMap(([weight, value]) => Array(weight).fill(value)));

/** Three validating policies and two mutating ones. */
export function firstCommit({ pick, chance }) {
  const drawn = (table, share) =>
    Object.fromEntries(
      Object.entries(table).map(([field, values]) => [field, chance(share) ? pick(values) : values[0]]),
    );
  const clusters = NAMES.map((name) => [name, { kubernetes: '1.36', ...drawn(SETTINGS, 0.6) }]);
  return built({
    number: 1,
    policies: [0, 1, 2, 3, 4].map(() => drawn(POLICY, 0.35)),
    bundled: 'two',
    clusters: Object.fromEntries(clusters),
  });
}

export function nextCommit({ number, policies, bundled, clusters }, random, raisesFormat = false) {
  const commit = structuredClone({ number: number + 1, policies, bundled, clusters, raisesFormat });
  for (let left = random.int(4); left >= 0; left--) weighted(EDITS, random)(commit, random);
  return built(commit);
}

export const paramOf = (bad) => object('ConfigMap', 'bundled', 'a', { data: { bad } });

async function built(commit) {
  const manifests = commit.policies.flatMap((one, index) => {
    const spec = { policies: [`p${index}`], clusters: [one.exceptedIn], namespaces: ['a'], expires: '2099-01-01' };
    return one.isBound
      ? [...manifestsOfOne(one, index), ...(one.exceptedIn && index < 3 ? [exception(`e${index}`, spec)] : [])]
      : [];
  });
  return { ...commit, ...(await build([...manifests, ...newerFormat(commit), paramOf(commit.bundled)])) };
}

/**
 * Three commits in eight, and those with `raisesFormat`, need store format 8, by an exception from a mutation. It covers none of the
 * requests.
 */
function newerFormat({ number, policies, raisesFormat }) {
  const index = policies.findLastIndex(({ isBound }) => isBound);
  const spec = { mutations: [`p${index}`], namespaces: ['unused'], expires: '2099-01-01' };
  return index > 2 && (raisesFormat || [3, 4, 5].includes(number % 8)) ? [exception('newer', spec)] : [];
}

function change(fields, table, pick) {
  const field = pick(Object.keys(table));
  fields[field] = pick(table[field]);
}

/** In all labels and selectors at once, so no verdict changes. */
function renameLabel(commit) {
  const text = JSON.stringify(commit).replace(/"(ring|tier)\b/g, (_, key) => (key === 'ring' ? '"tier' : '"ring'));
  Object.assign(commit, JSON.parse(text));
}

function swapChecks({ policies: [first, second] }) {
  [first.bad, second.bad] = first.bad === second.bad ? ["'one'", "'two'"] : [second.bad, first.bad];
}

function switchOrder(settings) {
  settings.mutateFirst = !settings.mutateFirst;
}
