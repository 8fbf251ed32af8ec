/**
 * Runs random policies on random requests. Nothing may throw; a policy that fails must deny the request unless its
 * failurePolicy is Ignore; the patch must change the request's object into that of the engine. With an oracle, every field of
 * both phases is compared with the API server's.
 */
import { isDeepStrictEqual } from 'node:util';
import fastJsonPatch from 'fast-json-patch';
import type { Value } from '#engine/cel/runtime.ts';
import type { AdmissionRequest, ExactVersion } from '#engine/kubernetes';
import type { Outcome } from '#engine/policy';
import { objectAt, parseJson, stringAt, stringifyJson } from '#engine/values';
import { askOracle } from '../cluster/oracle/oracle.ts';
import { type Case, type Difference, loadCases, runCase } from '../conformance/admission.ts';
import { random } from '../support/random.ts';
import { builtInTargets } from './built-in-kinds.ts';
import { randomComparisons } from './comparisons.ts';
import { randomDefinition } from './custom-resources.ts';
import { phasesApart } from './empty-lists.ts';
import { letters } from './finding.ts';
import { randomMutation } from './mutations.ts';
import { Policies } from './policies.ts';
import { CLUSTER, randomRequest } from './requests.ts';

export interface AdmissionFinding {
  readonly id: string;
  readonly what: string;
  readonly text: string;
  /** Cases to compare instead of this one. */
  readonly instead?: readonly string[];
}

const { applyPatch } = fastJsonPatch;

/** The cases of a batch share their policies, because the oracle compiles each policy once. */
const POLICIES = 40;
const BATCH = 2_000;
/** How often the oracle is at least asked again about a difference. */
const REPEATS = 3;
/**
 * A few differences share this many repeats. Go stops at the first undeclared field of a map, in a random order, so the
 * oracle may give postern's list of errors only one time in eight.
 */
const SHARED_REPEATS = 300;
/** The share of mutations of built-in kinds, and of random custom resources. */
const BUILT_IN = 0.3;
const CUSTOM = 0.2;
/** The share of a batch, at its end, that compares parts of built-in objects. */
const COMPARING = 0.1;
/** One in so many of those mutations matches all resources. Its bundle then has all schemas, which is slow to make. */
const WILDCARDS_EVERY = 20;

/** What the oracle says of a list or map in an IntOrString. The API server publishes another schema, and has other words. */
const ORACLE_ONLY = 'expected any scalar, got';

export async function fuzzAdmission(
  seed: number,
  count: number,
  oracle: string | undefined,
  kubernetes: ExactVersion | undefined,
  progress: (done: number) => void,
): Promise<AdmissionFinding[]> {
  const findings: AdmissionFinding[] = [];
  for (let done = 0; done < count; done += BATCH) {
    const texts = batch(seed + done, Math.min(BATCH, count - done));
    const answers = oracle ? await answersOf(oracle, texts) : undefined;

    // Both checks of a case follow each other, so that its policies are compiled once.
    const open: AdmissionFinding[] = [];
    for (const [index, text] of texts.entries()) {
      findings.push(...selfCheck(text, kubernetes));
      if (answers) open.push(...compareWith(answers[index], text, kubernetes));
    }

    if (oracle) findings.push(...(await confirmed(oracle, open, kubernetes)));
    progress(Math.min(count, done + BATCH));
  }
  return findings;
}

function batch(seed: number, count: number): string[] {
  const source = random(Math.imul(seed + 1, 2654435761));
  const { policies, bindings } = new Policies(source).pool(POLICIES);
  return Array.from({ length: count }, (_, index) => {
    const id = `${seed}-${index}`;
    if (index >= count * (1 - COMPARING)) {
      return JSON.stringify({ id, ...CLUSTER, ...randomComparisons(source, builtInTargets(source)) });
    }
    const hasWildcards = index % WILDCARDS_EVERY === 0;
    if (source.chance(BUILT_IN)) {
      return JSON.stringify({ id, ...CLUSTER, ...randomMutation(source, builtInTargets(source), hasWildcards) });
    }
    if (source.chance(CUSTOM)) {
      const { definition, targets } = randomDefinition(source);
      return JSON.stringify({ id, ...CLUSTER, crds: [definition], ...randomMutation(source, targets, hasWildcards) });
    }
    const first = source.int(POLICIES);
    const chosen = policies.slice(first, first + 1 + source.int(4));
    const names = new Set(chosen.map((policy) => (policy.metadata as { name: string }).name));
    return JSON.stringify({
      id,
      policies: chosen,
      bindings: bindings.filter((binding) => names.has((binding.spec as { policyName: string }).policyName)),
      ...CLUSTER,
      request: randomRequest(source),
    });
  });
}

