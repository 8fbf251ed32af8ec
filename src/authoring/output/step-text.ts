/** An expression for people: its value and cost, and below it those of its parts. */
import {
  type ExpressionRun,
  formatCelValue,
  isSimple,
  type LoopTurn,
  type Part,
  tellingTurns,
} from '#compiler/explain';
import { type Io, paint } from './io.ts';
import { COLUMNS, wrap } from './layout.ts';
import { patchLines } from './patch-text.ts';

export type Style = Pick<Io, 'colours'>;

/** The lines of what was evaluated, with a column for costs. */
export function stepsLines(steps: readonly ExpressionRun[], io: Style): readonly string[] {
  return [paint(io, 'dim', 'cost'.padStart(COST)), ...withoutRepeated(steps).flatMap((step) => stepLines(step, io))];
}

/** Variables are evaluated again for messages and for each mutation, mostly with the same result. */
function withoutRepeated(steps: readonly ExpressionRun[]): readonly ExpressionRun[] {
  const known = new Set<string>();
  return steps.filter(({ field, result }) => {
    const key = `${field} ${formatCelValue(result, Number.MAX_SAFE_INTEGER)}`;
    const isRepeated = known.has(key);
    known.add(key);
    return !isRepeated;
  });
}

/** The width of the column for costs. */
const COST = 6;
/** The most lines of an expression. */
const MOST_LINES = 3;

function stepLines(
  { field, name, expression, part, result, cost, patch }: ExpressionRun,
  io: Style,
): readonly string[] {
  const source = expression.source.trim().replace(/\s+/g, ' ');
  const lines = wrap(source, COLUMNS - COST - 4);
  const shown = lines.length > MOST_LINES ? [...lines.slice(0, MOST_LINES - 1), `${lines[MOST_LINES - 1]} …`] : lines;
  return [
    row({ cost, depth: 0, text: expressionTitle(field, name), ...(patch ? {} : { result }) }, io, 'cyan'),
    ...shown.map((text) => row({ depth: 1, text }, io, 'dim')),
    ...(part ? innerLines(part, 2, io) : []),
    ...patchLines(patch ?? [], io, COLUMNS - COST - 4).map((line) => `${' '.repeat(COST + 4)}${line}`),
  ];
}

/** `spec.validations[0].expression` as people call it. */
export function expressionTitle(field: string, name = ''): string {
  if (field.startsWith('spec.variables')) return `variables.${name}`;
  if (field.startsWith('spec.matchConditions')) return `matchCondition ${name}`;
  return field.replace(/^spec\.|(?:\.jsonPatch|\.applyConfiguration)?\.(?:valueE|e)xpression$/g, '');
}

function innerLines({ outline, parts, turns }: Part, depth: number, io: Style): readonly string[] {
  const shown = tellingTurns({ outline, turns });
  const left = turns.length - shown.length;
  return [
    ...parts.flatMap((part) => partLines(part, depth, io)),
    ...shown.flatMap((turn) => [
      row({ depth, text: turnTitle(turn, turns) }, io, 'dim'),
      ...turn.parts.flatMap((part) => partLines(part, depth + 1, io)),
    ]),
    ...(shown.length > 1 && left > 0 ? [row({ depth, text: `and ${left} more items` }, io, 'dim')] : []),
  ];
}

/** `i = 0, c = {"name": "app", …} (item 1 of 2)` */
function turnTitle(turn: LoopTurn, turns: readonly LoopTurn[]): string {
  const variables = turn.variables.map(([name, value]) => `${name} = ${formatCelValue(value, MOST_ITEM)}`).join(', ');
  return turns.length > 1 ? `${variables} (item ${turns.indexOf(turn) + 1} of ${turns.length})` : variables;
}

/** The length of each item. */
const MOST_ITEM = 50;

/** Its value stands above, where it was evaluated. */
const VARIABLE = /^variables\.\w+$/;

function partLines(part: Part, depth: number, io: Style): readonly string[] {
  const { outline, result, cost, parts } = part;
  if (outline.isObvious || (VARIABLE.test(outline.text) && typeof result !== 'boolean')) return [];
  if (result === undefined) return [row({ depth, text: outline.text, note: 'not needed' }, io)];
  const [read, fallback] = parts;
  const isDefault = fallback?.result !== undefined;
  const isPlainRead = outline.kind === 'fallback' && read !== undefined && isSimple(read.outline);
  const line = row(
    { cost, depth, text: outline.text, result, ...(isPlainRead && isDefault ? { note: ', the default' } : {}) },
    io,
  );
  return isPlainRead ? [line] : [line, ...innerLines(part, depth + 1, io)];
}

interface Row {
  readonly cost?: number;
  readonly depth: number;
  readonly text: string;
  readonly result?: Part['result'];
  /** After the result, or instead of it. */
  readonly note?: string;
}

/** A line with a cost, a text and a result. Both texts are cut when there is too little space for them. */
function row({ cost, depth, text, result, note = '' }: Row, io: Style, colour?: 'cyan' | 'dim'): string {
  const start = `${cost === undefined ? ' '.repeat(COST) : String(cost).padStart(COST)}  ${'  '.repeat(depth)}`;
  const style = (shown: string): string => (colour ? paint(io, colour, shown) : shown);
  if (result === undefined && note === '') return `${start}${style(text)}`;
  const space = COLUMNS - start.length - ARROW.length - note.length;
  const value = result === undefined ? '' : formatCelValue(result, Math.max(space - text.length, space >> 1));
  const most = space - value.length;
  const shown = text.length > most ? `${text.slice(0, most - 1)}…` : text;
  const resultColour = result === true ? 'green' : result === false || value.startsWith('error: ') ? 'red' : 'dim';
  return `${start}${style(shown)}${ARROW}${paint(io, resultColour, `${value}${note}`)}`;
}

const ARROW = ' → ';
