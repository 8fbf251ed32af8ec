/** Why a stored workload violates its policies in one cluster, and an exception that would let it pass. */
import { formatFinding, isSkipped } from '#authoring/check/results.ts';
import { minuteInUtc } from '#authoring/output/table.ts';
import type { StandingRow } from '#fleet/report';
import type { ExplainedWorkload } from '../replies.ts';
import { ClusterDialog } from './cluster-dialog.tsx';
import { fetchWorkloadExplanation } from './console-client.ts';
import { verdictOf } from './verdicts.ts';

interface Props {
  readonly workload: StandingRow;
  readonly onClose: () => void;
}

export function WorkloadDialog({ workload: { kind, namespace, name, clusters }, onClose }: Props) {
  return (
    <ClusterDialog
      title={`${kind} ${[namespace, name].filter(Boolean).join('/')}`}
      clusters={clusters}
      read={(cluster) => fetchWorkloadExplanation({ cluster, kind, namespace, name })}
      onClose={onClose}
    >
      {(found) => found && <Explanation found={found} />}
    </ClusterDialog>
  );
}

function Explanation({ found }: { readonly found: ExplainedWorkload }) {
  const { auditedAt, audited, results, trace, problem, draft } = found;
  return (
    <>
      {results.map((result) => {
        const { title, tone } = verdictOf(result);
        return (
          <section key={result.name}>
            <h3>
              Now <span class={`badge ${tone}`}>{title}</span>
            </h3>
            <pre class="terminal">
              {isSkipped(result)
                ? result.reason
                : result.findings.map(formatFinding).join('\n') || 'No policy objects.'}
            </pre>
          </section>
        );
      })}
      {problem !== undefined && <p class="note">{problem}</p>}
      <h3>A drafted exception: read it, and save it among the policies</h3>
      <pre class="terminal">{draft}</pre>
      <details open={results.length === 0}>
        <summary>The audit of {minuteInUtc(auditedAt)}</summary>
        <pre class="terminal">{audited.join('\n')}</pre>
      </details>
      {trace !== '' && (
        <details>
          <summary>The value of each expression</summary>
          <pre class="terminal">{trace}</pre>
        </details>
      )}
    </>
  );
}
