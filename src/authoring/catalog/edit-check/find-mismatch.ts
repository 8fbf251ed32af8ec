/**
 * Checks an edit of `add --workloads` on samples. Afterwards a workload must be denied exactly where its Pods are,
 * check by check, and every other request must keep its verdict.
 */

import { dependentsOf, type Submission, simulate, submit } from '#authoring/simulate';
import { readTestObjects, SAMPLE_NAMESPACE, type TestObject, wrapTemplate } from '#authoring/simulate/samples';
import type { Manifest } from '#compiler/manifest';
import { type AdmissionRequest, findTemplateKind, NAMESPACE_NAME, WORKLOAD_KINDS } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { editAt, goJson, groupsOf, type JsonObject, objectAt, stringAt } from '#engine/values';
import { situationsOf, type TrialSituation } from './situations.ts';
import { judgedSamples, type Sample, violatorsAmong } from './test-objects.ts';
import { type Judgement, type TrialJudge, trialJudge } from './trial-judge.ts';
import { EARLIER_TEMPLATE, withIdentity, workloadTemplate } from './trial-workloads.ts';
import type { Met } from './unmet.ts';

export interface ProjectEdit {
  /** Each has the edited policy as its only one, with all its bindings, params and exceptions. */
  readonly before: CompiledPolicies;
  readonly after: CompiledPolicies;
  /** Those that `after` was compiled from. */
  readonly documents: readonly Manifest[];
  /** The texts of the policy's `tests.yaml`: the shipped one, and the team's. */
  readonly tests: readonly string[];
  /** Those of the shipped `params.yaml`. */
  readonly defaultParams: readonly JsonObject[];
  /** Milliseconds since the epoch. It decides which exceptions hold. */
  readonly now: number;
}

/** A request that the edited project would decide wrongly. */
export interface VerdictMismatch {
  /** What it must agree with: the workload's Pods or claims, its creation, or the same request before the edit. */
  readonly reference: 'Pods' | 'claims' | 'creation' | 'before';
  readonly request: AdmissionRequest;
  /** The request's object, as a user would write it. */
  readonly manifest: JsonObject;
  readonly situation: TrialSituation;
  readonly found: Judgement;
  readonly expected: Judgement;
}

export interface SearchResult {
  readonly mismatch?: VerdictMismatch;
  /** The mismatches of workloads that are only a guess. They do not end the search. */
  readonly guessed: readonly VerdictMismatch[];
  /** What the samples have met in the project before the edit. */
  readonly met: Met;
  /** Whether a test object violates the policy. Without one, the check says little. */
  readonly hasViolator: boolean;
}

interface Trials {
  readonly before: TrialJudge;
  readonly after: TrialJudge;
  readonly submit: (test: JsonObject) => Submission;
  /** Whether the policy has a rule for this operation on this resource. */
  readonly matches: (operation: string, resource: string) => boolean;
  readonly reference: Exclude<VerdictMismatch['reference'], 'before'>;
}

/** A workload to create, and what it is before an update that makes it so. */
interface Candidate extends Pick<Sample, 'facts'> {
  readonly workload: JsonObject;
  readonly earlier: JsonObject | undefined;
}

export async function findMismatch(edit: ProjectEdit): Promise<SearchResult> {
  const simulation = simulate(edit.after, []);
  const met: Met = { exceptions: new Set(), wereTrue: new Set(), wereFalse: new Set() };
  const trials = trialsOf(edit, met, (test) => submit(test, simulation.kinds));

  const written = [...new Set(edit.tests)].flatMap((text) => readTestObjects({ path: 'tests.yaml', text }, simulation));
  const tests = groupsOf(written, ({ test }) => JSON.stringify(test)).map(([first]) => first);
  const anywhere = trialJudge(unrestricted(edit.before), edit.defaultParams, edit.now);
  const judged = (await judgedSamples(tests, anywhere, simulation)).filter(({ object }) => isUsable(object, trials));
  const samples = await judgedAlike(judged, { ...trials, before: anywhere, after: anywhere });
  const violators = violatorsAmong(samples);
  const compliant = samples.filter(({ failed }) => failed.size === 0);
  const candidatesFrom = (some: readonly Sample[]): readonly Candidate[] =>
    some.flatMap((sample) => candidatesOf(sample, compliant, trials));
  // An exception's own values can make a violator of a compliant object.
  const candidates = candidatesFrom([...violators, ...compliant.slice(0, 1)]);

  const namespaces = violators.map(({ namespace }) => namespace);
  const guessed: VerdictMismatch[] = [];
  const result = { hasViolator: violators.length > 0, guessed, met };
  for (const situation of situationsOf(edit.after, edit.documents, namespaces)) {
    const mismatch = await tryWorkloads(candidates, situation, trials);
    if (mismatch && situation.identity.isGuess) guessed.push(mismatch);
    else if (mismatch) {
      // The candidates fail many checks at once. A smaller object is easier to read.
      const bySize = samples.toSorted((a, b) => goJson(a.object).length - goJson(b.object).length);
      return { mismatch: (await tryWorkloads(candidatesFrom(bySize), situation, trials)) ?? mismatch, ...result };
    }

    for (const test of situation.identity.source === undefined ? tests : []) {
      const changed = await tryTest(test, situation, trials);
      if (changed) return { mismatch: changed, ...result };
    }
  }
  return result;
}

