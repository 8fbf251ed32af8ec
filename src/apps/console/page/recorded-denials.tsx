/** The requests that one policy has lately denied in one cluster. An audit cannot find those: they left no object. */

import { useEffect, useState } from 'preact/hooks';
import { plural } from '#engine/values';
import type { Summary } from '#fleet/report';
import { byWorkload, lastSeen } from '../workloads.ts';
import { minuteText } from './ages.ts';
import { read } from './console-client.ts';
import { Words } from './words.tsx';

const MAX_ROWS = 5;

/** Lists a policy's recorded denials. It reads the records once, so give it the cluster as its `key`. */
export function RecordedDenials({ policy, cluster }: { readonly policy: string; readonly cluster: string }) {
  const [summary, setSummary] = useState<Summary | Error>();
  useEffect(() => {
    read<Summary>('report', '--cluster', cluster).then(setSummary, setSummary);
  }, [cluster]);

  if (!summary) return <p class="hint">Reading…</p>;
  if (summary instanceof Error) return <p class="hint">They are not known: {summary.message}</p>;

  const denials = summary.objects.filter(
    (row) => row.policy === policy && (row.action === 'Deny' || row.deniedByError),
  );
  const lines = byWorkload(denials).flatMap(({ title, findings }) =>
    findings.map(
      ({ count, latest }) =>
        `${title}, ${plural(count, 'time')}, last at ${minuteText(lastSeen(latest))} UTC: ${latest.message}`,
    ),
  );
  if (lines.length === 0) return <p class="hint">None is recorded in {cluster}.</p>;

  return (
    <ul aria-label="Recorded denials">
      {lines.slice(0, MAX_ROWS).map((line) => (
        <li key={line}>
          <Words text={line} />
        </li>
      ))}
      {lines.length > MAX_ROWS && <li>The tab Violations has {lines.length - MAX_ROWS} more.</li>}
    </ul>
  );
}
