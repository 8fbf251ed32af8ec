/** Selects the warnings that the client gets (API server: endpoints/filters/warning.go, apimachinery net.NewWarningHeader). */
import { codePoints } from '#engine/cel/runtime.ts';
import { notedExceptions } from '../matching/exceptions.ts';

/** When all warnings of a request together have more runes, each is cut. */
const TOTAL_RUNES = 4096;
/** The length of a warning that is cut, in runes. */
const ITEM_RUNES = 256;

const CONTROL = /\p{Cc}/u;

const POLICY_WARNING = 'Validation failed for ValidatingAdmissionPolicy';

export function warningText(policy: string, binding: string, message: string): string {
  return `${POLICY_WARNING} '${policy}' with binding '${binding}': ${message}`;
}

/** Whether it is a policy's own warning with a control character. The API server drops those, with or without postern. */
export function isDroppedWarning(text: string): boolean {
  return CONTROL.test(text) && text.startsWith(POLICY_WARNING) && notedExceptions(text).length === 0;
}

/** A warning that only postern gives, such as that of an exception, gets spaces for its line breaks, so that it arrives. */
export function deliverableWarning(text: string): string {
  return isDroppedWarning(text) ? text : text.replace(/\p{Cc}+/gu, ' ');
}

/** Drops warnings that are empty, repeated or have control characters, and cuts the others if they are too long together. */
export function filterWarnings(raw: readonly string[]): readonly string[] {
  const seen = new Set<string>();
  let sent: string[] = [];
  let written = 0;
  let truncating = false;
  const send = (text: string): void => {
    if (CONTROL.test(text)) return;
    sent.push(text);
    written += codePoints(text);
  };
  for (const text of raw) {
    if (text === '' || (truncating && written >= TOTAL_RUNES) || seen.has(text)) continue;
    seen.add(text);
    if (truncating) {
      send(cut(text));
    } else if (CONTROL.test(text) || fits(text, TOTAL_RUNES - written)) {
      send(text);
    } else {
      truncating = true;
      sent = [];
      written = 0;
      for (const earlier of seen) send(cut(earlier));
    }
  }
  return sent;
}

// A rune has one or two UTF-16 units, so the beginning of a long text tells enough.

function fits(text: string, runes: number): boolean {
  return text.length <= 2 * runes && codePoints(text) <= runes;
}

function cut(text: string): string {
  const runes = [...text.slice(0, 2 * ITEM_RUNES + 2)];
  return runes.length > ITEM_RUNES ? runes.slice(0, ITEM_RUNES).join('') : text;
}
