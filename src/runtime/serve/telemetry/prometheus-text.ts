/** Writes the text format of Prometheus, version 0.0.4, for the function's `/metrics` and for `report`. */

export type Labels = Readonly<Record<string, string>>;

/** Renders a counter or a gauge: its two lines of metadata, and a line for each series. The keys are from `labelText`. */
export function metricLines(
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  series: Iterable<readonly [labels: string, value: number]>,
): string[] {
  const samples = Array.from(series, ([labels, value]) => `${name}{${labels}} ${value}`);
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...samples];
}

/** Formats the labels of a series, without the braces. */
export function labelText(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escapeLabelValue(value)}"`)
    .join(',');
}

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '"': '\\"', '\n': '\\n' };

/** The format has only three escapes, and must be valid UTF-8. So other control characters become spaces. */
export function escapeLabelValue(value: string): string {
  return value.replace(/[\\"\p{Cc}\p{Cs}]/gu, (character) => ESCAPES[character] ?? ' ');
}
