/** The list of exemptions as a part of the report's page. */
import { plural } from '#engine/values';
import { type ExemptionList, type ExemptionRow, exemptionNotes, policiesText } from './exemptions.ts';
import { html, type Markup } from './markup.ts';

/** Unlike the page's other tables, this one is never cut: an auditor needs each row. */
export function exemptionsSection(list: ExemptionList): Markup {
  return html`<section class="exemptions">
<h2>${plural(list.exemptions.length, 'exemption')}</h2>
${exemptionNotes(list).map((note) => html`<p class="note">${note}</p>`)}
<table><thead><tr><th>exemption</th><th>exempt</th><th>clusters</th><th>owner and reason</th><th>end</th></tr></thead><tbody>
${list.exemptions.map(rowOf)}</tbody></table>
</section>`;
}

function rowOf(row: ExemptionRow): Markup {
  const { kind, name = '', scope, clusters, owner = '', reason = '', expires = 'no end', lastUsed } = row;
  const cells = [
    html`${kind} ${name}<small>from ${policiesText(row)}</small>`,
    scope.length > 0 ? html`${scope.map((phrase) => html`<div>${phrase}</div>`)}` : html`all requests`,
    html`${clusters.join(', ')}`,
    html`${owner}<small>${reason}</small>`,
    html`${expires}<small>${lastUsed ? `last used ${lastUsed.slice(0, 10)}` : ''}</small>`,
  ];
  return html`<tr>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>\n`;
}
