/** The words and colours of the playground for the results of `postern check`. */
import { isSkipped, type Judged, type ObjectResult } from '#authoring/check/results.ts';
import type { ObjectAnswer, PlaygroundAnswer } from '../answer.ts';

export interface Verdict {
  readonly title: string;
  readonly tone: (typeof TONES)[number];
}

/** The worst first. */
const TONES = ['bad', 'warn', 'good', 'none'] as const;

const REFUSED: Verdict = { title: 'Refused before admission', tone: 'bad' };
const UNDECIDED: Verdict = { title: 'Cannot decide', tone: 'warn' };
const NOT_CHECKED: Verdict = { title: 'Not checked', tone: 'warn' };
const WARNED: Verdict = { title: 'Allowed, with warnings', tone: 'warn' };
const SKIPPED: Verdict = { title: 'Skipped', tone: 'none' };
const UNMATCHED: Verdict = { title: 'No policy applies', tone: 'none' };
const LABELS_UNKNOWN: Verdict = { title: 'Labels unknown', tone: 'warn' };

/** The verdict of a whole answer is that of its worst object. */
export function answerTitle(answer: PlaygroundAnswer): Verdict {
  if (answer.kind === 'failed') return UNDECIDED;
  if (answer.kind === 'no-policy') return { title: 'No policy', tone: 'none' };
  const [worst] = answer.kind === 'judged' ? worstFirst(answer.objects) : [];
  return worst ? objectVerdict(worst) : { title: 'No answer yet', tone: 'none' };
}

export function worstFirst(objects: readonly ObjectAnswer[]): readonly ObjectAnswer[] {
  const rank = (object: ObjectAnswer): number => {
    const verdict = objectVerdict(object);
    // Within a tone, a plain warning or admission says least.
    return 2 * TONES.indexOf(verdict.tone) + Number(verdict === WARNED || verdict.title === 'Allowed');
  };
  return objects.toSorted((first, second) => rank(first) - rank(second));
}

/** It is green only if a policy has judged the object, or something that a controller would create for it. */
export function objectVerdict({ result, requests }: ObjectAnswer): Verdict {
  const verdict = verdictOf(result);
  const effects = requests.flatMap(({ policies }) => policies.map(({ effect }) => effect));
  if (verdict.tone !== 'good' || effects.some((effect) => effect !== 'unmatched' && effect !== 'may-apply'))
    return verdict;
  return effects.includes('may-apply') ? LABELS_UNKNOWN : UNMATCHED;
}

export function verdictOf(result: ObjectResult): Verdict {
  if (isSkipped(result) && result.severity === 'harmless') return SKIPPED;
  if (isSkipped(result)) return result.severity === 'invalid' ? REFUSED : NOT_CHECKED;

  switch (result.result) {
    case 'denied':
      return denialOf(result);
    case 'undecided':
      return UNDECIDED;
    case 'not checked':
    case 'depends on the writer':
      return NOT_CHECKED;
    case 'warned':
      return WARNED;
    case 'audited':
    case 'allowed':
      return admissionOf(result);
  }
}

function denialOf({ findings }: Judged): Verdict {
  const denials = findings.filter(({ action, ignored }) => !ignored && (action === 'Deny' || action === 'Error'));
  const own = denials.find(({ dependent }) => dependent === undefined);
  if (own) return own.policy === '' ? REFUSED : { title: 'Denied', tone: 'bad' };
  return { title: `Its ${denials[0]?.dependent}s would be denied`, tone: 'bad' };
}

function admissionOf({ patch = [], dependentPatches = [], notes = [] }: Judged): Verdict {
  if (notes.length > 0) return { title: 'Allowed, but not all is checked', tone: 'warn' };
  if (patch.length > 0) return { title: 'Allowed and changed', tone: 'good' };

  const changed = dependentPatches.at(-1)?.dependent;
  return { title: changed ? `Allowed, and its ${changed}s are changed` : 'Allowed', tone: 'good' };
}
