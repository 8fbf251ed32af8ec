import type { Help } from '../compiled/format.ts';

/** What follows the message of a denial: `(ask #platform, see https://example.com/labels)`. */
export function helpText({ url, contact }: Help): string {
  return `(${[contact && `ask ${contact}`, url && `see ${url}`].filter(Boolean).join(', ')})`;
}
