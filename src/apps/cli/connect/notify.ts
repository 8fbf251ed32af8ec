/** `postern doctor --notify`: tells a team through an incoming webhook, as Slack, Mattermost and Google Chat have. */
import { type Io, oneLine } from '#authoring/output';
import type { HealthFinding } from '#fleet/operations';
import { sendRequest } from '#runtime/http-client/send-request.ts';
import { isBrokenConnection, RETRIES, retryForStatus, withRetries } from '#runtime/retry';

/** The hour in UTC in which warnings alone are sent. An hourly run then repeats them once a day, and needs no state. */
const WARNING_HOUR = 8;

/** Slack advises at most 4,000 characters for a message. */
const MAX_LINES = 10;
const MAX_LINE_LENGTH = 350;

const TIMEOUT_MS = 10_000;

/**
 * Posts the failures and warnings to `POSTERN_NOTIFY_URL`, if that is set. `subject` says which fleet has them.
 * Resolves to false if the message did not arrive. It prints why, but never the URL, which is a secret.
 */
export async function notify(subject: string, findings: readonly HealthFinding[], io: Io): Promise<boolean> {
  const url = io.env['POSTERN_NOTIFY_URL']?.trim();
  const failures = findings.filter(({ result }) => result === 'failed');
  const warnings = findings.filter(({ warning }) => warning);

  const isDue = failures.length > 0 || (warnings.length > 0 && new Date(io.now()).getUTCHours() === WARNING_HOUR);
  if (!url) return true;

  try {
    // Also when nothing is due: a typo must show before the day on which it matters.
    if (!/^https?:\/\//.test(url) || !URL.canParse(url)) throw new Error('it is not an https:// URL');
    if (isDue) await post(url, formatMessage(subject, [...failures, ...warnings]));
    return true;
  } catch (error) {
    io.err(`the notification was not sent; check POSTERN_NOTIFY_URL: ${(error as Error).message}\n`);
    return false;
  }
}

/** A code block without `<`, so that a name or an error can neither mention people nor become a link. */
function formatMessage(subject: string, findings: readonly HealthFinding[]): string {
  const lines = findings
    .slice(0, MAX_LINES)
    .map(({ check, message, warning }) => `${warning ? 'warn' : 'FAIL'}  ${check}: ${oneLine(message)}`)
    .map((line) => (line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line));
  if (findings.length > MAX_LINES) lines.push(`and ${findings.length - MAX_LINES} more`);

  const text = [subject, ...lines].join('\n').replaceAll('`', "'").replaceAll('<', '&lt;');
  return ['postern doctor', '```', text, '```'].join('\n');
}

async function post(url: string, text: string): Promise<void> {
  const { status } = await withRetries(
    () => sendRequest(url, { body: JSON.stringify({ text }), timeoutMs: TIMEOUT_MS }),
    {
      afterReply: (reply) => retryForStatus(reply.status, reply.retryAfter, RETRIES.fault),
      afterError: (error) => (isBrokenConnection(error) ? { schedule: RETRIES.fault } : undefined),
    },
  );
  if (status >= 300) throw new Error(`the server answers ${status}`);
}
