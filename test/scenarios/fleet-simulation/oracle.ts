/** The expected results. The engine evaluates each policy alone; groups, exceptions and their sum are computed here. */
import { factSourceOf } from '#authoring/files';
import { decide, loadEngine } from '#runtime/admission';
import { manifestsOfOne, REQUESTS, STORED } from '../../fleet/operations/model-steps.ts';
import { compile, requestOf } from '../../support/fixtures/manifests.ts';
import { paramOf } from './commits.ts';

export const PHASES = ['mutating', 'validating'];
const source = factSourceOf({ facts: 1, namespaces: STORED.slice(0, 2), params: { 'v1/ConfigMap': STORED.slice(2) } });
const SUSPENDED = '(suspended until';
const known = new Map();

export function resultOf({ allowed, object, warnings, message = '' }) {
  if (!allowed) return message.startsWith('failed calling') ? message : 'denied';
  const marks = Object.entries(object.metadata.annotations ?? {}).sort();
  const policyOf = (text) => /^Validation failed.*?'(p\d)'/.exec(text)?.[1] ?? text;
  const usual = warnings.filter((text) => !text.includes(SUSPENDED)).map(policyOf);
  const suspended = new Set(warnings.filter((text) => text.includes(SUSPENDED)).map(policyOf));
  return `admitted ${marks} ${usual.sort()} suspended: ${[...suspended].sort()}`;
}

/** The result of each request, for a cluster that sees the policies of a commit by some labels. */
export async function expected(name, { commit, labels, suspended = [] }, phase, only = (_policy) => true) {
  const results = REQUESTS.map(() => ({ allowed: true, warnings: [], object: { metadata: { annotations: {} } } }));
  for (const [index, one] of commit.policies.entries()) {
    if (!applies(one, labels) || index > 2 !== (phase === 'mutating') || !only(one)) continue;
    const alone = (changes) =>
      outcomesOf(
        [...manifestsOfOne({ ...one, clusters: undefined, ...changes }, index), paramOf(commit.bundled)],
        phase,
      );
    const [plain, excepted] = [await alone({}), await alone(one.exceptedIn === name && { action: 'Warn' })];
    for (const [at, result] of results.entries()) {
      const { verdict, object } = (REQUESTS[at].metadata.namespace === 'a' ? excepted : plain)[at];
      if (suspended.includes(`p${index}`)) {
        const warns = phase === 'validating' && (!verdict.allowed || verdict.warnings.length > 0);
        if (warns) result.warnings.push(`Validation failed for 'p${index}': ${SUSPENDED}`);
        continue;
      }
      result.allowed &&= verdict.allowed;
      result.warnings.push(...verdict.warnings);
      Object.assign(result.object.metadata.annotations, object?.metadata.annotations);
    }
  }
  return results.map(resultOf);
}

export function applies({ isBound, clusters }, labels) {
  return isBound && (!clusters || Object.entries(labels).some((label) => label.join('=') === clusters));
}

/** For each request, whether the policies in the API server deny it. */
export async function nativeDenials({ objects }) {
  const manifests = [...objects.values()].filter(
    ({ kind, metadata }) => kind.startsWith('ValidatingAdmissionPolicy') && /^p\d/.test(metadata.name),
  );
  if (!manifests.some(({ kind }) => kind.endsWith('Binding'))) return REQUESTS.map(() => false);
  const outcomes = await outcomesOf(
    manifests.map((one) => ({ ...one, metadata: { name: one.metadata.name } })),
    'validating',
  );
  return outcomes.map(({ verdict }) => !verdict.allowed);
}

function outcomesOf(manifests, phase) {
  const key = JSON.stringify(manifests);
  if (!known.has(key)) {
    const question = { engine: loadEngine(compile(manifests)), phase: phase.replace('ing', 'e'), source };
    known.set(
      key,
      Promise.all(REQUESTS.map(async (sent) => (await decide({ ...question, request: requestOf(sent) })).outcome)),
    );
  }
  return known.get(key);
}
