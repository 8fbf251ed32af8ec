/** One policy in one cluster: what it asks for, its bindings, exemptions, denials and violators, and its source. */

import type { ExemptionList } from '#fleet/report';
import { filterExemptions } from '../exemption-filter.ts';
import type { Audits } from '../matrix.ts';
import type { PolicyDetails } from '../policy-details.ts';
import type { FleetPolicySummary } from '../policy-summaries.ts';
import { ClusterDialog } from './cluster-dialog.tsx';
import { fetchPolicy } from './console-client.ts';
import { ExemptionTable } from './exemption-table.tsx';
import { RecordedDenials } from './recorded-denials.tsx';
import { Words } from './words.tsx';

interface Props {
  readonly summary: FleetPolicySummary;
  /** Each is absent until it has been read. */
  readonly audits: Audits | undefined;
  readonly exemptions: ExemptionList | undefined;
  readonly onWorkloads: (cluster: string) => void;
  readonly onClose: () => void;
}

/** The views Exemptions and Workloads have room for more. */
const MOST_ROWS = 5;

export function PolicyDialog({ summary, audits, exemptions, onWorkloads, onClose }: Props) {
  const { policy, clusters, audited, onlyMutates } = summary;
  return (
    <ClusterDialog
      title={policy}
      class="policy"
      clusters={clusters}
      read={(cluster) => fetchPolicy(policy, cluster)}
      onClose={onClose}
    >
      {(details = [], cluster) => (
        <>
          {details.map((described) => (
            <Description key={described.kind} details={described} />
          ))}

          <h3>Exemptions</h3>
          <PolicyExemptions policy={policy} cluster={cluster} list={exemptions} />

          {!onlyMutates && (
            <>
              <h3>Denials of the last seven days</h3>
              <RecordedDenials key={cluster} policy={policy} cluster={cluster} />

              <h3>Violators</h3>
              <Violators
                policy={policy}
                cluster={cluster}
                audits={audits}
                isAudited={audited.includes(cluster)}
                onAll={() => onWorkloads(cluster)}
              />
            </>
          )}

          {details.map(({ kind, source, written }) => (
            <section key={kind}>
              <h3>Source</h3>
              <p class="hint">
                As {cluster} runs it.{' '}
                {written ? `Your project has it in ${written.place}.` : 'Your files do not show it.'}
              </p>
              <pre class="terminal">{source}</pre>
            </section>
          ))}
        </>
      )}
    </ClusterDialog>
  );
}

function Description({ details: { kind, requests, checks, bindings, written } }: { readonly details: PolicyDetails }) {
  const asked = [...checks, ...(written?.description ?? [])];
  return (
    <>
      <h3>{kind === 'MutatingAdmissionPolicy' ? 'What it changes' : 'What it asks for'}</h3>
      <Lines lines={asked.length > 0 ? asked : ['It has no description: see its source below.']} />
      <h3>Requests</h3>
      <Lines lines={requests} />
      <h3>Bindings</h3>
      <Lines lines={bindings.map(({ name, phrases }) => `${name}: ${phrases.join('; ')}`)} />
    </>
  );
}

interface Subject {
  readonly policy: string;
  readonly cluster: string;
}

function PolicyExemptions({ policy, cluster, list }: Subject & { readonly list: ExemptionList | undefined }) {
  if (!list) return <p class="hint">They have not been read.</p>;

  const unknown = list.unknown.find((entry) => entry.cluster === cluster);
  if (unknown) return <p class="fault">They are not known: {unknown.problem}</p>;

  const rows = filterExemptions(list.exemptions, { policy, cluster }, Date.now());
  return <ExemptionTable key={cluster} rows={rows} pageSize={MOST_ROWS} />;
}

interface ViolatorsProps extends Subject {
  readonly audits: Audits | undefined;
  /** Whether the cluster's audit has judged the policy as it is now. */
  readonly isAudited: boolean;
  readonly onAll: () => void;
}

function Violators({ policy, cluster, audits, isAudited, onAll }: ViolatorsProps) {
  const audit = audits?.clusters.find((entry) => entry.cluster === cluster);
  if (!audits || !audit?.results) return <p class="hint">No audit of {cluster} has been read.</p>;

  const findings = audits.findings.filter((row) => row.policy === policy && row.clusters.includes(cluster));
  const lines = findings.slice(0, MOST_ROWS).map(({ result, kind, namespace, name, message }) => {
    return `${result}: ${kind} ${[namespace, name].filter(Boolean).join('/')}: ${message}`;
  });
  return (
    <>
      {audit.problem && <p class="note">{`${cluster}: ${audit.problem}`}</p>}
      <Lines
        lines={lines.length > 0 ? lines : [isAudited ? `The audit of ${cluster} has found none.` : 'Not audited yet.']}
      />
      {findings.length > 0 && (
        <p>
          <button type="button" class="link" onClick={onAll}>
            Show all in the tab Workloads
          </button>
        </p>
      )}
    </>
  );
}

function Lines({ lines }: { readonly lines: readonly string[] }) {
  return (
    <ul>
      {lines.map((line, index) => (
        <li key={index}>
          <Words text={line} />
        </li>
      ))}
    </ul>
  );
}
