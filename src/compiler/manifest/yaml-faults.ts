/** Calls js-yaml, and says what kind of fault it has found. Only this file knows the wording of its messages. */
import { type Event, parseEvents, YAMLException } from 'js-yaml';

export const MAX_YAML_DEPTH = 200;

/** A quote or a bracket that can be open at some place of a text. */
export type OpenConstruct = 'singleQuote' | 'doubleQuote' | 'bracket';

/**
 * - `underIndented`: a line inside quotes or brackets is indented less than their key.
 * - `unknownEscape`: a backslash in double quotes is followed by a character that YAML 1.2 does not allow there.
 * - `singleQuote`, `doubleQuote`: the text ends inside such quotes.
 */
export type FaultKind = 'underIndented' | 'unknownEscape' | 'singleQuote' | 'doubleQuote' | 'other';

export interface ParserFault {
  readonly kind: FaultKind;
  /** For the user. */
  readonly message: string;
  readonly offset: number;
}

export type ParserResult = { readonly events: readonly Event[] } | { readonly fault: ParserFault };

const WORDINGS: readonly (readonly [words: string, FaultKind])[] = [
  ['deficient indentation', 'underIndented'],
  ['unknown escape sequence', 'unknownEscape'],
  ['single quoted', 'singleQuote'],
  ['double quoted', 'doubleQuote'],
];

/** If more indentation does not mend such a line, a quote or bracket has swallowed it. */
const UNCLOSED = 'a quote or bracket before this place is not closed';

/** Parses a text as YAML 1.2. */
export function tryParse(text: string): ParserResult {
  try {
    return { events: parseEvents(text, { maxDepth: MAX_YAML_DEPTH }) };
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;

    const kind = WORDINGS.find(([words]) => error.reason.includes(words))?.[1] ?? 'other';
    const message = kind === 'underIndented' ? UNCLOSED : error.reason;
    return { fault: { kind, message, offset: error.mark?.position ?? 0 } };
  }
}

/** Says what is open at the end of a text that stops inside quotes or brackets. */
export function openConstructOf(text: string): OpenConstruct {
  const result = tryParse(text);
  const kind = 'fault' in result ? result.fault.kind : undefined;
  return kind === 'singleQuote' || kind === 'doubleQuote' ? kind : 'bracket';
}
