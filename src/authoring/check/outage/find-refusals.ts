/**
 * Finds the requests that the function admits, but that the generated webhooks would refuse while the function does not
 * answer. It is the usual judge, with the webhooks that fail closed in place of the policies.
 */
import { setImmediate } from 'node:timers/promises';
import { chooseCopiedMutations } from '#authoring/lint';
import { type Io, printDiagnostics } from '#authoring/output';
import {
  configurationsOf,
  leftOutWarnings,
  planRouting,
  type RoutingOptions,
  type WebhookConfiguration,
} from '#compiler/webhook';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { type CompiledMutatingPolicy, type CompiledPolicies, canDeny, type Phase } from '#engine/policy';
import { once } from '#engine/values';
import { loadEngine } from '#runtime/admission';
import type { JudgedRequest } from '../judge/context.ts';
import { type Judge, type JudgePolicies, judgeFor, judgeWithRequests, type Setup, setupFor } from '../judge/judge.ts';
import { causeOfNotChecked } from '../judge/not-checked.ts';
import { isFailure, isSkipped, type ObjectFinding, type ObjectToJudge, type ResultStatus } from '../results.ts';
import { restartOf } from '../stored/stored-requests.ts';
import type { Targets } from '../targets.ts';
import { type Cause, OLD_WEBHOOKS, withCopyFix } from './causes.ts';
import { createEvidence, type Evidence, isDenial } from './evidence.ts';
import { asEngine } from './outage-engine.ts';
import { upkeepOf } from './upkeep.ts';

export interface OutageOptions extends Omit<RoutingOptions, 'service'> {
  /** The webhook configurations of postern that the cluster has now. They can be older than the policies. */
  readonly installed?: readonly WebhookConfiguration[];
  /** The names of the native bindings of mutations that the cluster has now. */
  readonly installedCopies?: readonly string[];
}

/** Names one request of an object. Without `dependent` and `action`, it is the object's creation or update. */
export interface RequestName {
  /** `Deployment shop/web`. */
  readonly name: string;
  /** Set for the objects that a controller creates for it. It is their kind, such as `Pod`. */
  readonly dependent?: string;
  /** Set for another request about a stored object: `eviction`, `deletion` or `scaling`. */
  readonly action?: string;
}

export interface Refusal extends RequestName, Cause {}

/** A request of which it is not known whether an outage refuses it. */
export interface Unjudged extends RequestName {
  readonly reason: string;
}

export interface Refusals {
  /** The number of objects that were judged. */
  readonly checked: number;
  readonly refusals: readonly Refusal[];
  readonly notChecked: readonly Unjudged[];
  readonly statuses: ReadonlySet<ResultStatus>;
}

interface Judges {
  readonly byFunction: Judge;
  /** By the webhooks that a sync would write. */
  readonly bySynced: Judge;
  /** By the webhooks that the cluster has now. */
  readonly byInstalled: Judge | undefined;
  /** By the webhooks of a sync, if each mutation that can have a native copy had one. `unmarked` names the new ones. */
  withAllCopies(): { readonly judge: Judge; readonly unmarked: readonly string[] };
  readonly evidence: Evidence;
}

/** Judges each object in an outage. `options` are those of the cluster's webhooks. Rejects with `InputError`. */
export async function findRefusals(
  targets: Targets,
  policies: JudgePolicies,
  options: OutageOptions,
  io: Io,
): Promise<Refusals> {
  const setup = await setupFor(targets, policies);
  const judges = judgesFor(setup, options, io);

  const refusals: Refusal[] = [];
  const notChecked: Unjudged[] = [];
  const statuses = new Set<ResultStatus>();
  let checked = 0;
  for await (const subject of targets.subjects()) {
    io.progress(`checked ${checked} objects`);
    // Judging files awaits no I/O, so timers would never run.
    await setImmediate();
    const { result, requests } = await judgeWithRequests(judges.bySynced, subject);
    const { name } = result;
    if (isSkipped(result)) {
      statuses.add(result.severity);
      if (result.severity !== 'harmless') notChecked.push({ name, reason: result.reason });
    }
    if (isSkipped(result) || isSkipped(subject)) continue;
    checked++;

    const outcomes = await outcomesOfObject(subject, requests, setup.user, judges);
    for (const { isPrediction, ...outcome } of outcomes) {
      if ('fix' in outcome) refusals.push({ name, ...outcome });
      else notChecked.push({ name, ...outcome });
      // As in a plain check, what an operator would probably do fails nothing.
      if (!isPrediction) statuses.add('fix' in outcome ? 'denied' : 'undecided');
    }
    notChecked.push(...(result.notes ?? []).map((reason) => ({ name, reason })));
    statuses.add('allowed');
  }
  return { checked, refusals, notChecked, statuses };
}

