/** The console: the fleet, its policies and exemptions, channels with their history, and what the policies objected to. */
import { render } from 'preact';
import { useState } from 'preact/hooks';
import type { ExemptionFilter } from '../exemption-filter.ts';
import { Channels } from './channels.tsx';
import { CommandDialog, type DialogCommand } from './command-dialog.tsx';
import { Exemptions } from './exemptions.tsx';
import { FleetPage } from './fleet.tsx';
import { useFleetChecks } from './fleet-checks.ts';
import { addHistoryEntry, useKeptState } from './kept-state.ts';
import { PoliciesPage } from './policies.tsx';
import { StandingView, type WorkloadFilter } from './standing.tsx';
import { Violations } from './violations.tsx';

const VIEWS = ['Fleet', 'Policies', 'Exemptions', 'Channels', 'Workloads', 'Violations'] as const;
type View = (typeof VIEWS)[number];

function Console() {
  const [view, setView] = useKeptState<View>('view', 'Fleet');
  const [filter, setFilter] = useKeptState<WorkloadFilter>('workloads', {});
  const [exemptionFilter, setExemptionFilter] = useKeptState<ExemptionFilter>('exemptions', {});
  const [command, setCommand] = useState<DialogCommand>();
  const { status, checkedAt, fault, audits: foundAudits, exemptions, isChecking, check, checkAnew } = useFleetChecks();

  const open = (next: View): void => {
    if (next !== view) addHistoryEntry();
    setView(next);
    if (next === 'Fleet') check();
  };
  const showWorkloads = (chosen: WorkloadFilter): void => {
    open('Workloads');
    setFilter(chosen);
  };
  const showExemptionsOf = (policy: string): void => {
    open('Exemptions');
    setExemptionFilter({ policy });
  };
  const audits = foundAudits instanceof Error ? undefined : foundAudits;
  const isUnpublished = status !== undefined && Object.keys(status.channels).length === 0;
  const exemptionList = exemptions instanceof Error ? undefined : exemptions;
  return (
    <>
      <header class="top">
        <h1>
          <img src="icon.svg" alt="" width="20" height="20" />
          postern <span>console</span>
        </h1>
        <span class="hint">
          {checkedAt && `Last check at ${checkedAt.toLocaleTimeString([], { timeZoneName: 'short' })}. `}
          {isChecking && 'Probing clusters…'}
        </span>
        <nav aria-label="Views">
          {VIEWS.map((name) => (
            <button type="button" key={name} aria-pressed={view === name} onClick={() => open(name)}>
              {name}
            </button>
          ))}
        </nav>
        <button type="button" onClick={checkAnew}>
          Reload
        </button>
      </header>
      <main>
        {fault !== undefined && <p class="fault">{fault}</p>}
        {fault === undefined && foundAudits instanceof Error && (
          <p class="fault">The audits cannot be read: {foundAudits.message}</p>
        )}
        {status && view === 'Fleet' && (
          <FleetPage
            status={status}
            isProbing={!checkedAt}
            isOld={fault !== undefined}
            audits={audits}
            onWorkloads={showWorkloads}
            onCommand={setCommand}
          />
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
        {view === 'Exemptions' && exemptions instanceof Error && isUnpublished && (
          <p class="hint">Nothing is published yet. The tab Fleet says what to do first.</p>
        )}
        {view === 'Exemptions' && exemptions instanceof Error && !isUnpublished && (
          <p class="fault">The exemptions cannot be read: {exemptions.message}</p>
        )}
        {view === 'Exemptions' && exemptionList && (
          <Exemptions list={exemptionList} filter={exemptionFilter} onFilter={setExemptionFilter} />
        )}
        {audits && view === 'Workloads' && <StandingView audits={audits} filter={filter} onFilter={setFilter} />}
        {status && view === 'Channels' && <Channels status={status} onCommand={setCommand} />}
        {status && view === 'Violations' && <Violations checkedAt={checkedAt} />}
      </main>
      {command && (
        <CommandDialog
          command={command}
          onClose={(hasRun) => {
            setCommand(undefined);
            if (hasRun) checkAnew();
          }}
        />
      )}
    </>
  );
}

render(<Console />, document.body);
