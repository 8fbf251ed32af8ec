/** Why a stored workload violates its policies in one cluster, and an exception that would let it pass. */
import type { StandingRow } from '#fleet/report';
import { ClusterDialog } from './cluster-dialog.tsx';
import { fetchWorkloadExplanation } from './console-client.ts';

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
      {(found) =>
        found && (
          <>
            <h3>Why</h3>
            <pre class="terminal">{found.explanation}</pre>
            <h3>A drafted exception: read it, and save it among the policies</h3>
            <pre class="terminal">{found.draft}</pre>
          </>
        )
      }
    </ClusterDialog>
  );
}
