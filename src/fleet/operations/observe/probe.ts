/**
 * Asks the function what it serves for a cluster: through the cluster's API server, which proves the path, or from this
 * machine.
 *
 * Failures arrive only as text, so this file matches the words of the API server and of the function.
 */

import { type ClusterClient, causeInKubectl, withoutTokens } from '#cluster-client';
import { NOT_PROBE } from '#compiler/native';
import { PROBE_WEBHOOK, type ProbeKind, probeObject } from '#compiler/webhook';
import { isList, parseJson, stringAt, valueAt } from '#engine/values';
import { callerText, PROBE } from '#engine/webhook';
import { PROBE_REGISTRIES, type ProbeReport, parseProbeReport, parseRegistryReports } from '#runtime/admission';
import type { RegistryReport } from '#runtime/images';
import type { Fleet } from '../fleet.ts';
import { poll } from '../retry.ts';
import { describeCallFailure, explainPlatformError } from './call-failure.ts';

/**
 * Why a probe gave no report. A sender's report keeps only `reason`, so a probe that was read from one has no other
 * field.
 */
export interface ProbeCause {
  /** Keep the API server's own words in it: loopback-advice.ts searches them for `dial tcp` and `x509`. */
  readonly reason: string;
  /**
   * - `not-found`: the function answered 404. `unavailable`: 503, or no answer in time. `server-error`: another 5xx.
   * - `needs-certificate`: the function answers only API servers.
   */
  readonly code?: 'not-found' | 'unavailable' | 'server-error' | 'needs-certificate';
  /** The native policy that denies the probe. */
  readonly deniedBy?: string;
}

export type ProbeResult =
  | { readonly kind: 'answered'; readonly report: ProbeReport }
  /**
   * `failed`: the function was called in vain. `uncalled`: the cluster has no probe entry. `unknown`: the probe could
   * not be made.
   */
  | ({ readonly kind: 'failed' | 'uncalled' | 'unknown' } & ProbeCause);

/**
 * Probes the function with a dry run through a cluster's API server. `question` is the key of an annotation that asks
 * the function for more than its usual report, such as `PROBE_FORMAT`. Never rejects.
 */
export async function probeCluster(client: ClusterClient, kind: ProbeKind, question?: string): Promise<ProbeResult> {
  const { isAdmitted, text } = await client.dryRun(probeObject(kind, question));
  const report = parseProbeReport(text);
  if (report) return { kind: 'answered', report };
  if (isAdmitted) return { kind: 'uncalled', reason: 'the API server does not call the probe webhook' };

  // A call of the function has failed.
  const [, webhook = '', why = ''] =
    /failed calling webhook "([^"]+)": (?:failed to call webhook: )?(?:Post "[^"]+": )?(.*)/.exec(text) ?? [];
  // All of postern's webhooks share the end of their name. With a wildcard rule, another of them can be the first to
  // fail.
  if (webhook.endsWith(PROBE_WEBHOOK.slice(PROBE.length))) {
    const cause = explainProbeError(why);
    return { kind: 'failed', ...cause, reason: `the API server cannot use the function: ${cause.reason}` };
  }

  // Another policy or webhook has denied the probe.
  const [, denier, deniedBy] =
    /(ValidatingAdmissionPolicy '([^']+)'|admission webhook "[^"]+").* denied /.exec(text) ?? [];
  if (denier !== undefined)
    return {
      kind: 'unknown',
      reason: `${denier} denies the probe, a dry run of an IngressClass with the label postern/probe: give it the match condition \`${NOT_PROBE}\``,
      ...(deniedBy !== undefined && { deniedBy }),
    };

  return { kind: 'unknown', reason: causeInKubectl(text) || 'kubectl gave no answer to the probe' };
}

/** Whether the function was called in vain. One that does not know the token is not down. */
export function isOutage({
  kind,
  code,
}: {
  readonly kind?: ProbeResult['kind'];
  readonly code?: ProbeCause['code'];
}): boolean {
  return kind === 'failed' && code !== 'not-found';
}

/** Has the function that answers a cluster try its registries. The list is empty if no function answers. */
export async function probeRegistries(client: ClusterClient): Promise<readonly RegistryReport[]> {
  return parseRegistryReports((await client.dryRun(probeObject('installed', PROBE_REGISTRIES))).text);
}

/** What the API server says in place of the function's own message. */
const CAUSES: Readonly<Record<string, ProbeCause>> = {
  'the server could not find the requested resource': {
    code: 'not-found',
    reason: 'it does not accept the token (404)',
  },
  'the server is currently unable to handle the request': {
    code: 'unavailable',
    // The function has several reasons for a 503, and a platform or proxy in front of it can answer 503 too.
    reason: 'it is unavailable, for example without its store, a bundle for these webhooks or valid settings (503)',
  },
};

/** Translates the API server's error. It retries a 503 until its deadline, so a timeout can hide one. */
function explainProbeError(message: string): ProbeCause {
  return CAUSES[message] ?? { reason: message, ...(message.includes('deadline') && { code: 'unavailable' }) };
}

const KIND = { group: 'networking.k8s.io', version: 'v1', kind: 'IngressClass' };
const RESOURCE = { group: KIND.group, version: KIND.version, resource: 'ingressclasses' };
const REVIEW = JSON.stringify({
  apiVersion: 'admission.k8s.io/v1',
  kind: 'AdmissionReview',
  request: { uid: 'postern-probe', kind: KIND, resource: RESOURCE, operation: 'CREATE', dryRun: true },
});

