/** The patches of a report, as a section of its page. */
import { html, type Markup } from './markup.ts';
import type { PatchSummary } from './patch-summary.ts';

const MOST_ROWS = 200;

/** Builds the page's section about patches. Empty without any. */
export function patchesSection({ workloads, dropped }: PatchSummary): Markup {
  if (workloads.length + dropped === 0) return html``;

  const rows = workloads.slice(0, MOST_ROWS).map(
    ({ cluster, namespace, workload, policy, exception, paths, last, count }) => html`<tr>
<td class="number">${count}</td>
<td>${exception === undefined ? 'patched' : 'excepted'}</td>
<td>${workload}<small>${namespace === undefined ? '' : `${namespace} `}in ${cluster}</small></td>
<td>${exception === undefined ? paths.join(', ') : `exception ${exception}`}<small>${policy}</small></td>
<td>${last.slice(0, 10)}</td>
</tr>
`,
  );
  const more = workloads.length - rows.length;

  return html`<section><h2>What mutations changed</h2>
<table>
<thead><tr><th>Requests</th><th>Result</th><th>Workload</th><th>What</th><th>Last day</th></tr></thead>
<tbody>
${rows}</tbody>
</table>
${more > 0 ? html`<p>And ${more} more: <code>postern report --output json</code> has all.</p>` : ''}
${dropped > 0 ? html`<p class="note">Patches that did not fit into the store: ${dropped}.</p>` : ''}
</section>`;
}
