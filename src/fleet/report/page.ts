/** A report as one HTML file, without scripts: charts are bars of SVG, and all texts around them are HTML. */

import { DAY_MS, plural } from '#engine/values';
import { html, Markup } from './markup.ts';
import { patchesSection } from './patches-page.ts';
import { countExceptedApart, countShown, type ShownActions, type ShownCount, showAction } from './shown-action.ts';
import {
  type ObjectViolation,
  operationNote,
  type PolicySummary,
  type Summary,
  total,
  violationRows,
  warningPolicies,
} from './summary.ts';

/** The first and the last day, `2026-12-17`. */
export interface Days {
  readonly from: string;
  readonly to: string;
}

/** What policies did, in the order of the bars. Each has a colour of its name in the style. */
const RESULTS: readonly (readonly [name: string, count: (actions: ShownActions) => number])[] = [
  ['denied', ({ Deny }) => Deny],
  ['failed', (actions) => actions.Error + actions.Undecided],
  ['warned', ({ Warn }) => Warn],
  ['audited', ({ Audit }) => Audit],
  ['excepted', ({ Excepted }) => Excepted],
];

const RESULT_OF: Readonly<Record<keyof ShownActions, string>> = {
  Deny: 'denied',
  Error: 'failed',
  Undecided: 'failed',
  Warn: 'warned',
  Audit: 'audited',
  Excepted: 'excepted',
};

const MOST_BARS = 12;
const MOST_ROWS = 200;