function judgesFor(setup: Setup, { installed = [], installedCopies = [], ...options }: OutageOptions, io: Io): Judges {
  const { compiled } = setup;
  const { routing } = planRouting([compiled], options);
  printDiagnostics(leftOutWarnings(routing), io);
  // The address is never called: only the webhooks' rules, selectors and conditions are evaluated.
  const generated = configurationsOf(routing, { url: 'https://postern.invalid' }).map(({ object }) => object);

  // Warnings have no part in the question, and most of a check's time can go to them.
  const denying = compiled.validating
    .map((policy) => ({ ...policy, bindings: policy.bindings.filter((binding) => canDeny(policy, binding)) }))
    .filter(({ bindings }) => bindings.length > 0);
  const enginePolicies = { ...compiled, validating: denying };

  const cluster = { kubernetes: options.kubernetes ?? DEFAULT_VERSION, mutateFirst: options.mutateFirst };
  const copiesIn = (view: CompiledPolicies): readonly CompiledMutatingPolicy[] =>
    chooseCopiedMutations(view, cluster).copied.map(({ policy }) => policy);
  const copies = copiesIn(compiled);
  // A binding with several params has a copy for each, named `<binding>.<namespace>.<param>`.
  const present = copies.filter(({ bindings }) =>
    bindings.every(({ name }) => installedCopies.some((copy) => `${copy}.`.startsWith(`${name}.`))),
  );

  const withAllCopies = once(() => {
    const marked = compiled.mutating.map((policy) => ({ ...policy, backstop: true }));
    const all = copiesIn({ ...compiled, mutating: marked });
    const unmarked = all.map(({ name }) => name).filter((name) => !copies.some((copy) => copy.name === name));
    return { judge: judgeFor(setup, () => undefined, asEngine(generated, all, compiled)), unmarked };
  });

  return {
    byFunction: judgeFor(setup, () => undefined, { engine: loadEngine(enginePolicies), enginePolicies }),
    bySynced: judgeFor(setup, io.err, asEngine(generated, copies, compiled)),
    byInstalled:
      installed.length > 0 ? judgeFor(setup, () => undefined, asEngine(installed, present, compiled)) : undefined,
    withAllCopies,
    evidence: createEvidence(setup, enginePolicies, routing),
  };
}

type Outcome = (Omit<Refusal, 'name'> | Omit<Unjudged, 'name'>) & { readonly isPrediction?: boolean };

/** Lists each request of an object that an outage refuses, or may refuse. `synced` are those of its creation. */
async function outcomesOfObject(
  subject: ObjectToJudge,
  synced: readonly JudgedRequest[],
  user: Setup['user'],
  judges: Judges,
): Promise<readonly Outcome[]> {
  const outcomesOfOther = async (other: ObjectToJudge) =>
    outcomesOf(other, (await judgeWithRequests(judges.bySynced, other)).requests, judges);
  const isOwn = ({ dependent }: Outcome): boolean => dependent === undefined;

  const outcomes = [...(await outcomesOf(subject, synced, judges))];
  if (!outcomes.some(isOwn)) {
    // A policy can deny a new workload, and still admit the restart of one that exists.
    const restart = synced.some(isRefused) ? restartOf(subject) : undefined;
    if (restart) outcomes.unshift(...(await outcomesOfOther(restart)).filter(isOwn));

    const doubt = await judges.evidence.doubtAboutPod(subject, judges.byFunction);
    if (doubt) outcomes.push({ reason: doubt });
  }

  for (const { action, request } of upkeepOf(subject)) {
    const ofAction = await outcomesOfOther({ object: subject.object, request: { ...request, ...(user && { user }) } });
    outcomes.push(...ofAction.map((outcome) => ({ action, ...outcome })));
  }
  return outcomes;
}

