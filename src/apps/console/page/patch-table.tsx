/** What mutating policies changed, by workload and policy. */
import type { WorkloadPatches } from '#fleet/report';
import { minuteText } from './ages.ts';
import { TableHead } from './table-head.tsx';
import { Words } from './words.tsx';

const COLUMNS = ['Requests', 'Action', 'Mutation', 'Cluster', 'Workload', 'Last seen (UTC)', 'Paths'];

/** More are too many to look at. */
const MOST_ROWS = 100;

export function PatchTable({ rows }: { readonly rows: readonly WorkloadPatches[] }) {
  return (
    <section class="card" aria-label="Patches">
      <table>
        <TableHead columns={COLUMNS} />
        <tbody>
          {rows.slice(0, MOST_ROWS).map((row) => (
            <Row key={[row.cluster, row.namespace, row.workload, row.policy, row.exception].join(' ')} row={row} />
          ))}
        </tbody>
      </table>
      {rows.length > MOST_ROWS && <p class="hint">And {rows.length - MOST_ROWS} more patches.</p>}
    </section>
  );
}

function Row({ row }: { readonly row: WorkloadPatches }) {
  const { cluster, namespace, workload, policy, exception, paths, last, count } = row;
  return (
    <tr>
      <td data-label="Requests">{count}</td>
      <td>
        <span class="badge info">{exception === undefined ? 'patched' : 'excepted'}</span>
      </td>
      <td>
        <Words text={policy} />
      </td>
      <td data-label="Cluster">
        <Words text={cluster} />
      </td>
      <td>
        <Words text={namespace === undefined ? workload : `${workload} in ${namespace}`} />
      </td>
      <td data-label="Last seen (UTC)">
        <time dateTime={last}>{minuteText(last)}</time>
      </td>
      <td class="whole">
        <Words text={exception === undefined ? paths.join(', ') : `none, by the exception ${exception}`} />
      </td>
      <td />
    </tr>
  );
}
