/** For the console: why a workload of an audit violates its policies, and an exception for it. */

import type { ExplainedWorkload } from '#apps/console';
import {
  dependsOnWriter,
  draftsFor,
  draftsOfViolators,
  draftsText,
  type ExceptionDraftOptions,
  exceptionsOf,
  explainObjects,
  judgeAll,
  type ObjectResult,
  openTargets,
  reportCopy,
  subjectsOfLine,
  workloadText,
} from '#authoring/check';
import { separateExcepted } from '#authoring/check/results.ts';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { DAY_MS, type Json, stringAt } from '#engine/values';
import { type AuditFinding, contextOf, type Fleet, iso, readAudits } from '#fleet/operations';
import { NEVER_PATCHED } from '#fleet/operations/audit/unpatched.ts';
import { type RunningPolicies, readRunningPolicies } from '#fleet/operations/health/enforced-now.ts';
import { liveCluster } from '../check/targets.ts';
import { projectDocuments } from './project-documents.ts';

/** A draft is to be edited, and this makes one that is forgotten end soon. */
const DRAFT_MS = 30 * DAY_MS;

/**
 * `asked` has `cluster`, `kind`, `namespace` and `name`. It uses the policies and the object that the cluster has
 * now. Without that object, it gives what the audit has recorded. Throws `InputError`.
 */
export async function explainWorkload(fleet: Fleet, asked: Json, io: Io): Promise<ExplainedWorkload> {
  const { store, project } = fleet;
  const name = stringAt(asked, 'cluster');
  const [{ audit } = {}] = await readAudits(store, [name], io.now(), () => undefined);
  const findings = (audit?.findings ?? []).filter((one) =>
    (['kind', 'namespace', 'name'] as const).every((field) => one[field] === stringAt(asked, field)),
  );
  const [workload] = findings;
  if (!audit || !workload)
    throw new InputError(`the audit of \`${name}\` no longer has this workload: reload the page`);
  const running = await readRunningPolicies(fleet, name);
  const { cluster, compiled, description } = running;
  const options: ExceptionDraftOptions = {
    expires: iso(io.now() + DRAFT_MS).slice(0, 10),
    owner: new Map(audit.owners).get(workload.namespace),
    view: { cluster: name, now: io.now() },
    taken: await takenNames(fleet, running, io),
    // Several drafts can be open at once, and none knows the others' names.
    nameSuffix: `${workload.kind}-${workload.name}`,
  };
  const { drafts: liveDrafts, ...live } = await fromCluster(
    workload,
    contextOf(project, name, cluster),
    compiled,
    options,
    io,
  ).catch((error: unknown) => {
    if (!(error instanceof InputError)) throw error;
    return { results: [], trace: '', drafts: [], problem: `The object could not be fetched: ${error.message}` };
  });
  // If the object needs no exception now, the audit's findings are out of date.
  const isSettled = live.results.length > 0 && live.results.every(hasOnlyExceptedFindings);
  const drafts = liveDrafts.length > 0 || isSettled ? liveDrafts : fromAudit(findings, compiled, options);
  return {
    ...live,
    origin: description,
    ...(cluster.channel !== project.channel && { promotion: `postern promote ${project.channel} ${cluster.channel}` }),
    auditedAt: audit.time,
    audited: findings.map(({ result, policy, message }) => `${result}: ${policy}: ${message}`),
    draft: drafts.length > 0 ? draftsText(drafts) : `# None ${isSettled ? 'is needed now' : 'can be drafted'}.\n`,
  };
}

/** The names of the exceptions that the cluster has, that wait for it in its channel, or that are only in the files yet. */
async function takenNames(fleet: Fleet, { enforced, channel }: RunningPolicies, io: Io): Promise<readonly string[]> {
  const bundles = await Promise.all(
    [enforced.view.digest, channel.digest].map((digest) => fleet.archive.policies(digest)),
  );
  const written = (await projectDocuments(fleet, io)).filter(({ kind }) => kind === 'Exception');
  return [...bundles.flatMap(({ exceptions = [] }) => exceptions), ...written].map(({ name }) => name);
}

/** Throws `InputError`. */
async function fromCluster(
  workload: AuditFinding,
  context: string,
  compiled: CompiledPolicies,
  options: ExceptionDraftOptions,
  io: Io,
): Promise<Pick<ExplainedWorkload, 'results' | 'trace'> & { readonly drafts: readonly object[] }> {
  const { apiVersion, kind, namespace, name } = workload;
  const [version = '', group] = apiVersion.split('/').reverse();
  const resource = (group === undefined ? kind : `${kind}.${version}.${group}`).toLowerCase();
  // Anybody who can create a Pod can name its owner: none may be a flag of kubectl.
  if (!/^[a-z][a-z0-9.-]*$/.test(resource)) throw new InputError("the workload's kind has no valid name");
  const subjects = await subjectsOfLine({ resource, namespace, name }, context, io);
  if (subjects.length === 0) throw new InputError(`the cluster no longer has the ${workloadText(workload)}`);
  let trace = '';
  const add = (text: string | Uint8Array): void => {
    trace += String(text);
  };
  const captured: Io = { ...io, colours: false, out: add, err: add, progress: () => undefined };
  const cluster = { ...liveCluster(context, captured), subjects };
  const scope = { paths: [], exclude: [], old: [], user: undefined, groups: [], namespace: namespace || undefined };
  const targets = await openTargets({ ...scope, cluster }, [compiled], captured);
  await explainObjects(targets, { compiled }, { format: 'text', isWhole: false }, captured);
  const { drafts } = await draftsFor(targets, { compiled }, options, captured);
  const results: ObjectResult[] = [];
  for await (const batch of judgeAll(targets, { compiled }, captured)) results.push(...batch);
  return { results: results.map((result) => reportCopy(result)), trace, drafts: exceptionsOf(drafts, options) };
}

function hasOnlyExceptedFindings(result: ObjectResult): boolean {
  return separateExcepted(result).result === 'allowed';
}

/** An audit does not say which containers fail, so this draft covers all of them. */
function fromAudit(
  findings: readonly AuditFinding[],
  compiled: CompiledPolicies,
  options: ExceptionDraftOptions,
): readonly object[] {
  const violators = findings
    // Without the object, a role of Kubernetes itself, which must get no exception, looks like any other.
    .filter(({ apiVersion }) => !apiVersion.startsWith('rbac.authorization.k8s.io/'))
    .filter(({ result }) => result !== 'excepted' && result !== 'undecided')
    .filter(({ message }) => !message.startsWith(NEVER_PATCHED))
    // An error outside of the checks would get an exception for all of them.
    .filter(({ policy, check }) =>
      compiled.validating.some((one) => one.name === policy && (check !== '' || one.validations.length === 1)),
    )
    // A stored audit can have these as denials.
    .filter(({ policy, check }) => !dependsOnWriter(compiled, { policy, ...(check && { check }) }))
    .map(({ kind, namespace, name, policy, check }) => ({ kind, namespace, name, policy, ...(check && { check }) }));
  return draftsOfViolators(violators, options);
}
