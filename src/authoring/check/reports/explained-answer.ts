/** The beginning of `check --explain` for one object: its verdict, its findings, its patches, and the other policies. */

import { COLUMNS, hasEffect, type Io, oneLine, paint, patchLines, wrap } from '#authoring/output';
import type { Application } from '#compiler/explain';
import { groupBy } from '#engine/values';
import { findingsAndExcepted, isSkipped, type ObjectResult, separateExcepted } from '../results.ts';
import { findingsText, formatTitle, INDENT } from './text-report.ts';

/** What the policies did with one of the object's requests. */
interface Applied {
  /** The kind of the object that a controller would create. */
  readonly dependent: string | undefined;
  readonly isRestart: true | undefined;
  readonly applications: readonly Application[];
}

export function answerLines(given: ObjectResult, requests: readonly Applied[], io: Io): readonly string[] {
  const result = separateExcepted(given);
  if (isSkipped(result)) return [formatTitle(result, io), `${INDENT}${oneLine(result.reason)}`];

  const applications = requests.flatMap((request) => request.applications);
  const isUnjudged = result.result === 'allowed' && applications.every(({ reason }) => reason !== undefined);
  const details = [
    ...(isUnjudged && !result.excepted ? ['no policy is known to apply to it'] : []),
    ...(result.notes ?? []).map(oneLine),
    ...requests.flatMap((request) => patchesOf(request, io)),
  ];
  const objecting = new Set(findingsAndExcepted(result).map(({ policy }) => policy));
  const others = [...groupBy(applications, ({ policy }) => policy)]
    .filter(([policy, ofPolicy]) => !objecting.has(policy) && !ofPolicy.some(hasEffect))
    .flatMap(([policy, ofPolicy]) => otherPolicyLines(policy, ofPolicy));

  return [
    findingsText(result, io).trimEnd() || formatTitle(result, io),
    ...details.map((line) => `${INDENT}${line}`),
    ...(others.length > 0
      ? ['', `${paint(io, 'bold', 'Without an objection or a patch')} (-v shows their expressions):`]
      : []),
    ...others,
  ];
}

/** Lists each mutation's patch below its name. Values are never cut. */
function patchesOf({ dependent, isRestart, applications }: Applied, io: Io): readonly string[] {
  const subject = dependent ? `its ${dependent}s: ` : isRestart ? 'on a restart: ' : '';

  return [...groupBy(applications, ({ policy }) => policy)].flatMap(([policy, ofPolicy]) => {
    const patch = ofPolicy.flatMap(({ steps }) => steps.flatMap((step) => step.patch ?? []));
    const lines = patchLines(patch, io, Number.POSITIVE_INFINITY).map((line) => `  ${line}`);
    return lines.length > 0 ? [`${subject}${policy} patches:`, ...lines] : [];
  });
}

/** Says in one sentence that a policy has passed, or else why it does not apply. */
function otherPolicyLines(policy: string, applications: readonly Application[]): readonly string[] {
  const [first, ...more] = wrap(oneLine(`${policy} ${outcomeOf(applications)}`), COLUMNS - 4);
  return [`  ${first}`, ...more.map((line) => `    ${line}`)];
}

function outcomeOf(applications: readonly Application[]): string {
  const reasons = applications.flatMap(({ reason }) => reason ?? []);
  if (reasons.length < applications.length) return 'has no objection';

  const unknown = reasons.find(({ isUnknown }) => isUnknown);
  return unknown ? `may apply: ${unknown.message}` : `does not apply: ${tellingReasons(reasons)}`;
}

/** That no rule covers a Deployment says nothing about a policy for its Pods, so any other reason counts more. */
function tellingReasons(reasons: readonly NonNullable<Application['reason']>[]): string {
  const beyondRules = reasons.filter(({ field }) => !field.endsWith('.resourceRules'));
  return [...new Set((beyondRules.length > 0 ? beyondRules : reasons).map(({ message }) => message))].join('; ');
}
