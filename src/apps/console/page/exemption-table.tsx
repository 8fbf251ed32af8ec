/** A table of exemptions. It shows one page of rows at first, and a further one on each click. */

import { useState } from 'preact/hooks';
import { type ExemptionRow, policiesText } from '#fleet/report/exemptions.ts';
import { ENDS_SOON, menuValuesOf } from '../exemption-filter.ts';
import { formatTimeAgo, minuteText } from './ages.ts';
import { ClusterNames } from './cluster-state.tsx';
import { ColumnHeads } from './table-head.tsx';
import { Words } from './words.tsx';

const COLUMNS = ['End (UTC)', 'Exemption', 'What is exempt', 'Clusters', 'Owner and reason'];

interface Props {
  readonly rows: readonly ExemptionRow[];
  readonly pageSize: number;
}

export function ExemptionTable({ rows, pageSize }: Props) {
  const [count, setCount] = useState(pageSize);
  return (
    <section class="card exemptions" aria-label="Exemptions">
      <table>
        <ColumnHeads columns={COLUMNS} />
        <tbody>
          {rows.slice(0, count).map((row, index) => (
            <Row key={index} row={row} />
          ))}
        </tbody>
      </table>
      {rows.length === 0 && <p class="hint">No listed exemption matches.</p>}
      {rows.length > count && (
        <p class="hint">
          <button type="button" class="link" onClick={() => setCount(count + pageSize)}>
            Show more: {rows.length - count} are left
          </button>
        </p>
      )}
    </section>
  );
}

function Row({ row }: { readonly row: ExemptionRow }) {
  const { kind, name = '', scope, clusters, owner, reason, expires, lastUsed } = row;
  const endsSoon = menuValuesOf(row, 'end', Date.now()).includes(ENDS_SOON);
  return (
    <tr>
      <td class="whole">
        <span class={`badge ${endsSoon ? 'warn' : 'none'}`}>{expires ? `until ${minuteText(expires)}` : 'no end'}</span>
        {lastUsed && <div class="hint">used {formatTimeAgo(lastUsed)}</div>}
      </td>
      <td class="whole">
        <Words text={`${kind} ${name}`} />
        <div class="hint">
          <Words text={`from ${policiesText(row)}`} />
        </div>
      </td>
      <td class="whole">
        {(scope.length > 0 ? scope : ['all requests']).map((phrase) => (
          <div key={phrase}>
            <Words text={phrase} />
          </div>
        ))}
      </td>
      <td data-label="Clusters">
        <ClusterNames clusters={clusters} />
      </td>
      <td class="whole">
        <Words text={owner ?? ''} />
        <div class="hint">
          <Words text={reason ?? ''} />
        </div>
      </td>
    </tr>
  );
}
