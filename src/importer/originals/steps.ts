/**
 * Chooses the step for each original: delete it, replace it with a copy that has only the rules which must stay, or
 * keep it. A rule is removed from the old engine only if it was translated, and postern enforces just that
 * (enforced.ts).
 */

import type { Manifest } from '#compiler/manifest';
import { type Group, groupBy, groupsOf } from '#engine/values';
import { categoryOf, groupKind, type ImportEntry, type ImportInventory } from '../entry.ts';
import { identityOf } from '../folder/source.ts';
import { Input } from '../input.ts';
import { appliesOneRule } from '../kyverno/earlier-rules.ts';
import { doubtfulExceptions } from '../kyverno/exceptions/exceptions.ts';
import { type Reduction, reductionOf } from '../kyverno/remaining.ts';
import { isMutatingPolicy } from '../native.ts';
import { collectInventory, NO_POLICY, translate } from '../translate.ts';
import { findTurnDowns, undoTurnDowns, wholeBaseline } from '../turn-down/undo-turn-down.ts';
import { whyCopyDiffers } from './copied-params.ts';
import { findCoverageDifference } from './coverage.ts';
import { type Enforcement, servedChoices, whyNotEnforced } from './enforced.ts';
import { isSupporting, type Original, originalOf } from './original.ts';

export interface OriginalStep {
  readonly original: Original;
  readonly source: Manifest;
  readonly action: 'delete' | 'replace' | 'keep';
  readonly reason: string;
  /** What the import has made of the original: one entry for each rule. */
  readonly entries: readonly ImportEntry[];
  /** Set for `replace`. */
  readonly reduction?: Reduction;
}

/** Says why postern does not enforce a rule as strictly as the old engine. `undefined` if it does. */
type Shortfall = (entry: ImportEntry) => string | undefined;

/**
 * Returns a step for each object of the two engines. Those with mutations come first, because these must not run twice.
 * `saved` has the originals as they were imported.
 */
export function stepsFor(
  entries: readonly ImportEntry[],
  inventory: ImportInventory,
  enforcement: Enforcement | undefined,
  saved: readonly Manifest[],
): readonly OriginalStep[] {
  const covered = coveredBeforeTurnDown(saved, inventory, enforcement);
  const shortfallOf: Shortfall = (entry) =>
    covered.has(positionOf(entry)) ? undefined : whyMustStay(entry, inventory, enforcement);
  const originals = originalsAmong(inventory.documents.map(({ manifest }) => manifest));

  const steps = originals.map(([first, second]): OriginalStep => {
    const subject = { ...first, entries: entries.filter(({ source }) => source.manifest === first.source) };
    const { engine } = first.original;
    if (isSupporting(first.source))
      return { ...subject, action: 'keep', reason: `it enforces nothing itself, and can stay as long as ${engine}` };
    if (second) return { ...subject, action: 'keep', reason: 'the files have it twice: import only one of them' };
    return { ...subject, ...decide(subject, shortfallOf) };
  });

  return [...steps.filter(hasMutatingEntry), ...steps.filter((step) => !hasMutatingEntry(step))];
}

function whyMustStay(
  entry: ImportEntry,
  inventory: ImportInventory,
  enforcement: Enforcement | undefined,
): string | undefined {
  return (
    whyUntranslated(entry) ??
    whyNotEnforced(entry, inventory, enforcement, findCoverageDifference) ??
    (enforcement && whyCopyDiffers(entry, inventory, enforcement)) ??
    whyExceptionsInDoubt(entry, inventory)
  );
}

function whyExceptionsInDoubt({ source }: ImportEntry, inventory: ImportInventory): string | undefined {
  const names = doubtfulExceptions(source, inventory);
  if (names.length === 0) return undefined;
  return `Kyverno may ignore the PolicyException ${names.join(', ')}, which postern applies. The flags in the Deployment of Kyverno's admission controller would show that`;
}

/**
 * Finds the rules that postern enforces as the old engine would if nobody had turned it down. They can go, although
 * their translation now has another text, which no update takes.
 */
