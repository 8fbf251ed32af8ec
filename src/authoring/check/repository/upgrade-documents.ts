/**
 * Finds what a Helm chart renders only on an upgrade, so that `check` judges that too. `helm template` shows an
 * install, but every deployment after the first is an upgrade.
 */
import { filesAt, openText } from '#authoring/files';
import type { Io } from '#authoring/output';
import { splitDocuments } from '#compiler/manifest';
import { occursIn } from './documents.ts';
import { templatePathOf } from './template-place.ts';

const ASKS_FOR_UPGRADE = /Is(?:Upgrade|Install)/;

/**
 * Whether a chart could render differently on an upgrade: it mentions `IsUpgrade` or `IsInstall`, or has an archive,
 * which is not searched. Most charts do not, and need no second rendering. `paths` has the chart's parts and also its
 * values, because `tpl` runs those too.
 */
export async function canTellUpgrades(paths: readonly string[], io: Io): Promise<boolean> {
  for (const path of paths) {
    for (const file of await filesAt(path, { names: /./, ignores: () => false })) {
      if (file.endsWith('.tgz') || occursIn(await openText(file, io), ASKS_FOR_UPGRADE)) return true;
    }
  }
  return false;
}

/**
 * Returns the documents of `upgrade` that `install` lacks. A random password or name differs between any two
 * renderings. So it renders the install again, and ignores the values of the fields that differ between the two
 * installs.
 */
export async function upgradeDocuments(
  install: Iterable<string>,
  upgrade: Iterable<string>,
  installAgain: () => Promise<Iterable<string>>,
): Promise<readonly string[]> {
  const installed = new Set(documentTexts(install));
  const changed = documentTexts(upgrade).filter((document) => !installed.has(document));
  if (changed.length === 0) return [];

  const installedLines = new Set([...installed].flatMap((document) => document.split('\n')));
  const randomLines = documentTexts(await installAgain())
    .flatMap(keyedLines)
    .filter(({ line }) => !installedLines.has(line));
  const randomFields = new Set(randomLines.map(({ field }) => field));

  const stableText = (document: string): string =>
    keyedLines(document)
      .map(({ line, field }) => (randomFields.has(field) ? field : line))
      .join('\n');

  const stable = new Set([...installed].map(stableText));
  return changed.filter((document) => !stable.has(stableText(document)));
}

function documentTexts(output: Iterable<string>): readonly string[] {
  return [...splitDocuments(output)].map(({ text }) => `${text.trimEnd()}\n`);
}

/**
 * Splits a document into lines. `field` identifies a line without its value: it is the template's path and the line
 * without its last word, such as `templates/secret.yaml   password: `.
 */
function keyedLines(document: string): readonly { readonly line: string; readonly field: string }[] {
  const template = templatePathOf(document);
  return document
    .split('\n')
    .map((line) => ({ line, field: `${template} ${line.slice(0, line.lastIndexOf(' ') + 1)}` }));
}
