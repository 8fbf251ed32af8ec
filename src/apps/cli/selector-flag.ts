/** The flag `--selector`, which chooses clusters by their labels. */
import { InputError } from '#engine/diagnostics';
import { parseSelectorText, type Selector } from '#engine/kubernetes';
import type { Arguments } from './arguments.ts';

/** Parses `--selector`. `undefined` without the flag. Throws `InputError`. */
export function selectorOf(args: Arguments<'selector'>): Selector | undefined {
  const labels = args.text('selector');
  const selector = labels === undefined ? undefined : parseSelectorText(labels);
  if (selector && 'error' in selector) throw new InputError(`--selector: ${selector.error}`);
  return selector;
}
