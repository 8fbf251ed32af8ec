/** Checks the fleet when the page opens, and again while it is visible. Only one check runs at a time. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ExemptionList } from '#fleet/report';
import type { Audits } from '../matrix.ts';
import type { CheckedFleet } from '../replies.ts';
import { fetchAudits, read, readFleet } from './console-client.ts';

/** From the end of a check to the start of the next. */
const PAUSE_MS = 30_000;

export interface Findings {
  readonly status?: CheckedFleet;
  /** When the check began that has probed `status`, so nothing is older. Absent while it is that of the store alone. */
  readonly checkedAt?: Date;
  /** Why the last check has failed. `status` is then that of an earlier one. */
  readonly fault?: string | undefined;
  readonly audits?: Audits | Error;
  readonly exemptions?: ExemptionList | Error;
  readonly isChecking: boolean;
}

export interface Checker {
  /** Starts a check, unless one is running. */
  check(): void;
  /** Starts a check that sees all changes up to now: at once, or after the running one. */
  checkAnew(): void;
}

export function useFleetChecks(): Findings & Checker {
  const [findings, setFindings] = useState<Findings>({ isChecking: true });
  const checker = useMemo(() => createChecker((found) => setFindings((before) => ({ ...before, ...found }))), []);
  useEffect(() => {
    checker.check();
    document.addEventListener('visibilitychange', () => document.hidden || checker.check());
  }, []);
  return { ...findings, ...checker };
}

function createChecker(show: (found: Partial<Findings>) => void): Checker {
  let [isFirst, isRunning, isDue] = [true, false, false];
  let timer: ReturnType<typeof setTimeout> | undefined;

  const probe = async (): Promise<void> => {
    const checkedAt = new Date();
    // The store answers at once; an unreachable cluster only after its timeout.
    if (isFirst) show({ status: await readFleet(false) });
    isFirst = false;
    show({ status: await readFleet(true), checkedAt, fault: undefined });
  };
  const asResult = (error: Error): Error => error;

  const check = async (): Promise<void> => {
    if (isRunning) return;
    [isRunning, isDue] = [true, false];
    clearTimeout(timer);
    show({ isChecking: true });
    await Promise.all([
      probe().catch(({ message }: Error) => show({ fault: message })),
      fetchAudits()
        .catch(asResult)
        .then((audits) => show({ audits })),
      read<ExemptionList>('report', '--exemptions')
        .catch(asResult)
        .then((exemptions) => show({ exemptions })),
    ]);
    isRunning = false;

    if (isDue) return check();
    show({ isChecking: false });
    timer = setTimeout(() => document.hidden || check(), PAUSE_MS);
  };

  return {
    check,
    checkAnew() {
      isDue = true;
      void check();
    },
  };
}