function trialsOf({ before, after, defaultParams, now }: ProjectEdit, met: Met, submitTest: Trials['submit']): Trials {
  const rules = after.validating.flatMap(({ matchConstraints }) => matchConstraints?.resourceRules ?? []);
  const has = (list: readonly string[] = [], wanted = ''): boolean => list.includes(wanted) || list.includes('*');
  const matches: Trials['matches'] = (operation, resource) =>
    rules.some(({ operations, resources }) => has(operations, operation) && has(resources, resource));

  const forWorkloadsAlone = matches('CREATE', 'persistentvolumeclaims') ? 'claims' : 'creation';
  return {
    before: trialJudge(before, defaultParams, now, met),
    after: trialJudge(after, defaultParams, now),
    submit: submitTest,
    matches,
    reference: matches('CREATE', 'pods') ? 'Pods' : forWorkloadsAlone,
  };
}

/** The policy for every cluster, namespace and object, without exceptions. It shows which objects violate it at all. */
export function unrestricted({ exceptions: _, ...compiled }: CompiledPolicies): CompiledPolicies {
  const validating = compiled.validating.map((policy) => ({
    ...policy,
    matchConstraints: { ...policy.matchConstraints, namespaceSelector: {}, objectSelector: {} },
    bindings: policy.bindings.map(({ matchResources: _match, clusterSelector: _clusters, ...binding }) => binding),
  }));
  return { ...compiled, validating };
}

function isUsable(object: JsonObject, { reference }: Trials): boolean {
  if (reference === 'Pods') return workloadTemplate(object) !== undefined;
  return WORKLOAD_KINDS.some(({ kind }) => kind === object['kind']);
}

/**
 * Leaves out the samples that the policy's own checks spare in a template, such as a tag that a mutation will pin in
 * the Pod. No binding can change that. `trials` must have the policy without its selectors.
 */
async function judgedAlike(samples: readonly Sample[], trials: Trials): Promise<readonly Sample[]> {
  const situation = { cluster: {}, namespace: { [NAMESPACE_NAME]: SAMPLE_NAMESPACE }, identity: {} };
  const alike: Sample[] = [];

  for (const sample of samples) {
    const [candidate] = candidatesOf(sample, [], trials);
    const differs = candidate && (await tryWorkload({ ...candidate, earlier: undefined }, situation, trials));
    if (!differs) alike.push(sample);
  }
  return alike;
}

/** For a policy about Pods, the sample's Pod in each kind of workload. For another, the sample itself. */
function candidatesOf({ object, facts }: Sample, compliant: readonly Sample[], trials: Trials): readonly Candidate[] {
  if (trials.reference !== 'Pods') {
    const earlier = compliant.find((sample) => sample.object['kind'] === object['kind'])?.object;
    return [{ workload: object, earlier, facts }];
  }

  return WORKLOAD_KINDS.filter(({ resource }) => trials.matches('CREATE', resource)).map((kind) => ({
    workload: wrapTemplate(kind, workloadTemplate(object) ?? {}, {}),
    earlier: wrapTemplate(kind, EARLIER_TEMPLATE, {}),
    facts,
  }));
}

async function tryWorkloads(
  candidates: readonly Candidate[],
  situation: TrialSituation,
  trials: Trials,
): Promise<VerdictMismatch | undefined> {
  const { kind } = situation.identity;
  for (const candidate of candidates.filter(({ workload }) => kind === undefined || kind === workload['kind'])) {
    const mismatch = await tryWorkload(candidate, situation, trials);
    if (mismatch) return mismatch;
  }
  return undefined;
}

