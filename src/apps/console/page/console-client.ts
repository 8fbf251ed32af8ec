/** What the console asks `postern console`: it runs command lines, and returns what they print. */
import { sha256 } from 'hono/utils/crypto';
import type { ObjectViolation } from '#fleet/report';
import type { Audits } from '../matrix.ts';
import type { PolicyDetails } from '../policy-details.ts';
import type { CheckedFleet, CommandReply, ConfirmedRun, ExplainedWorkload } from '../replies.ts';
import type { FleetSituation } from '../situation.ts';
import type { ObjectPresence } from '../workloads.ts';

/** A document that is damaged or not signed. */
export interface Unreadable {
  readonly revision?: number;
  readonly problem: string;
}

// The fragment of the address is the token. It stays there, so that the page can be loaded again.
const authorization = `Bearer ${location.hash.slice(1)}`;
addEventListener('hashchange', () => location.reload());

async function ask(path: string, body: string): Promise<unknown> {
  const response = await fetch(path, { method: 'POST', headers: { authorization }, body }).catch(() => undefined);
  if (!response) throw new Error('`postern console` does not run any more.');
  const answer: unknown = await response.json();
  if (response.ok) return answer;
  throw new Error(response.status === 403 ? 'Open the address that `postern console` printed.' : String(answer));
}

/** Fetches the fleet's state. With `probes`, the answer waits for every cluster. */
export async function readFleet(probes: boolean): Promise<CheckedFleet> {
  return (await ask('api/fleet', JSON.stringify(probes))) as CheckedFleet;
}

export async function fetchAudits(): Promise<Audits> {
  return (await ask('api/audits', 'null')) as Audits;
}

export async function fetchPolicy(name: string, cluster: string): Promise<readonly PolicyDetails[]> {
  return (await ask('api/policy', JSON.stringify({ name, cluster }))) as readonly PolicyDetails[];
}

export async function fetchWorkloadExplanation(
  workload: Readonly<Record<'cluster' | 'kind' | 'namespace' | 'name', string>>,
): Promise<ExplainedWorkload> {
  return (await ask('api/workload', JSON.stringify(workload))) as ExplainedWorkload;
}

export async function requestCommand(...args: readonly string[]): Promise<CommandReply> {
  return (await ask('api/run', JSON.stringify(args))) as CommandReply;
}

/** Runs a command, unless its dry run now prints something else than `shown`. */
export async function confirmCommand(args: readonly string[], shown: string): Promise<ConfirmedRun> {
  return (await ask('api/confirm', JSON.stringify({ args, shown: await sha256(shown) }))) as ConfirmedRun;
}

/** The JSON that a verb prints. Rejects with its error. */
export async function read<T>(...args: readonly string[]): Promise<T> {
  const { out, err } = await requestCommand(...args, '--output', 'json');
  if (out === '') throw new Error(err.replace(/^postern: /, ''));
  return JSON.parse(out) as T;
}

/** Asks the violation's cluster whether it has the object now. */
export async function lookUpObject(violation: ObjectViolation): Promise<ObjectPresence> {
  const { presence } = (await ask('api/object', JSON.stringify(violation))) as { presence: ObjectPresence };
  return presence;
}

/** The policies and the object that the cluster of a violation has now. */
export async function situationOf(violation: ObjectViolation): Promise<Partial<FleetSituation>> {
  return (await ask('api/situation', JSON.stringify(violation))) as Partial<FleetSituation>;
}
