/** Violations by policy, namespace or cluster. A click on a name filters the view by it. */
import { useState } from 'preact/hooks';
import type { Total, TotalsKey } from '../totals.ts';

interface Props {
  readonly by: TotalsKey;
  readonly totals: readonly Total[];
  readonly onChoose: (name: string) => void;
}

/** The others are shown on a click. */
const FIRST_ROWS = 5;

export function TotalsTable({ by, totals, onChoose }: Props) {
  const [isExpanded, setExpanded] = useState(false);
  const shown = isExpanded ? totals : totals.slice(0, FIRST_ROWS);
  const hasFailures = totals.some(({ failed }) => failed > 0);
  const hasExcepted = totals.some(({ excepted }) => excepted > 0);
  return (
    <section class="card totals" aria-label={`By ${by}`}>
      <table>
        <thead>
          <tr>
            <th scope="col">
              <h2>By {by}</h2>
            </th>
            <th scope="col">Denied</th>
            {hasFailures && <th scope="col">Failed or undecided</th>}
            <th scope="col">Warned or audited</th>
            {hasExcepted && <th scope="col">Excepted</th>}
          </tr>
        </thead>
        <tbody>
          {shown.map(({ name, denied, failed, warned, excepted, countsViolations }) => (
            <tr key={name}>
              <th scope="row">
                {name === '' ? (
                  '(none)'
                ) : (
                  <button type="button" class="link" onClick={() => onChoose(name)}>
                    {name}
                  </button>
                )}
                {countsViolations && <small class="hint"> (violations, not requests)</small>}
              </th>
              <td class={denied > 0 ? 'bad' : 'hint'}>{denied}</td>
              {hasFailures && <td class={failed > 0 ? 'bad' : 'hint'}>{failed}</td>}
              <td class={warned > 0 ? '' : 'hint'}>{warned}</td>
              {hasExcepted && <td class="hint">{excepted}</td>}
            </tr>
          ))}
        </tbody>
      </table>
      {shown.length < totals.length && (
        <p class="hint">
          <button type="button" class="link" onClick={() => setExpanded(true)}>
            Show all {totals.length}
          </button>
        </p>
      )}
    </section>
  );
}
