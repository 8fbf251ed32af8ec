/**
 * Implements `postern check --outage`. It finds the objects that the function admits, but that the generated webhooks
 * would refuse while the function does not answer.
 */
import { type ExitCode, type Io, oneLine, someOf } from '#authoring/output';
import {
  configurationsOf,
  planRouting,
  type RoutingOptions,
  refusingPolicies,
  type WebhookConfiguration,
} from '#compiler/webhook';
import type { CompiledPolicies, Phase } from '#engine/policy';
import { groupsOf, once } from '#engine/values';
import { type Engine, loadEngine } from '#runtime/admission';
import { failuresText, type InCluster } from './fleet-check.ts';
import { type JudgePolicies, judgeFor, setupFor } from './judge/judge.ts';
import {
  type Cause,
  explainRefusal,
  listPartlyFiltered,
  listUnfilteredBindings,
  OLD_WEBHOOKS,
  type RefusalEvidence,
  warningOnEveryMatch,
} from './outage-causes.ts';
import { json } from './reports/reports.ts';
import { findingsText } from './reports/text-report.ts';
import {
  exitCodeFor,
  isSkipped,
  type Judged,
  type ObjectFinding,
  type ObjectResult,
  type ObjectToJudge,
  type ResultStatus,
  resultStatus,
  type SkippedInput,
} from './results.ts';
import { restartOf } from './stored/stored-requests.ts';
import type { Targets } from './targets.ts';

export interface OutageOptions extends Omit<RoutingOptions, 'service'> {
  /** The webhook configurations of postern that the cluster has now. They can be older than the policies. */
  readonly installed?: readonly WebhookConfiguration[];
}

interface Refusal extends Cause {
  /** `Deployment shop/web`. */
  readonly name: string;
  /** Set if what is refused are the objects that a controller creates for it. It is their kind, such as `Pod`. */
  readonly dependent?: string;
}

interface Refusals {
  /** The number of objects that were judged. */
  readonly checked: number;
  readonly refusals: readonly Refusal[];
  readonly statuses: ReadonlySet<ResultStatus>;
}

/**
 * Prints what an outage would refuse, and returns the exit code: 1 if there is something. `options` are those of the
 * cluster's webhooks. Rejects with `InputError`.
 */
export async function checkOutage(
  targets: Targets,
  policies: JudgePolicies,
  { options, isJson }: { readonly options: OutageOptions; readonly isJson: boolean },
  io: Io,
): Promise<ExitCode> {
  const { checked, refusals, statuses } = await findRefusals(targets, policies, options, io);
  io.out(isJson ? json({ checked, refusals }) : formatRefusals(refusals, checked));
  return exitCodeFor(statuses);
}

/** Prints the same report for many clusters. The text has one row for a refusal that several clusters share. */
export function printFleetOutage(all: readonly InCluster<Refusals>[], isJson: boolean, io: Io): void {
  const found = all.flatMap((result) => ('found' in result ? [{ cluster: result.cluster, ...result.found }] : []));
  const checked = found.reduce((sum, result) => sum + result.checked, 0);
  const refusals = found.flatMap(({ cluster, refusals }) => refusals.map((refusal) => ({ cluster, ...refusal })));
  if (isJson) {
    io.out(json({ checked, refusals, unchecked: all.filter((result) => 'failure' in result) }));
    io.err(failuresText(all));
    return;
  }
  const rows = groupsOf(refusals, ({ cluster: _, ...refusal }) => JSON.stringify(refusal)).map((group) => {
    const clusters = group.map(({ cluster }) => cluster);
    return { ...group[0], name: `${group[0].name} in ${someOf(clusters, 'clusters')}` };
  });
  io.out(`${formatRefusals(rows, checked, refusals.length)}${failuresText(all)}`);
}

/**
 * Finds the objects that the function admits but an outage would refuse, each with its cause.
 *
 * Each object is judged as usual, and then by the webhooks that a sync would write and by the `installed` ones. If only
 * the latter refuse it, the cause is that they are out of date. Rejects with `InputError`.
 */
