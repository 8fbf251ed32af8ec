/** Tables of where the time of the checks went. Each step, build and test file counts with its last run. */

interface Row {
  readonly kind: string;
  readonly name: string;
  readonly elapsed: number;
  /** User and system time, with that of child processes. */
  readonly cpu: number;
}

const HEAD = '  CPU s  elapsed s';

/** `text` has the lines that test/support/times.ts describes. The row with the most CPU time comes first. */
function rowsIn(text: string): Row[] {
  const latest = new Map<string, Row>();
  for (const line of text.split('\n').filter(Boolean)) {
    const [kind = '', name = '', elapsed, user, system] = line.split('\t');
    latest.set(`${kind}\t${name}`, { kind, name, elapsed: Number(elapsed), cpu: Number(user) + Number(system) });
  }
  return [...latest.values()].sort((a, b) => b.cpu - a.cpu);
}

/** The lines of a table of the ten test files with the most CPU time. Without a test file there is no line. */
export function slowestFiles(text: string): string[] {
  const files = rowsIn(text).filter(({ kind }) => kind.endsWith('test'));
  if (files.length === 0) return [];

  return [`${HEAD}  slowest files`, ...files.slice(0, 10).map((row) => lineOf([row], `test/${row.name}`))];
}

/** Rows with less CPU time than `smallSeconds`, and little waiting, are summed up in one line. */
export function timesTable(text: string, smallSeconds: number): string {
  const rows = rowsIn(text);
  const lines = [HEAD];
  for (const kind of new Set(rows.map((row) => row.kind))) {
    const ofKind = rows.filter((row) => row.kind === kind);
    const small = ofKind.filter(({ cpu, elapsed }) => cpu < smallSeconds && elapsed < 3 * smallSeconds);
    lines.push('', lineOf(ofKind, `${kind}: ${ofKind.length} in all`));
    for (const row of ofKind) if (!small.includes(row)) lines.push(lineOf([row], `  ${row.name}`));
    if (small.length > 0) lines.push(lineOf(small, `  ${small.length} short ones`));
  }
  return lines.join('\n');
}

function lineOf(rows: readonly Row[], label: string): string {
  const sum = (field: 'cpu' | 'elapsed'): string => rows.reduce((total, row) => total + row[field], 0).toFixed(0);
  return `${sum('cpu').padStart(7)}${sum('elapsed').padStart(11)}  ${label}`;
}
