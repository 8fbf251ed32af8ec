/** What mutations change in an object, as a diff of its YAML: for the playground and for `check --explain`. */
import { writeYaml } from '#compiler/manifest';
import { type JsonObject, withBareNumbers } from '#engine/values';
import { type DiffLine, diffLines } from './diff-lines.ts';
import { type Io, paint } from './io.ts';

const FORMS = {
  added: { mark: '+', colour: 'green' },
  removed: { mark: '-', colour: 'red' },
  same: { mark: ' ', colour: 'dim' },
  gap: { mark: '…', colour: 'dim' },
} as const;

/** The lines of YAML that differ, with some lines around them. */
export function diffAsYaml(before: JsonObject, after: JsonObject): readonly DiffLine[] {
  return diffLines(yamlOf(before), yamlOf(after));
}

/** One line for a terminal. It is never cut. */
export function formatChange({ kind, text }: DiffLine, io: Pick<Io, 'colours'>): string {
  const { mark, colour } = FORMS[kind];
  return paint(io, colour, `${mark} ${text}`.trimEnd());
}

export function yamlOf(object: JsonObject): string {
  return writeYaml([{ object: withBareNumbers(object), comments: [] }]).trimEnd();
}
