/** Prints the findings of checks, a line each. */

import { type Io, oneLine, paint } from '#authoring/output';
import type { HealthFinding } from '#fleet/operations';

const MARKS = {
  ok: ['green', 'ok  '],
  failed: ['red', 'FAIL'],
  skipped: ['yellow', 'skip'],
  warning: ['yellow', 'warn'],
} as const;

export function printFindings(findings: readonly HealthFinding[], io: Io): void {
  for (const { check, result, message, warning } of findings) {
    const [colour, mark] = MARKS[warning ? 'warning' : result];
    io.out(`${paint(io, colour, mark)}  ${check}: ${oneLine(message)}\n`);
  }
}
