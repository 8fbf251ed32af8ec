/**
 * `postern check --draft-exceptions`: drafts exceptions for the objects that break a policy today, so that the policy
 * can deny all others at once.
 *
 * 1. This file collects the `Violator`s: one for each failed check of an object.
 * 2. scopes.ts turns them into *drafts*: what one object needs from one policy.
 * 3. documents.ts merges the drafts into Exception documents, and output.ts writes those.
 */

import { type ExitCode, type Io, oneLine } from '#authoring/output';
import type { ViewRequest } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import { type CompiledValidatingPolicy, isPattern, type NamedObject } from '#engine/policy';
import { stringAt } from '#engine/values';
import type { Violation } from '#runtime/bundle';
import { assumptionNote } from '../judge/assumed-namespace.ts';
import type { JudgePolicies } from '../judge/judge.ts';
import { judgeAll } from '../judge/judge-all.ts';
import {
  exitCodeFor,
  foundNothing,
  isSkipped,
  type Judged,
  type ResultStatus,
  resultStatus,
  type Violator,
} from '../results.ts';
import { workloadText } from '../stored/workloads.ts';
import type { Targets } from '../targets.ts';
import { type ExceptionDraft, exceptionsOf } from './documents.ts';
import { whyNotWritable } from './faults.ts';
import { forNextRuns } from './generated-violators.ts';
import { canExist, DRAFT_REASON, exactName } from './names.ts';
import { type DraftFiles, writeDrafts } from './output.ts';
import { goneViolators, type ObjectsByNamespace } from './recorded-violators.ts';
import { ofAdmittedObjects, withoutRefused } from './refused-violators.ts';
import { draftScopes } from './scopes.ts';

export interface ExceptionDraftOptions {
  /** The last day on which the exceptions hold, such as `2027-03-31`. */
  readonly expires: string;
  readonly owner: string | undefined;
  /** The label of a namespace that names its owner, as in the report. Used if `owner` is not given. */
  readonly ownerLabel?: string;
  readonly view: ViewRequest;
  /** The names of the exceptions that exist, also expired ones. */
  readonly taken: readonly string[];
  /** Ends the name of each draft. */
  readonly nameSuffix?: string;
  /** What the function recorded in the cluster. Absent when files are checked. */
  readonly recorded?: (() => Promise<readonly Violation[]>) | undefined;
}

/**
 * Prints or writes exceptions for the checks and containers that fail. A denial does not affect the exit code, but an
 * object that could not be judged does. Rejects with `InputError`, for example if there is no object to check.
 */
export async function draftExceptions(
  targets: Targets,
  policies: JudgePolicies,
  options: ExceptionDraftOptions & { readonly files: DraftFiles | undefined },
  io: Io,
): Promise<ExitCode> {
  requireExpiry(options.expires, io.now());
  const { drafts, statuses } = await draftsFor(targets, policies, options, io);
  if (foundNothing(statuses))
    throw new InputError('found no object to check: name manifests, or a cluster with workloads');
  await writeDrafts(exceptionsOf(drafts, options), options.files, io);
  return exitCodeFor(statuses);
}

/** Throws `InputError` unless `expires` is a day that is not over. */
export function requireExpiry(expires: string, now: number): void {
  const end = new Date(`${expires}T23:59:59Z`);
  // JavaScript takes the 30th of February for a day in March, which no exception accepts.
  const isComingDay = end.getTime() > now && end.toISOString().startsWith(`${expires}T`);
  if (!isComingDay)
    throw new InputError(`--draft-exceptions needs a day that is not over, as YYYY-MM-DD, not \`${expires}\``);
}

/**
 * Judges the targets, and drafts exceptions for today's violators and for recorded ones that no longer exist.
 * `statuses` counts a denied object as allowed, as it will be once its exception holds.
 *
 * Writes its notes to standard error. Rejects with `InputError`.
 */
export async function draftsFor(
  targets: Targets,
  policies: JudgePolicies,
  options: ExceptionDraftOptions,
  io: Io,
): Promise<{ readonly drafts: readonly ExceptionDraft[]; readonly statuses: ReadonlySet<ResultStatus> }> {
  const notes = new Set<string>();
  const note = (line: string): void => void notes.add(oneLine(line));

  // There are two kinds of violators: those that exist now, and those that only the records know. Of both, leave out
  // what was only ever denied. A generated name becomes a pattern, so that the exception covers the next run too.
  const { violators: found, existing, statuses } = await surveyTargets(targets, policies, note, io);
  const records = (await options.recorded?.()) ?? [];
  const recorded = goneViolators(ofAdmittedObjects(records), existing, policies.compiled, note);
  const violators = await forNextRuns(withoutRefused(found, records, existing, note), targets, note);
  const gone = withoutRefused(recorded, records, existing, note);

  const withPatterns = [...violators, ...gone].filter(({ name, nameCondition }) => isPattern(name) && !nameCondition);
  for (const violator of withPatterns)
    note(
      `its name is generated, so its exception has a pattern, which covers other names too: ${workloadText(violator)}`,
    );

  const owners = violators.length + gone.length > 0 ? await ownersIn(targets, options, note) : undefined;
  const draftsWithReason = (group: readonly Violator[], reason: string): readonly ExceptionDraft[] =>
    draftScopes(group).map((scope) => ({
      ...scope,
      reason,
      view: options.view,
      owner: options.owner ?? owners?.get(scope.namespace),
    }));

  const today = todayOf(options);
  const drafts = [
    ...draftsWithReason(violators, `${DRAFT_REASON} on ${today}.`),
    ...draftsWithReason(
      gone,
      `${DRAFT_REASON} before ${today}, and were gone on that day. Keep those that come back, such as Helm hooks.`,
    ),
  ];

  for (const line of notes) io.err(`${line}\n`);
  // A recorded violator counts as a judged object, so that a run with only those has not "found nothing".
  return { drafts, statuses: gone.length > 0 ? new Set([...statuses, 'allowed']) : statuses };
}