function caseOf(text: string, outcome: string): Case {
  return loadCases(`${text.slice(0, -1)},"expect":${outcome}}`)[0] as Case;
}

/** The checks that need no oracle. */
function selfCheck(text: string, kubernetes: ExactVersion | undefined): AdmissionFinding[] {
  const { id } = JSON.parse(text);
  const found: AdmissionFinding[] = [];
  const nothing = '{"allowed":true,"warnings":[],"auditAnnotations":{}}';
  const one = caseOf(text, `{"mutate":${nothing},"validate":${nothing}}`);
  try {
    runCase(one, kubernetes, (phase, request, outcome) => {
      for (const what of [...brokenPatch(request, outcome), ...wrongAdmission(one, phase, outcome)]) {
        found.push({ id, what: `${phase}: ${what}`, text });
      }
    });
  } catch (error) {
    found.push({ id, what: `throws ${String(error)}`, text });
  }
  return found;
}

/** A strict implementation must get the engine's object when it applies the patch. */
function brokenPatch(request: AdmissionRequest, { object, patch }: Outcome): string[] {
  if (!object || !request.object) return patch.length > 0 ? ['a patch without an object'] : [];
  try {
    const before = JSON.parse(stringifyJson(request.object));
    const after = applyPatch(before, JSON.parse(stringifyJson(patch)), true).newDocument;
    return isDeepStrictEqual(after, JSON.parse(stringifyJson(object))) ? [] : ['the patch gives another object'];
  } catch (error) {
    return [`the patch does not apply: ${String(error)}`];
  }
}

/** An error must deny the request, unless the policy ignores it or the binding only warns or audits. */
function wrongAdmission(one: Case, phase: string, { verdict, decisions }: Outcome): string[] {
  if (!verdict.allowed) return [];
  const actionsOf = (name: string | undefined): unknown =>
    objectAt(one.bindings.find((binding) => stringAt(binding, 'metadata', 'name') === name) ?? {}, 'spec')
      ?.validationActions;
  return decisions
    .filter(({ action, ignored }) => action === 'Error' && !ignored)
    .filter(({ binding }) => {
      const actions = actionsOf(binding);
      return phase === 'mutate' || !Array.isArray(actions) || actions.includes('Deny');
    })
    .map(({ policy, message }) => `admitted though policy ${policy} failed: ${message}`);
}

/** Drops the differences that are no fault of the engine. `answer` is the oracle's outcome, as JSON. */
export function realDifferences(answer: string, differences: readonly Difference[]): readonly Difference[] {
  if (answer.includes(ORACLE_ONLY)) return differences.filter(({ field }) => field.endsWith('.allowed'));

  // Go's order of the fields of a patch is random, and so is that of its errors.
  return differences.filter(({ expected, actual }) => letters(expected) !== letters(actual));
}

async function answersOf(oracle: string, texts: readonly string[]): Promise<readonly string[]> {
  const answers = await askOracle(oracle, ['admit', '-j', '2'], texts);
  if (answers.length !== texts.length) throw new Error(`the oracle crashed after ${answers.length} cases`);
  return answers;
}

function compareWith(answer: string, text: string, kubernetes: ExactVersion | undefined): AdmissionFinding[] {
  const { id } = JSON.parse(text);
  const outcome = parseJson(answer) as { readonly [key: string]: Value };
  if (outcome.error !== undefined || outcome.unsupported !== undefined) return [];

  try {
    // The oracle returns the request as the API server would send it to a webhook.
    const sent = `${text.slice(0, -1)},"request":${stringifyJson(outcome.request ?? null)}}`;
    const differences = realDifferences(answer, runCase(caseOf(sent, answer), kubernetes));
    if (differences.length === 0) return [];
    return [{ id, what: stringifyJson(differences), text, instead: phasesApart(text, answer, differences) }];
  } catch (error) {
    return [{ id, what: `throws ${String(error)}`, text }];
  }
}

/** Keeps the findings that come back each time the oracle is asked again: some of its answers are random. */
async function confirmed(
  oracle: string,
  findings: readonly AdmissionFinding[],
  kubernetes: ExactVersion | undefined,
): Promise<readonly AdmissionFinding[]> {
  for (const { id, instead } of findings)
    if (instead) console.error(`${id}: a mutation may have written an empty list, so its phases are compared apart`);

  const repeats = Math.max(REPEATS, SHARED_REPEATS / findings.length);
  let open = findings;
  for (let repeat = 0; repeat < repeats && open.length > 0; repeat++) {
    const texts = open.flatMap(({ text, instead }) => instead ?? [text]);
    const answers = await answersOf(oracle, texts);
    open = texts.flatMap((text, index) => compareWith(answers[index], text, kubernetes));
  }
  return open;
}
