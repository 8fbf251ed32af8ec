/** The view Exemptions: who is exempt from which policy, with the first end first. */
import { plural } from '#engine/values';
import { type ExemptionList, exemptionNotes } from '#fleet/report/exemptions.ts';
import { CHOICES, type ExemptionFilter, filterExemptions, menuValuesOf } from '../exemption-filter.ts';
import { ExemptionTable } from './exemption-table.tsx';

interface Props {
  readonly list: ExemptionList;
  readonly filter: ExemptionFilter;
  readonly onFilter: (filter: ExemptionFilter) => void;
}

const LABELS = { kind: 'Kind', policy: 'Policy', cluster: 'Cluster', owner: 'Owner', end: 'End' } as const;

export function Exemptions({ list, filter, onFilter }: Props) {
  const now = Date.now();
  const rows = filterExemptions(list.exemptions, filter, now);
  const all = plural(list.exemptions.length, 'exemption');

  // The chosen value stays in its menu, also if no row has it.
  const optionsOf = (choice: (typeof CHOICES)[number]): readonly string[] =>
    [...new Set([filter[choice] ?? '*', ...list.exemptions.flatMap((row) => menuValuesOf(row, choice, now))])]
      .filter((value) => value !== '*')
      .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));

  const notes = exemptionNotes(list);
  return (
    <>
      <div class="actions">
        {CHOICES.map((choice) => (
          <label class="field" key={choice}>
            <span>{LABELS[choice]}</span>
            <select
              value={filter[choice] ?? ''}
              onChange={({ currentTarget }) => onFilter({ ...filter, [choice]: currentTarget.value || undefined })}
            >
              <option value="">all</option>
              {optionsOf(choice).map((value) => (
                <option key={value} value={value}>
                  {value}
                </option>
              ))}
            </select>
          </label>
        ))}
        <input
          type="search"
          aria-label="Search exemptions"
          placeholder="Search"
          value={filter.text ?? ''}
          onInput={({ currentTarget }) => onFilter({ ...filter, text: currentTarget.value })}
        />
      </div>
      {notes.slice(0, list.unknown.length).map((note) => (
        <p key={note} class="fault">
          {note}
        </p>
      ))}
      <p role="status">{rows.length === list.exemptions.length ? all : `${rows.length} of ${all}`}</p>
      <ExemptionTable key={JSON.stringify(filter)} rows={rows} pageSize={100} />
      <p class="hint">{notes.at(-1)}</p>
    </>
  );
}