/** Probes the function directly from this machine. `path` is the cluster's, from `reviewPath`. Never rejects. */
export async function probeFunction(
  fleet: Fleet,
  path: string,
  routing: string,
  probeToken: string,
): Promise<ProbeResult> {
  const failed = (why: string, cause: Pick<ProbeCause, 'code'> = {}): ProbeResult => ({
    kind: 'failed',
    ...cause,
    // A server in front of the function can quote the path, as Express does in its 404.
    reason: `${fleet.project.url} ${withoutTokens(why)}`,
  });

  try {
    const { status, text } = await fleet.call(
      `${path}/validate/${callerText({ routing, failsOpen: false, entry: PROBE })}?timeout=5s`,
      { body: REVIEW, headers: { authorization: `Bearer ${probeToken}` } },
    );
    const body = text.startsWith('{') ? parseJson(text) : null;

    // A platform that has lost the function answers 404 too. Only the function's own messages begin with `postern`
    // (`runtime/admission/rejection.ts`).
    if (status === 404 && stringAt(body, 'message').startsWith('postern'))
      return failed('does not know the cluster or the token: does it read the same store?', { code: 'not-found' });
    // The message in `runtime/serve/node/client-certificate.ts` names this variable.
    if (status === 403 && text.includes('POSTERN_TLS_CLIENT_CA'))
      return { kind: 'unknown', code: 'needs-certificate', reason: 'the function requires a client certificate' };
    if (status !== 200)
      return failed(
        `answers ${status}: ${explainPlatformError(text) ?? (stringAt(body, 'message') || text.slice(0, 200))}`,
        status >= 500 ? { code: 'server-error' } : {},
      );

    const warnings = valueAt(body, 'response', 'warnings');
    const report = parseProbeReport(isList(warnings) ? warnings.join('\n') : '');
    return report ? { kind: 'answered', report } : failed('is not postern');
  } catch (error) {
    return failed(`does not answer: ${describeCallFailure(error)}`);
  }
}

/** Why the function does not serve a revision as it should: the probe got no report, or the wrong one. */
export interface ProbeFailure extends ProbeCause {
  /** The `kind` of the probe's `ProbeResult`. Absent when the function answered. */
  readonly kind?: 'failed' | 'uncalled' | 'unknown';
  /** The function serves what it should, and only lacks facts. */
  readonly isAboutFacts: boolean;
  /** The function has the last state of each source that fails. That does not hold up a delivery. */
  readonly hasLastState?: true;
  /** The HTTP status with which the cluster's API refused the function, when that asked for live facts. */
  readonly factsStatus?: number;
}

/**
 * How long to wait until every instance would see a change. For a probe or an unknown token, an instance reads the
 * store again, unless it has done so within the last second (`RECHECK_SECONDS`).
 */
export const SETTLE_MS = 1_100;
/** Longer than the 15 seconds after which all instances switch. */
const PATIENCE_MS = 25_000;
/** For facts: new rights and a new snapshot count within a second or two. */
const FACTS_PATIENCE_MS = 3_000;

type ExpectedReport = Pick<ProbeReport, 'routing' | 'revision' | 'digest'>;

/**
 * Probes until the function serves this revision through this routing, with its facts. Returns `undefined` once it
 * does, and the last failure if the time of `patienceFor` runs out. If `isDown` confirms an outage, it ends at once.
 */
export function awaitServing(
  fleet: Fleet,
  probe: () => Promise<ProbeResult>,
  wanted: ExpectedReport,
  isDown?: () => Promise<boolean>,
): Promise<ProbeFailure | undefined> {
  let isHopeless = false;
  const probeOnce = async (): Promise<ProbeFailure | undefined> => {
    const probed = await probe();
    isHopeless = isOutage(probed) && (await isDown?.()) === true;
    return probed.kind === 'answered' ? failureOf(probed.report, wanted) : { ...probed, isAboutFacts: false };
  };
  return poll(fleet, probeOnce, {
    patienceMs: (failure) => (isHopeless ? 0 : patienceFor(failure)),
    async onWait(failure) {
      await fleet.requireLease();
      fleet.progress(`waiting: ${failure?.reason}`);
    },
  });
}

/**
 * Returns how long to keep probing after a failure, in milliseconds. A probe that could not be made is not repeated.
 */
function patienceFor(failure: ProbeFailure | undefined): number {
  if (!failure || failure.kind === 'unknown') return 0;
  return failure.isAboutFacts ? FACTS_PATIENCE_MS : PATIENCE_MS;
}

function failureOf(report: ProbeReport, { routing, revision, digest }: ExpectedReport): ProbeFailure | undefined {
  if (report.routing !== routing) return { reason: 'the API server still uses other webhooks', isAboutFacts: false };
  if (report.digest !== digest || report.revision < revision)
    return { reason: report.store ?? `the function serves revision ${report.revision}`, isAboutFacts: false };
  if (report.facts === undefined) return undefined;
  if (report.old) return { reason: report.facts, isAboutFacts: true, hasLastState: true };

  // Functions of all versions report the status inside the message (`refused` in `runtime/facts/api-client.ts`).
  const [, status] = /\((40[13])\)/.exec(report.facts) ?? [];
  return {
    reason: `the function lacks facts: ${report.facts}`,
    isAboutFacts: true,
    ...(status && { factsStatus: Number(status) }),
  };
}
