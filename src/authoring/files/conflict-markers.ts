/** Builds postern's `.conflict` file for a template that Git has merged cleanly, but into a file that is wrong. */
import { diffLines } from 'diff';

/** Turns each place where two texts differ into a conflict, with Git's markers. Both must end with a line break. */
export function markDifferences(yours: string, proposed: string): string {
  let text = '';
  let [removed, added] = ['', ''];

  for (const part of [...diffLines(yours, proposed), { value: '', added: false, removed: false }]) {
    if (part.removed) removed += part.value;
    else if (part.added) added += part.value;
    else {
      if (removed + added !== '') text += `<<<<<<< yours\n${removed}=======\n${added}>>>>>>> new-template\n`;
      text += part.value;
      [removed, added] = ['', ''];
    }
  }
  return text;
}
