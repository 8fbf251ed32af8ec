/** Runs the checks of `postern doctor`. Each gives one line: its name, and what it found or how to fix it. */

/**
 * A name, a function, and fields to add to a finding that is `ok`. The function resolves to the message of a check that
 * passes. It rejects with `CheckSkipped` to skip the check, and with any other error to fail it.
 */
export type HealthCheck = readonly [what: string, check: () => Promise<string>, marks?: Pick<HealthFinding, 'warning'>];

/**
 * `doctor -o json` prints these. Users' scripts go by the fields, and by the names in `check`, such as `probe`. So both
 * must stay, which test/compat checks.
 */
export interface HealthFinding {
  readonly check: string;
  readonly result: 'ok' | 'failed' | 'skipped';
  readonly message: string;
  /** Nothing fails, but somebody should act. The result is `ok`. */
  readonly warning?: true;
}

export function warningCheck(what: string, message: string): HealthCheck {
  return [what, async () => message, { warning: true }];
}

/** Makes a check that fails with a known error, or is skipped if that is a `CheckSkipped`. */
export function rejectedCheck(what: string, error: unknown): HealthCheck {
  return [what, () => Promise.reject(error)];
}

/** Thrown by an optional check that cannot run on this machine. */
export class CheckSkipped extends Error {}

/** Runs checks one after the other. Never rejects. */
export async function runChecks(
  checks: readonly HealthCheck[],
  progress: (text: string) => void,
): Promise<readonly HealthFinding[]> {
  const findings: HealthFinding[] = [];
  for (const [check, run, marks] of checks) {
    progress(check);
    try {
      findings.push({ check, result: 'ok', message: await run(), ...marks });
    } catch (error) {
      findings.push({
        check,
        result: error instanceof CheckSkipped ? 'skipped' : 'failed',
        message: error instanceof Error ? error.message : String(error),
      });
    }
  }
  return findings;
}