/**
 * Maps each namespace to the owner that its `ownerLabel` names. A user who may read only one namespace cannot list
 * them, so a failure gives a note and an empty map.
 */
async function ownersIn(
  targets: Targets,
  { owner, ownerLabel }: ExceptionDraftOptions,
  note: (line: string) => void,
): Promise<ReadonlyMap<string, string>> {
  if (owner !== undefined || ownerLabel === undefined) return new Map();
  const namespaces = await targets.namespaces().catch((error: unknown) => {
    if (!(error instanceof InputError)) throw error;
    note(
      `each draft names its namespace as the owner, because the label ${ownerLabel} cannot be read: ${error.message}`,
    );
    return [];
  });

  const owners = namespaces.map(
    (namespace) =>
      [stringAt(namespace, 'metadata', 'name'), stringAt(namespace, 'metadata', 'labels', ownerLabel)] as const,
  );
  return new Map(owners.filter(([, team]) => team !== ''));
}

/** Builds the exceptions for violators that are already known. Leaves out those that no exception could name. */
export function draftsOfViolators(violators: readonly Violator[], options: ExceptionDraftOptions): readonly object[] {
  const { view, owner } = options;
  const reason = `${DRAFT_REASON} on ${todayOf(options)}.`;
  const possible = violators.filter((violator) => canExist(violator) && whyNotWritable(violator) === undefined);

  const scopes = draftScopes(possible.map((violator) => ({ ...violator, ...exactName(violator) })));
  const drafts = scopes.map((scope) => ({ ...scope, reason, view, owner }));
  return exceptionsOf(drafts, options);
}

function todayOf({ view }: ExceptionDraftOptions): string {
  return new Date(view.now).toISOString().slice(0, 10);
}

interface Survey {
  readonly violators: readonly Violator[];
  readonly existing: ObjectsByNamespace;
  readonly statuses: ReadonlySet<ResultStatus>;
}

/** Judges the targets, and collects their violators, their statuses, and the objects that exist in each namespace. */
async function surveyTargets(
  targets: Targets,
  policies: JudgePolicies,
  note: (line: string) => void,
  io: Io,
): Promise<Survey> {
  const assumptions = assumptionNote(io);
  const violators: Violator[] = [];
  const existing = new Map<string, NamedObject[]>();
  const statuses = new Set<ResultStatus>();

  for await (const results of judgeAll(targets, { ...policies, isDraft: true }, io)) {
    for (const result of results) {
      const status = resultStatus(result);
      statuses.add(status === 'denied' ? 'allowed' : status);
      // An exit code above 1 means that the object is invalid, unchecked or undecided.
      if (exitCodeFor(new Set([status, 'allowed'])) > 1) note(`not judged, so it gets no exception: ${result.name}`);
      if (isSkipped(result)) continue;

      for (const { policy, message } of result.findings.filter(({ couldDeny }) => couldDeny))
        note(`${policy}: ${message}`);
      assumptions.add(result);
      for (const { policy } of result.findings.filter(({ action }) => action === 'DependsOnWriter'))
        note(
          `${policy} depends on the writer, and an exception would admit every user, so it gets none: ${result.name}`,
        );
      violators.push(...violatorsToExcept(result, policies, note));

      const { object } = result.subject;
      const namespace = stringAt(object, 'metadata', 'namespace');
      const inNamespace = existing.get(namespace) ?? [];
      inNamespace.push({ kind: stringAt(object, 'kind'), name: stringAt(object, 'metadata', 'name') });
      existing.set(namespace, inNamespace);
    }
  }

  assumptions.end();
  return { violators, existing, statuses };
}

/**
 * Returns the violators of a result that should get an exception. If a violator of a validating policy gets none,
 * `note` is told why.
 */
function violatorsToExcept(
  result: Judged,
  { compiled }: JudgePolicies,
  note: (line: string) => void,
): readonly Violator[] {
  return (result.violators ?? []).filter((violator) => {
    const policy = compiled.validating.find((candidate) => candidate.name === violator.policy);
    if (!policy) return false;

    const reason = whyNoException(violator, policy, result);
    if (reason !== undefined) note(reason);
    return reason === undefined;
  });
}

/** Returns the note that says why a violator gets no exception, or `undefined` if it gets one. */
function whyNoException(
  violator: Violator,
  policy: CompiledValidatingPolicy,
  { name, isBootstrapped }: Judged,
): string | undefined {
  // An exception would let anybody who may edit such a role give it any right.
  if (isBootstrapped) return `Kubernetes' own roles and bindings get no exception from ${policy.name}`;
  if (violator.name === '') return `without a name, so it gets no exception from ${policy.name}: ${name}`;

  const fault = whyNotWritable(violator);
  if (fault !== undefined) return `${fault}, so it gets no exception from ${policy.name}: ${name}`;

  if (violator.check === undefined && policy.validations.length > 1)
    return `${policy.name} fails with an error outside of its checks, so it gets no exception: ${name}`;
  return undefined;
}
