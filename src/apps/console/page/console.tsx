/** The console: the fleet, its policies and exemptions, channels with their history, and what the policies objected to. */
import { render } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { FleetMatrix } from '#fleet/operations';
import type { ExemptionList } from '#fleet/report';
import type { ExemptionFilter } from '../exemption-filter.ts';
import type { Audits } from '../matrix.ts';
import { Channels } from './channels.tsx';
import { CommandDialog, type DialogCommand } from './command-dialog.tsx';
import { fetchAudits, read, readFleet } from './console-client.ts';
import { Exemptions } from './exemptions.tsx';
import { FleetPage } from './fleet.tsx';
import { PoliciesPage } from './policies.tsx';
import { StandingView, type WorkloadFilter } from './standing.tsx';
import { Violations } from './violations.tsx';

const VIEWS = ['Fleet', 'Policies', 'Exemptions', 'Channels', 'Workloads', 'Violations'] as const;

function Console() {
  const [view, setView] = useState<(typeof VIEWS)[number]>('Fleet');
  const [status, setStatus] = useState<FleetMatrix>();
  const [audits, setAudits] = useState<Audits>();
  const [filter, setFilter] = useState<WorkloadFilter>({});
  const [exemptions, setExemptions] = useState<ExemptionList | Error>();
  const [exemptionFilter, setExemptionFilter] = useState<ExemptionFilter>({});
  const [fault, setFault] = useState<string>();
  const [command, setCommand] = useState<DialogCommand>();
  const [age, setAge] = useState(0);
  const [isProbing, setProbing] = useState(true);
  useEffect(() => {
    let isCurrent = true;
    const load = async (): Promise<void> => {
      // The store answers at once; an unreachable cluster only after its timeout.
      for (const probes of [false, true]) {
        const found = await readFleet(probes);
        if (!isCurrent) return;
        setStatus(found);
      }
    };
    setStatus(undefined);
    setFault(undefined);
    setProbing(true);
    setAudits(undefined);
    fetchAudits().then(
      (found) => isCurrent && setAudits(found),
      (error: Error) => isCurrent && setFault(`The audits cannot be read: ${error.message}`),
    );
    setExemptions(undefined);
    const showExemptions = (found: ExemptionList | Error): unknown => isCurrent && setExemptions(found);
    read<ExemptionList>('report', '--exemptions').then(showExemptions, showExemptions);
    load()
      .catch((error: Error) => isCurrent && setFault(error.message))
      .finally(() => isCurrent && setProbing(false));
    return () => {
      isCurrent = false;
    };
  }, [age]);
  const showWorkloads = (chosen: WorkloadFilter): void => {
    setFilter(chosen);
    setView('Workloads');
  };
  const showExemptionsOf = (policy: string): void => {
    setExemptionFilter({ policy });
    setView('Exemptions');
  };
  const exemptionList = exemptions instanceof Error ? undefined : exemptions;
  return (
    <>
      <header class="top">
        <h1>
          <img src="icon.svg" alt="" width="20" height="20" />
          postern <span>console</span>
        </h1>
        {isProbing && <span class="hint">Probing clusters…</span>}
        <nav aria-label="Views">
          {VIEWS.map((name) => (
            <button type="button" key={name} aria-pressed={view === name} onClick={() => setView(name)}>
              {name}
            </button>
          ))}
        </nav>
        <button type="button" onClick={() => setAge(age + 1)}>
          Reload
        </button>
      </header>
      <main>
        {fault !== undefined && <p class="fault">{fault}</p>}
        {status && view === 'Fleet' && (
          <FleetPage status={status} isProbing={isProbing} audits={audits} onWorkloads={showWorkloads} />
        )}
        {status && view === 'Policies' && (
          <PoliciesPage
            clusters={status.clusters}
            audits={audits}
            exemptions={exemptionList}
            onWorkloads={showWorkloads}
            onExemptions={showExemptionsOf}
          />
        )}
        {view === 'Exemptions' && !exemptions && <p class="hint">Reading…</p>}
        {view === 'Exemptions' && exemptions instanceof Error && (
          <p class="fault">The exemptions cannot be read: {exemptions.message}</p>
        )}
        {view === 'Exemptions' && exemptionList && (
          <Exemptions list={exemptionList} filter={exemptionFilter} onFilter={setExemptionFilter} />
        )}
        {audits && view === 'Workloads' && <StandingView audits={audits} filter={filter} onFilter={setFilter} />}
        {status && view === 'Channels' && <Channels key={age} status={status} onCommand={setCommand} />}
        {status && view === 'Violations' && <Violations key={age} />}
      </main>
      {command && (
        <CommandDialog
          command={command}
          onClose={(hasRun) => {
            setCommand(undefined);
            if (hasRun) setAge(age + 1);
          }}
        />
      )}
    </>
  );
}

render(<Console />, document.body);
