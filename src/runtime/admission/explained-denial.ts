/**
 * What a webhook's denial says beyond the API server's: where to get help, and the other reasons, as warnings. The
 * engine has evaluated all policies anyway, so this takes no further evaluation.
 */
import { type Decision, type Help, helpText, type Outcome, type Verdict } from '#engine/policy';

export interface DenialContext {
  helpOf(policy: string): Help | undefined;
  /**
   * Another webhook may deny the same request by other policies. The API server then shows only the first denial to
   * arrive, but the warnings of all (apiserver/pkg/admission/plugin/webhook/validating/dispatcher.go). So the first
   * reason becomes a warning too.
   */
  readonly mayBeHidden: boolean;
}

/**
 * Once the warnings of a request have 4,096 characters, the API server cuts each to 256 and drops later ones
 * (apiserver/pkg/endpoints/filters/warning.go). This leaves room for the last line, and for other admission plugins.
 */
const TOTAL_LENGTH = 3_500;
/** The limit for one message, in characters, so that a long one does not hide the others. */
const MESSAGE_LENGTH = 400;

/** Adds the policy's help to a denial of the validating phase, and the other reasons as warnings. */
export function explainedDenial({ verdict, decisions }: Outcome, { helpOf, mayBeHidden }: DenialContext): Verdict {
  const { status, rawWarnings } = verdict;
  const reasons = reasonsAmong(decisions);
  const [first] = reasons;
  // A status without a cause is not that of a policy, as when the namespace does not exist.
  if (!first || !status?.details?.causes) return verdict;

  // The status has the first reason, with its policy's help.
  const suffixOf = ({ policy }: Decision): string => {
    const help = helpOf(policy);
    return help ? ` ${helpText(help)}` : '';
  };
  const suffix = suffixOf(first);
  // For the reason `Invalid`, kubectl prints the causes instead of the message.
  const causes = status.details.causes.map((cause) => ({ ...cause, message: cause.message + suffix }));

  // The other reasons become warnings. Each help is shown once.
  const shown = new Set(mayBeHidden ? [] : [suffix]);
  const warningOf = (reason: Decision): string => {
    const help = shown.has(suffixOf(reason)) ? '' : suffixOf(reason);
    shown.add(help);
    return `Denied by '${reason.policy}': ${oneLine(reason.message)}${reason.check ? ` [${reason.check}]` : ''}${help}`;
  };

  return {
    ...verdict,
    status: { ...status, message: status.message + suffix, details: { ...status.details, causes } },
    rawWarnings: withinLimit(
      [...rawWarnings, ...costAdvice(reasons)],
      mayBeHidden ? reasons : reasons.slice(1),
      warningOf,
    ),
  };
}

/**
 * Each once, though several bindings or params can give the same. What an exception covers has the action `Warn`. An
 * error after another reason of its policy is left out: one validation often tests for the field that the next one
 * reads.
 */
function reasonsAmong(decisions: readonly Decision[]): readonly Decision[] {
  const reasons = new Map<string, Decision>();
  const denying = new Set<string>();
  for (const decision of decisions) {
    const { policy, check, message, action, ignored } = decision;
    const isReason = action === 'Deny' || (action === 'Error' && !ignored && !denying.has(policy));
    if (!isReason) continue;
    denying.add(policy);
    reasons.set(`${policy} ${check} ${message}`, decision);
  }
  return [...reasons.values()];
}

/** How the API server says that one expression, or all of a policy, has cost too much. */
const COST_ERROR = /actual cost limit exceeded|running out of cost budget/;

/** A policy cannot give this error a message of its own, and the API server's text does not say what to do. */
function costAdvice(reasons: readonly Decision[]): readonly string[] {
  const costly = reasons.find(({ action, message }) => action === 'Error' && COST_ERROR.test(message));
  const advice =
    "the object is too large to be checked. Split it, or ask for an exception or for shorter lists in the policy's params";
  return costly ? [`Denied by '${costly.policy}': ${advice}`] : [];
}

/** The warnings of the policies, and then as many reasons as fit. */
function withinLimit(
  own: readonly string[],
  reasons: readonly Decision[],
  warningOf: (reason: Decision) => string,
): readonly string[] {
  const warnings = [...own];
  let length = own.reduce((sum, text) => sum + text.length, 0);
  for (const [index, reason] of reasons.entries()) {
    const warning = warningOf(reason);
    length += warning.length;
    if (length > TOTAL_LENGTH)
      return [...warnings, `Denied by ${reasons.length - index} more: \`postern check\` lists all reasons`];
    warnings.push(warning);
  }
  return warnings;
}

/** The API server drops a warning with a control character. A cut must not leave half of a surrogate pair. */
function oneLine(message: string): string {
  const cut = message.length > MESSAGE_LENGTH ? `${message.slice(0, MESSAGE_LENGTH)}…` : message;
  return cut.replace(/\p{Cc}+/gu, ' ').replace(/\p{Cs}/gu, '');
}
