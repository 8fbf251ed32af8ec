/** Violations by day, as stacked bars. */
import type { WorkloadDay } from '../workloads.ts';

const MOST_LABELS = 16;
const HEIGHT_PX = 90;

export function DayChart({ days }: { readonly days: readonly WorkloadDay[] }) {
  const scale = HEIGHT_PX / Math.max(1, ...days.map(({ total }) => total));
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
        {days.map(({ date, warned, total }, index) => (
          <li key={date} title={`${date}: ${total}, of which ${warned} warned, audited or excepted`}>
            {step === 1 && <small>{total}</small>}
            <div class="warn" style={{ height: `${warned * scale}px` }} />
            <div class="bad" style={{ height: `${(total - warned) * scale}px` }} />
            <small>{index % step === 0 && date.slice(5)}</small>
          </li>
        ))}
      </ul>
    </section>
  );
}
