/** Writes what was measured into a page, between `<!-- <name> -->` and `<!-- end -->`. */
import { readFileSync, writeFileSync } from 'node:fs';

/** The first row is the head. `note` stands above the table. */
export function writeTable(name, [head, ...rows], note = '', page = 'docs/maintainers/benchmarks.md') {
  const line = (cells) => `| ${cells.join(' | ')} |`;
  const table = [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
  const section = new RegExp(`<!-- ${name} -->[\\s\\S]*?<!-- end -->`);
  const text = `<!-- ${name} -->\n${note === '' ? '' : `${note}\n\n`}${table}\n<!-- end -->`;
  writeFileSync(
    page,
    readFileSync(page, 'utf8').replace(section, () => text),
  );
}
