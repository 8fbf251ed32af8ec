/** Why a stored workload violates its policies in one cluster, and an exception that would let it pass. */
import { formatFinding, isSkipped } from '#authoring/check/results.ts';
import { minuteInUtc } from '#authoring/output/table.ts';
import type { StandingRow } from '#fleet/report';
import type { ExplainedWorkload } from '../replies.ts';
import { ClusterDialog } from './cluster-dialog.tsx';
import { fetchWorkloadExplanation } from './console-client.ts';
import { CopyableText } from './copyable-text.tsx';
import { verdictOf } from './verdicts.ts';
import { Step } from './words.tsx';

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
  const { origin, promotion, auditedAt, audited, results, trace, problem, draft } = found;
  return (
    <>
      {results.map((result) => {
        const { title, tone } = verdictOf(result);
        return (
          <section key={result.name}>
            <h3>
              Now <span class={`badge ${tone}`}>{title}</span>
            </h3>
            <p class="hint">{origin}</p>
            <pre class="terminal">
              {isSkipped(result)
                ? result.reason
                : result.findings.map(formatFinding).join('\n') || 'No policy objects.'}
            </pre>
          </section>
        );
      })}
      {problem !== undefined && <p class="note">{problem}</p>}
      <CopyableText title="A drafted exception" note="Read it, save it among the policies, and sync." text={draft} />
      {promotion !== undefined && (
        <p class="note">
          <Step
            text={`This cluster follows another channel, so after the sync it also needs Promote, or \`${promotion}\`.`}
          />
        </p>
      )}
      <details open={results.length === 0}>
        <summary>The audit of {minuteInUtc(auditedAt)}</summary>
        <pre class="terminal">{audited.join('\n')}</pre>
      </details>
      {trace !== '' && (
        <details>
          <summary>What each policy did</summary>
          <pre class="terminal">{trace}</pre>
        </details>
      )}
    </>
  );
}
