/** Checks with a line each: what it is, and how it is or how to fix it. */

/** Resolves to what it found, and rejects with what is wrong. */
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
