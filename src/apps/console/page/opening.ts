/** What the playground opens with: the state in its link, or else the draft of this tab, or else an example. */
import { decodeFragment } from '../link.ts';
import type { FleetSituation } from '../situation.ts';
import { FIRST_SITUATION } from './first-situation.ts';

/** Where a tab keeps its state when it is loaded again. */
const DRAFT = 'postern-playground';

export interface Opening {
  readonly first: FleetSituation;
  /** The page is then empty: any other content would pass for that of the link. */
  readonly isLinkDamaged: boolean;
}

export function keepDraft(situation: FleetSituation): void {
  sessionStorage.setItem(DRAFT, JSON.stringify(situation));
}

export async function readOpening(): Promise<Opening> {
  const fragment = location.hash.slice(1);
  const state = fragment === '' ? JSON.parse(sessionStorage.getItem(DRAFT) ?? '{}') : await decodeFragment(fragment);
  if (!isTextsByName(state)) return { first: { ...FIRST_SITUATION, cluster: '', object: '' }, isLinkDamaged: true };

  // An editor counts a line break as one character, so the engine must get the same text for its places to fit.
  const texts = Object.entries(state).map(([name, text]) => [name, text.replace(/\r\n?/g, '\n')]);
  return { first: { ...FIRST_SITUATION, ...Object.fromEntries(texts) }, isLinkDamaged: false };
}

function isTextsByName(value: unknown): value is Readonly<Record<string, string>> {
  const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isRecord && Object.values(value).every((member) => typeof member === 'string');
}
