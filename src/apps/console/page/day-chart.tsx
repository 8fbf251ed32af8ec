/** The requests with violations by day, as stacked bars. */
import { plural } from '#engine/values';
import type { WorkloadDay } from '../workloads.ts';

const MOST_LABELS = 16;
const HEIGHT_PX = 90;

export function DayChart({ days }: { readonly days: readonly WorkloadDay[] }) {
  const scale = HEIGHT_PX / Math.max(1, ...days.map(({ count }) => count));
  const step = Math.ceil(days.length / MOST_LABELS);
  return (
    <section class="card">
      <header>
        <h2>Violations by day</h2>
        <span class="about">UTC</span>
        <span class="badge bad">denied, failed or undecided</span>
        <span class="badge warn">warned, audited or excepted</span>
      </header>
      <ul class="chart" aria-label="Violations by day">
        {days.map(({ date, count, refused, countsViolations }, index) => (
          <li
            key={date}
            title={`${date}: ${plural(count, countsViolations ? 'violation' : 'request')}, of which ${count - refused} only warned, audited or excepted`}
          >
            {step === 1 && (
              <small>
                {count}
                {countsViolations && '*'}
              </small>
            )}
            <div class="warn" style={{ height: `${(count - refused) * scale}px` }} />
            <div class="bad" style={{ height: `${refused * scale}px` }} />
            <small>{index % step === 0 && date.slice(5)}</small>
          </li>
        ))}
      </ul>
      {days.some(({ countsViolations }) => countsViolations) && (
        <p class="hint">* The records do not show which violations share a request, so this day counts violations.</p>
      )}
    </section>
  );
}