export function reportPage(
  summary: Summary,
  days: Days,
  note = '',
  standing: Markup = html``,
  exemptions: Markup = html``,
): string {
  const { clusters, reviews, dropped, objects, unmatched } = summary;
  const { policies, byNamespace, byCluster, byDay } = countExceptedApart(summary);
  const warned = warningPolicies(summary);
  const all = countShown(objects);
  const unit = all.countsViolations ? ' (violations)' : '';
  const sums = RESULTS.map(
    ([name, count]) => html`<div><dt><i class="${name}"></i>${name}${unit}</dt><dd>${count(all.actions)}</dd></div>`,
  );
  const page = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Violations from ${days.from} to ${days.to}</title>
<style>${STYLE}</style>
</head>
<body>
<header>
<h1>What the policies objected to</h1>
<p>${days.from} to ${days.to} (UTC): ${groupedPlural(reviews, 'webhook call')} in ${groupedPlural(clusters.length, 'cluster')}</p>
</header>
<main>
<dl class="sums">${sums}</dl>
${note === '' ? '' : html`<p class="note">${note}</p>`}
${dropped > 0 ? html`<p class="note">${groupedPlural(dropped, 'more violation')} did not fit into the store.</p>` : ''}${summary.throttled > 0 ? html`<p class="note">Violations can be missing: the function reached its limit of writes ${groupedPlural(summary.throttled, 'time')}, so counts are lower bounds.</p>` : ''}
<section><h2>By day</h2>${columns(byDay, days)}</section>
<div class="charts">
${bars('By policy', policies, '(undecided)')}
${bars('By namespace', byNamespace, '(none)')}
${clusters.length > 1 ? bars('By cluster', byCluster, '') : ''}
</div>
<section>
<h2>Who would be hit by Deny</h2>
${warned.length === 0 ? html`<p>No recorded request. Only objects that were created or changed in this period have records. To check the others, run an audit.</p>` : html`<p>These policies only warn or audit. If they denied, they would also refuse:</p>`}
${warned.map(hits)}
</section>
<section>
<h2>Policies that no request matched</h2>
${unmatched.length === 0 ? html`<p>None is known. With a prefilter, the function does not see all requests, so it cannot tell.</p>` : html`<ul class="names">${unmatched.map((name) => html`<li>${name}</li>`)}</ul>`}
</section>
${unused(summary)}${violations(objects)}${patchesSection(summary.patches)}${standing}${exemptions}
</main>
</body>
</html>
`;
  return page.text;
}

/** One column for each day, with those that have no violations. */
function columns(byDay: readonly ShownCount[], { from, to }: Days): Markup {
  const counts = new Map(byDay.map((row) => [row.name, row]));
  const names: string[] = [];
  for (let time = Date.parse(from); time <= Date.parse(to); time += DAY_MS)
    names.push(new Date(time).toISOString().slice(0, 10));
  const most = Math.max(1, ...byDay.map(({ actions }) => total(actions)));
  const step = Math.ceil(names.length / 8);
  return html`<div class="days">${names.map((name, index) => {
    const { actions, requests } = counts.get(name) ?? {};
    const sum = requests?.count ?? 0;
    // From the last day back, so that it has its label.
    const label = (names.length - 1 - index) % step === 0 ? name.slice(5) : '';
    return html`<div title="${describe(name, counts.get(name))}"><b>${step === 1 && sum > 0 ? sum : ''}</b>${bar(actions, most, true)}<span>${label}</span></div>`;
  })}</div>`;
}

function bars(title: string, counts: readonly ShownCount[], nameless: string): Markup {
  const shown = counts.slice(0, MOST_BARS);
  const most = Math.max(1, ...shown.map(({ actions }) => total(actions)));
  const rows = shown.map(
    (row) =>
      html`<li title="${describe(row.name || nameless, row)}"><span>${row.name || nameless}</span>${bar(row.actions, most, false)}<b>${row.requests.count}${row.requests.countsViolations ? ' violations' : ''}</b></li>`,
  );
  const more = counts.length > shown.length ? html`<p>and ${counts.length - shown.length} more</p>` : '';
  return html`<section><h2>${title}</h2>${rows.length === 0 ? html`<p>None.</p>` : html`<ul class="bars">${rows}</ul>`}${more}</section>`;
}

/** The parts of a bar, of 100 units for `most`. The drawing is stretched to the space that it gets. */
function bar(actions: ShownActions | undefined, most: number, isUpright: boolean): Markup {
  let start = 0;
  const parts = RESULTS.flatMap(([name, count]) => {
    const size = actions ? (count(actions) / most) * 100 : 0;
    const [at, length] = [isUpright ? 100 - start - size : start, String(Number(size.toFixed(2)))];
    start += size;
    const place = String(Number(at.toFixed(2)));
    if (size === 0) return [];
    return isUpright
      ? html`<rect class="${name}" x="0" width="10" y="${place}" height="${length}"/>`
      : html`<rect class="${name}" y="0" height="10" x="${place}" width="${length}"/>`;
  });
  return html`<svg viewBox="0 0 ${isUpright ? '10 100' : '100 10'}" preserveAspectRatio="none" aria-hidden="true">${parts}</svg>`;
}

function describe(name: string, row: ShownCount | undefined): string {
  const { actions } = row ?? {};
  const countsViolations = row?.countsViolations ?? row?.requests.countsViolations;
  const parts = RESULTS.flatMap(([result, count]) =>
    actions && count(actions) > 0 ? [`${count(actions)} ${result}`] : [],
  );
  return `${name}: ${parts.join(', ') || 'none'}${countsViolations ? ' (violations, not requests)' : ''}`;
}

function unused({ unusedExceptions, unusedChecks }: Summary): Markup {
  const list = (title: string, names: readonly string[]): Markup =>
    names.length === 0
      ? html``
      : html`<section>
<h2>${title}</h2>
<ul class="names">${names.map((name) => html`<li>${name}</li>`)}</ul>
</section>`;
  const checks = unusedChecks.map(({ exception, checks: names }) => `${exception}: ${names.join(', ')}`);
  return html`${list('Exceptions that no request used', unusedExceptions)}${list('Checks of exceptions that no request needed', checks)}`;
}

function hits({ name, wouldHit }: PolicySummary): Markup {
  const shown = wouldHit.slice(0, MOST_ROWS).map((object) => html`<li>${object}</li>`);
  const more = wouldHit.length > MOST_ROWS ? html`<li>and ${wouldHit.length - MOST_ROWS} more</li>` : '';
  return html`<details${wouldHit.length <= 10 ? html` open` : ''}><summary>${name} <b>${groupedPlural(wouldHit.length, 'object')}</b></summary><ul>${shown}${more}</ul></details>`;
}

function violations(objects: readonly ObjectViolation[]): Markup {
  const rows = violationRows(objects, (one) => JSON.stringify([one.policy, RESULT_OF[showAction(one)], one.message]));
  const shown = rows.slice(0, MOST_ROWS).map(({ records: [first], count, countsViolations, day }) => {
    const { cluster, resource, namespace, name, policy, message } = first;
    const result = RESULT_OF[showAction(first)];
    return html`<tr>
<td class="number">${countsViolations ? plural(count, 'violation') : count}</td>
<td><i class="${result}"></i>${result}</td>
<td>${[namespace, name].filter((text) => text !== undefined).join('/') || '-'}<small>${resource} in ${cluster}${operationNote(first)}</small></td>
<td>${message}<small>${policy}</small></td>
<td>${day}</td>
</tr>
`;
  });
  const more =
    rows.length > MOST_ROWS
      ? html`<p>And ${rows.length - MOST_ROWS} more: <code>postern report --output json</code> has all.</p>`
      : '';
  return html`<section><h2>All violations</h2>
<table>
<thead><tr><th>Requests</th><th>Result</th><th>Object</th><th>Why</th><th>Last day</th></tr></thead>
<tbody>
${shown}</tbody>
</table>
${more}</section>`;
}

function groupedPlural(count: number, noun: string): string {
  return plural(count, noun, count.toLocaleString('en-US'));
}

const STYLE = new Markup(`
:root {
  color-scheme: light dark;
  --page: light-dark(#f4f5f7, #0d0f14);
  --surface: light-dark(#ffffff, #14171f);
  --border: light-dark(#dfe2e8, #2a2f3c);
  --text: light-dark(#1a1e28, #e4e7ee);
  --muted: light-dark(#5a6275, #9aa3b5);
  --denied: light-dark(#c8372d, #ef6a5f);
  --failed: light-dark(#7a4fd0, #a88bf0);
  --warned: light-dark(#e09a1f, #e5b04a);
  --excepted: light-dark(#8a919c, #9aa3af);
  --audited: light-dark(#4f86c6, #6ea3df);
}
* { box-sizing: border-box; margin: 0; padding: 0; }
body { max-width: 1120px; margin: 0 auto; padding: 28px 16px 48px; background: var(--page); color: var(--text); font: 14px/1.5 system-ui, sans-serif; }
header p, small, .days span, th, .note { color: var(--muted); }
h1 { font-size: 22px; }
h2 { margin-bottom: 12px; font-size: 15px; }
ul { list-style: none; }
section, .sums div { padding: 16px; border: 1px solid var(--border); border-radius: 10px; background: var(--surface); }
main > *, header { margin-bottom: 16px; }
i { display: inline-block; width: 10px; height: 10px; margin-right: 7px; border-radius: 3px; }
.denied { background: var(--denied); fill: var(--denied); }
.failed { background: var(--failed); fill: var(--failed); }
.warned { background: var(--warned); fill: var(--warned); }
.excepted { background: var(--excepted); fill: var(--excepted); }
.audited { background: var(--audited); fill: var(--audited); }
.sums { display: grid; grid-template-columns: repeat(auto-fit, minmax(130px, 1fr)); gap: 16px; }
.sums dd { font-size: 26px; font-weight: 650; font-variant-numeric: tabular-nums; }
.days { display: flex; gap: 2px; }
.days div { display: flex; flex: 1 1 0; flex-direction: column; align-items: center; min-width: 0; }
.days b { height: 20px; font-size: 12px; font-weight: 500; }
.days svg { width: 100%; max-width: 56px; height: 140px; border-bottom: 1px solid var(--border); }
.days span { height: 20px; font-size: 12px; white-space: nowrap; }
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(320px, 100%), 1fr)); gap: 16px; }
.bars li { display: grid; grid-template-columns: minmax(0, 2fr) minmax(0, 3fr) 3.5em; gap: 10px; align-items: center; padding: 3px 0; }
.bars span { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.bars svg { width: 100%; height: 12px; }
.bars b { font-weight: 500; font-variant-numeric: tabular-nums; }
details { margin-top: 10px; }
summary { cursor: pointer; font-weight: 600; }
summary b { margin-left: 6px; color: var(--muted); font-weight: 400; }
details ul { padding: 4px 0 0 18px; columns: 2 340px; overflow-wrap: anywhere; }
.names { display: flex; flex-wrap: wrap; gap: 8px; }
.names li { padding: 2px 10px; border: 1px solid var(--border); border-radius: 12px; }
table { width: 100%; border-collapse: collapse; }
th { font-weight: 500; text-align: left; }
th, td { padding: 8px 16px 8px 0; border-top: 1px solid var(--border); vertical-align: top; }
td:nth-child(3), td:nth-child(4) { overflow-wrap: anywhere; }
td:nth-child(2), td:last-child { white-space: nowrap; }
small { display: block; font-size: 12px; }
.standing table { margin-top: 16px; table-layout: fixed; }
.standing td { white-space: normal; overflow-wrap: anywhere; }
.standing th:first-child { width: 28%; }
.exemptions td { white-space: normal; overflow-wrap: anywhere; }
.exemptions td:nth-child(2) { width: 36%; }
.number { font-variant-numeric: tabular-nums; }
@media (max-width: 640px) {
  thead { display: none; }
  tr { display: grid; grid-template-columns: auto auto 1fr; gap: 4px 14px; padding: 10px 0; border-top: 1px solid var(--border); }
  td { padding: 0; border: 0; }
  td:nth-child(3), td:nth-child(4) { grid-column: 1 / -1; order: 1; }
  .number::after { content: "×"; }
  td:last-child { color: var(--muted); text-align: right; }
  .exemptions tr { display: block; }
  .exemptions td, .exemptions td:nth-child(2) { display: block; width: auto; }
}
@media print { body { max-width: none; } section { break-inside: avoid; } }
`);