function isRefused({ findings }: JudgedRequest): boolean {
  return findings.some(isDenial);
}

/** Compares the webhooks with the function, for the object itself and for each kind of its dependents. */
async function outcomesOf(
  subject: ObjectToJudge,
  synced: readonly JudgedRequest[],
  judges: Judges,
): Promise<readonly Outcome[]> {
  const { byFunction, byInstalled, evidence } = judges;
  const installed = byInstalled ? (await judgeWithRequests(byInstalled, subject)).requests : [];
  const failing = [...synced, ...installed].filter(({ findings }) => findings.some(isFailure));
  if (failing.length === 0) return [];

  const usual = await judgeWithRequests(byFunction, subject);
  const denied = usual.result.result === 'denied' ? usual.requests.filter(isRefused) : [];
  // An outage does not cause what the function itself denies. A new object that it denies gets no dependents either.
  if (subject.resource === undefined && denied.some(({ dependent }) => dependent === undefined)) return [];

  const outcomes: Outcome[] = [];
  for (const dependent of new Set(failing.map((request) => request.dependent))) {
    const isOfKind = (request: JudgedRequest): boolean => request.dependent === dependent;
    if (denied.some(isOfKind)) continue;

    const failures = failing.filter(isOfKind);
    const refused = failures.find((request) => isRefused(request) && !request.isPrediction);
    const explain = async (request: JudgedRequest): Promise<Cause> => {
      if (!synced.includes(request)) return OLD_WEBHOOKS;
      const cause = await evidence.causeOf(phaseOf(request), subject, dependent, usual.requests);
      return withCopyFix(cause, await listSavingCopies(subject, dependent, judges));
    };
    const isPrediction = failures.every((request) => request.isPrediction);
    outcomes.push({
      ...(dependent && { dependent }),
      isPrediction,
      ...(refused ? await explain(refused) : doubtOf(failures)),
    });
  }
  return outcomes;
}

/** Names the mutations whose native copies would get an object, or its dependents of one kind, through an outage. */
async function listSavingCopies(
  subject: ObjectToJudge,
  dependent: string | undefined,
  { withAllCopies }: Judges,
): Promise<readonly string[]> {
  const { judge, unmarked } = withAllCopies();
  if (unmarked.length === 0) return [];

  const requests = (await judgeWithRequests(judge, subject)).requests.filter((one) => one.dependent === dependent);
  const isSaved = requests.length > 0 && !requests.some(({ findings }) => findings.some(isFailure));
  return isSaved ? unmarked : [];
}

/** Returns the phase of the webhook that refuses a request. The policies of `asEngine` are named `<phase>-<number>`. */
function phaseOf({ findings }: JudgedRequest): Phase {
  return findings.find(isDenial)?.policy.startsWith('mutate') ? 'mutate' : 'validate';
}

/** Says why it is not certain that an outage refuses these requests. */
function doubtOf(requests: readonly JudgedRequest[]): { readonly reason: string } {
  if (requests.some(isRefused))
    return { reason: 'an outage refuses a Pod that is made from its template, but the operator can change its Pods' };

  const reasonOf = (finding: ObjectFinding): string => causeOfNotChecked(finding) ?? finding.message;
  const reasons = requests.flatMap(({ findings }) => findings.filter(isFailure).map(reasonOf));
  return { reason: [...new Set(reasons)].join('; ') };
}
