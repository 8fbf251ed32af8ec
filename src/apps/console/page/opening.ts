/** What the playground opens with: the state in its link, or else the draft of this tab, or else an example. */
import { decodeFragment } from '../link.ts';
import { type Draft, replaceTexts } from './draft.ts';
import { FIRST_SITUATION } from './first-situation.ts';

/** Where a tab keeps its draft when it is loaded again. Pasted objects can be private, so it ends with the tab. */
const DRAFT = 'postern-playground-draft';

const FIRST_DRAFT: Draft = { situation: FIRST_SITUATION, isOwn: false, replaced: [] };

export interface Opening {
  readonly first: Draft;
  /** The page is then empty: any other content would pass for that of the link. */
  readonly isLinkDamaged: boolean;
}

/** Returns whether the draft is stored. A browser refuses that if site data is blocked, or its room is used up. */
export function keepDraft(draft: Draft): boolean {
  try {
    sessionStorage.setItem(DRAFT, JSON.stringify(draft));
    return true;
  } catch {
    return false;
  }
}

function readDraft(): Draft {
  try {
    return { ...FIRST_DRAFT, ...JSON.parse(sessionStorage.getItem(DRAFT) ?? '{}') };
  } catch {
    return FIRST_DRAFT;
  }
}

export async function readOpening(): Promise<Opening> {
  const kept = readDraft();
  const fragment = location.hash.slice(1);
  if (fragment === '') return { first: kept, isLinkDamaged: false };

  const state = await decodeFragment(fragment);
  if (!isTextsByName(state))
    return { first: replaceTexts(kept, { ...FIRST_SITUATION, cluster: '', object: '' }), isLinkDamaged: true };

  // An editor counts a line break as one character, so the engine must get the same text for its places to fit.
  const texts = Object.entries(state).map(([name, text]) => [name, text.replace(/\r\n?/g, '\n')]);
  return { first: replaceTexts(kept, { ...FIRST_SITUATION, ...Object.fromEntries(texts) }), isLinkDamaged: false };
}

function isTextsByName(value: unknown): value is Readonly<Record<string, string>> {
  const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isRecord && Object.values(value).every((member) => typeof member === 'string');
}