export async function findRefusals(
  targets: Targets,
  policies: JudgePolicies,
  { installed = [], ...options }: OutageOptions,
  io: Io,
): Promise<Refusals> {
  const { compiled } = policies;
  const setup = await setupFor(targets, policies);

  const silentJudge = (engine: Engine) => judgeFor(setup, () => undefined, { engine, hasOwnPolicies: true });
  const byFunction = judgeFor(setup, io.err);
  const { routing } = planRouting([compiled], options);
  // The address is never called: only the webhooks' rules, selectors and conditions are evaluated.
  const generated = configurationsOf(routing, { url: 'https://postern.invalid' }).map(({ object }) => object);
  const bySyncedWebhooks = silentJudge(outageEngine(compiled, generated));
  const byInstalledWebhooks = installed.length > 0 ? silentJudge(outageEngine(compiled, installed)) : undefined;
  const outageJudges = byInstalledWebhooks ? [bySyncedWebhooks, byInstalledWebhooks] : [bySyncedWebhooks];

  // These judges only help to explain a refusal.
  const unpatched = silentJudge(loadEngine({ ...compiled, mutating: [] }));
  // By phase, `closing` has the bindings for which an outage refuses every request, and not only violators.
  const closing = { hasPrefilter: routing.prefilter !== undefined, ...listUnfilteredBindings(routing, compiled) };
  // A match judge gives a finding for each binding that fails closed and matches the object, violated or not.
  const matchJudge = (phase: Phase) =>
    once(() => silentJudge(loadEngine(warningOnEveryMatch(phase, routing, compiled))));
  const matchJudges = { mutate: matchJudge('mutate'), validate: matchJudge('validate') };
  const evidenceOf = async (
    phase: Phase,
    subject: ObjectToJudge | SkippedInput,
    usual: Judged,
  ): Promise<RefusalEvidence> => {
    const matches = await matchJudges[phase]()(subject);
    const findings = isSkipped(matches) ? [] : matches.findings;
    const unfiltered = closing[phase].filter((name) => findings.some(({ binding }) => binding === name));
    const policies = findings.filter(({ binding = '' }) => !unfiltered.includes(binding)).map(({ policy }) => policy);

    return {
      phase,
      violation: violationWithoutPatches(await unpatched(subject), usual),
      writerFinding: usual.findings.find(({ action }) => action === 'DependsOnWriter'),
      applying: [...new Set(policies)].filter(Boolean).sort(),
      unfiltered,
      partlyFiltered: listPartlyFiltered(compiled).filter((name) => policies.includes(name)),
    };
  };

  const refusals: Refusal[] = [];
  const statuses = new Set<ResultStatus>();
  let count = 0;
  for await (const given of targets.subjects()) {
    io.progress(`checked ${count} objects`);
    const asNew = await byFunction(given);
    // A policy can deny a new workload, and still admit the restart of one that exists. Only a stored workload has a
    // restart: the update that `kubectl rollout restart` sends.
    const restart = asNew.result === 'denied' && !isSkipped(given) ? restartOf(given) : undefined;
    const subject = restart ?? given;
    const usual = restart ? await byFunction(restart) : asNew;
    if (isSkipped(usual)) {
      statuses.add(resultStatus(usual));
      if (usual.severity !== 'harmless')
        io.err(`${oneLine(`${usual.name ?? 'an object'} was skipped: ${usual.reason}`)}\n`);
      continue;
    }
    count++;

    // An outage does not cause what the function itself denies. `check` without this flag lists it.
    const results = usual.result === 'denied' ? [] : await Promise.all(outageJudges.map((judge) => judge(subject)));
    const [refusalAfterSync, refusalToday] = results.map(denialIn);
    const refusal = refusalAfterSync ?? refusalToday;
    if (!refusal) {
      const isUndecided = results.some((result) => resultStatus(result) === 'undecided');
      const lacksFacts = resultStatus(usual) === 'unchecked';
      if (lacksFacts) io.err(findingsText(usual, { colours: io.errorColours }));
      statuses.add(isUndecided || lacksFacts ? 'undecided' : 'allowed');
      continue;
    }
    statuses.add('denied');

    const cause = refusalAfterSync
      ? explainRefusal(await evidenceOf(phaseOfRefusal(refusalAfterSync), subject, usual), closing)
      : OLD_WEBHOOKS;
    const { dependent } = refusal;
    refusals.push({ name: usual.name, ...(dependent && { dependent }), ...cause });
  }
  return { checked: count, refusals, statuses };
}

/**
 * Loads an engine that acts like the API server in an outage. In each phase it denies the requests that would be sent
 * to a webhook that fails closed. It patches nothing.
 */
function outageEngine(compiled: CompiledPolicies, configurations: readonly WebhookConfiguration[]): Engine {
  const engineOf = (phase: Phase): Engine =>
    loadEngine({ ...compiled, mutating: [], validating: refusingPolicies(configurations, phase) });
  const engines = { mutate: engineOf('mutate'), validate: engineOf('validate') };
  return { admit: (phase, request, facts, work) => engines[phase].admit('validate', request, facts, work) };
}

/** Returns the phase of the webhook behind a finding of `outageEngine`, whose policies are named `<phase>-<number>`. */
function phaseOfRefusal({ policy }: ObjectFinding): Phase {
  return policy.startsWith('mutate') ? 'mutate' : 'validate';
}

function denialIn(result: ObjectResult): ObjectFinding | undefined {
  return isSkipped(result)
    ? undefined
    : result.findings.find(({ action, ignored }) => action === 'Deny' || (action === 'Error' && !ignored));
}

/**
 * Returns a finding that denies the object if no mutation runs. `unpatched` is its result without mutations, and
 * `usual` the one with them.
 *
 * If some users have an exception, such a finding is `DependsOnWriter` and not `Deny`. It counts too, provided that the
 * mutations remove it.
 */
function violationWithoutPatches(unpatched: ObjectResult, usual: Judged): ObjectFinding | undefined {
  const isCured = ({ action, policy, check }: ObjectFinding): boolean =>
    action === 'DependsOnWriter' && !usual.findings.some((other) => other.policy === policy && other.check === check);
  return isSkipped(unpatched) ? undefined : (denialIn(unpatched) ?? unpatched.findings.find(isCured));
}

/** Formats the refusals and a summary. `count` objects were judged. `refused` is given if a row stands for several. */
function formatRefusals(refusals: readonly Refusal[], count: number, refused = refusals.length): string {
  const lines = refusals.map(
    ({ name, dependent, reason, fix }) =>
      `${oneLine(`${name}: an outage refuses ${dependent ? `its ${dependent}s` : 'it'}`)}\n  ${oneLine(reason)}\n  fix: ${fix}\n`,
  );
  return `${lines.join('')}an outage refuses ${refused} of ${count} objects though the function admits them\n`;
}