/** Creates a workload, updates an earlier one to it, and updates it without a change of its template. */
async function tryWorkload(
  candidate: Candidate,
  situation: TrialSituation,
  trials: Trials,
): Promise<VerdictMismatch | undefined> {
  const { facts } = candidate;
  const { namespace, identity } = situation;
  const name = namespace[NAMESPACE_NAME] ?? '';
  const object = withIdentity(candidate.workload, name, identity);
  const { excepted: _, ...withoutValues } = identity;
  const oldObject = candidate.earlier && withIdentity(candidate.earlier, name, withoutValues);

  const creation = trials.submit({ object });
  const { resource } = creation.request.resource;
  const expected = await referenceOf(creation, { facts, situation }, trials);
  const updates = oldObject && trials.matches('UPDATE', resource) ? [trials.submit({ object, oldObject })] : [];

  for (const submission of [creation, ...updates]) {
    const found = await trials.after(submission, situation, facts);
    if (!deniesAlike(found, expected))
      return { reference: trials.reference, request: submission.request, manifest: object, situation, found, expected };
  }

  if (updates.length === 0 || trials.reference !== 'Pods' || identity.source !== undefined) return undefined;
  const relabelled = editAt(object, ['metadata'], (metadata) => ({ ...metadata, labels: { release: '2' } }));
  return tryUnchanged({ object: relabelled, oldObject: object }, { facts, situation }, trials);
}

interface Surroundings extends Pick<Sample, 'facts'> {
  readonly situation: TrialSituation;
}

/** The verdict that a workload must share, from before the edit. */
async function referenceOf(creation: Submission, where: Surroundings, trials: Trials): Promise<Judgement> {
  const { facts, situation } = where;
  if (trials.reference === 'creation') return trials.before(creation, situation, facts);

  const kind = trials.reference === 'Pods' ? 'Pod' : 'PersistentVolumeClaim';
  const judgements: Judgement[] = [];
  for (const dependent of dependentsNamed(kind, creation.request.object ?? {}))
    judgements.push(await trials.before(trials.submit(dependent), situation, facts));

  return {
    denied: new Set(judgements.flatMap(({ denied }) => [...denied])),
    failed: new Set(judgements.flatMap(({ failed }) => [...failed])),
    denials: judgements.flatMap(({ denials }) => denials),
    exceptions: judgements.flatMap(({ exceptions }) => exceptions),
  };
}

/** The objects of a kind that controllers create for an owner, directly or not, each with its controller's user. */
function dependentsNamed(kind: string, owner: JsonObject): readonly JsonObject[] {
  return dependentsOf(owner).flatMap(({ object, user }) =>
    stringAt(object, 'kind') === kind ? [{ object, user }] : dependentsNamed(kind, object),
  );
}

/** A test's own request, in the namespace of the situation. Only one that writes a workload may change its verdict. */
async function tryTest(
  { test, facts }: TestObject,
  situation: TrialSituation,
  trials: Trials,
): Promise<VerdictMismatch | undefined> {
  const [object, oldObject] = [objectAt(test, 'object'), objectAt(test, 'oldObject')];
  if (!object) return undefined;

  // A custom kind with a template counts too, because `--kind` can have added it.
  const kind = stringAt(object, 'kind');
  const isWorkload = kind !== 'Pod' && (findTemplateKind(kind) ?? workloadTemplate(object)) !== undefined;
  const keepsTemplate =
    oldObject && goJson(workloadTemplate(object) ?? null) === goJson(workloadTemplate(oldObject) ?? null);
  const mayChange = isWorkload && !test['subResource'] && !(keepsTemplate && trials.reference === 'Pods');
  if (mayChange) return undefined;

  const namespace = situation.namespace[NAMESPACE_NAME] ?? '';
  const moved = (manifest: JsonObject): JsonObject => ({
    ...manifest,
    metadata: { ...objectAt(manifest, 'metadata'), namespace },
  });
  const objects = { object: moved(object), ...(oldObject && { oldObject: moved(oldObject) }) };
  return tryUnchanged({ ...test, ...objects, namespace }, { facts, situation }, trials);
}

async function tryUnchanged(
  test: JsonObject,
  where: Surroundings,
  trials: Trials,
): Promise<VerdictMismatch | undefined> {
  const { facts, situation } = where;
  const submission = trials.submit(test);
  const expected = await trials.before(submission, situation, facts);
  const found = await trials.after(submission, situation, facts);
  if (deniesAlike(found, expected)) return undefined;

  const manifest = objectAt(test, 'object') ?? {};
  return { reference: 'before', request: submission.request, manifest, situation, found, expected };
}

function deniesAlike(first: Judgement, second: Judgement): boolean {
  return first.denied.size === second.denied.size && [...first.denied].every((check) => second.denied.has(check));
}