function coveredBeforeTurnDown(
  saved: readonly Manifest[],
  { documents, isComplete, now }: ImportInventory,
  enforcement: Enforcement | undefined,
): ReadonlySet<string> {
  const present = documents.map(({ manifest }) => manifest);
  const turnDowns = findTurnDowns(wholeBaseline(saved), present).filter(({ losesDenials }) => !losesDenials);
  if (turnDowns.length === 0) return new Set();

  const restored = undoTurnDowns(present, turnDowns);
  const inventory = collectInventory(restored, isComplete, now);
  const entries = translate(restored, isComplete, now, servedChoices(enforcement));
  return new Set(entries.filter((entry) => whyMustStay(entry, inventory, enforcement) === undefined).map(positionOf));
}

function positionOf({ source }: ImportEntry): string {
  return `${identityOf(source.manifest)} ${source.path.join('.')}`;
}

/** Finds the objects of the two engines. Each has a group with its copies, because files can have one twice. */
export function originalsAmong(
  manifests: readonly Manifest[],
): readonly Group<Pick<OriginalStep, 'original' | 'source'>>[] {
  const originals = manifests.flatMap((source) => {
    const original = NO_POLICY.test(groupKind(new Input(source))) ? undefined : originalOf(source);
    return original ? { original, source } : [];
  });
  return groupsOf(originals, ({ source }) => identityOf(source));
}

export function hasMutatingEntry({ entries }: OriginalStep): boolean {
  return entries.some(({ policies }) => policies.some(isMutatingPolicy));
}

/**
 * Chooses the step for one original: `delete` if all of its entries can move, `keep` if none can, and otherwise
 * `replace` if its rules can be separated.
 */
function decide(
  { source, entries }: Pick<OriginalStep, 'source' | 'entries'>,
  shortfallOf: Shortfall,
): Pick<OriginalStep, 'action' | 'reason' | 'reduction'> {
  const verdicts = entries.map((entry) => ({ entry, reason: shortfallOf(entry) }));
  const moved = verdicts.flatMap(({ entry, reason }) => (reason === undefined ? entry : []));
  const kept = verdicts.filter(({ reason }) => reason !== undefined);
  if (kept.length === 0 && moved.length > 0) return { action: 'delete', reason: 'postern takes over all of it' };

  const byReason = [...groupBy(kept, ({ reason = '' }) => reason)];
  const reasons = byReason.map(([reason, group]) => {
    const isWhole = moved.length === 0 && byReason.length === 1;
    const staying = group.map(({ entry }) => entry);
    return isWhole ? reason : `${rulesText(staying)} must stay: ${reason}`;
  });
  if (moved.length === 0) return { action: 'keep', reason: reasons.join('; ') || 'the import has made nothing of it' };

  // With `applyRules: One`, a rule that is removed no longer keeps the later ones from running.
  const hasOnlyGenerateLeft = kept.every(({ entry }) => entry.refusal && categoryOf(entry.refusal) === 'generate');
  if (appliesOneRule(source.object) && !hasOnlyGenerateLeft)
    return { action: 'keep', reason: [...reasons, 'with `applyRules: One` its rules cannot be separated'].join('; ') };

  const takenOver = `postern takes over ${rulesText(moved)}`;
  return { action: 'replace', reason: [takenOver, ...reasons].join('; '), reduction: reductionOf(source, moved) };
}

function whyUntranslated({ refusal, policies }: ImportEntry): string | undefined {
  if (refusal) return `the import leaves it out (${categoryOf(refusal)})`;
  return policies.length === 0 ? 'the import has made no policy of it' : undefined;
}

/**
 * Names entries in a sentence: `the rule a`, `the rules a, b`. A MutatingPolicy has no rules, but an entry of its own
 * for `mutateExisting`.
 */
function rulesText(entries: readonly ImportEntry[]): string {
  const names = entries.flatMap(({ rule }) => rule ?? []);
  if (names.length > 0) return `the ${names.length === 1 ? 'rule' : 'rules'} ${names.join(', ')}`;
  return entries.some(({ source }) => source.path.length === 0)
    ? 'its work at admission'
    : 'its work on existing objects';
}
