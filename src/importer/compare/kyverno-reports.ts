/** Decides what Kyverno's reports prove about each of its validating rules. */

import type { ClusterClient, ClusterLister, DiscoveredResource } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, objectsAt, stringAt, stringifyJson, valueAt } from '#engine/values';
import type { ImportInventory } from '../entry.ts';
import { hasGeneratedPolicy } from '../originals/original.ts';
import { kyvernoExemptions } from './kyverno-exemptions.ts';
import { type KyvernoResults, readKyvernoResults } from './kyverno-results.ts';
import { lastChange, type OriginalRule } from './original-rules.ts';
import { MAX_AGE_MS, noReport, type ReportedResult, type RuleReport, type StoredObject, TOO_OLD } from './reported.ts';

/** Returns a report for each of the rules, in their order. Throws `InputError` if the namespaces cannot be listed. */
export async function kyvernoReports(
  rules: readonly OriginalRule[],
  inventory: ImportInventory,
  reader: ClusterLister & Pick<ClusterClient, 'list'>,
  served: readonly DiscoveredResource[],
): Promise<readonly RuleReport[]> {
  if (rules.length === 0) return [];

  let results: KyvernoResults;
  try {
    results = await readKyvernoResults(
      reader,
      served,
      rules.map(({ original }) => original),
    );
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return rules.map(() => noReport(`Kyverno's reports cannot be read: ${error.message}`));
  }

  const skips = kyvernoExemptions(inventory.settings, await reader.list({ resource: 'namespaces' }));
  // Each rule asks about the same object in turn.
  let last: { readonly stored: StoredObject; readonly isExempt: boolean } | undefined;
  const isExempt = (stored: StoredObject): boolean => {
    if (last?.stored !== stored) last = { stored, isExempt: skips(stored) };
    return last.isExempt;
  };

  return rules.map(({ source: { object, name } }, index): RuleReport => {
    const kinds = results.violatorKinds.get(index);
    if (!isScanned(object)) return noReport('Kyverno does not scan for it, because `background` is off');
    if (!kinds) return noReport(whyUnreported(object));

    const changedAt = lastChange([object, ...exceptionsFor(name, inventory)]);
    const readsUser = stringifyJson(object['spec'] ?? null).includes('userInfo');
    return {
      excuse: readsUser ? 'it reads the user, which a background scan does not have' : undefined,
      kinds: [...kinds.values()],
      resultFor: (stored) =>
        isExempt(stored) ? { verdict: 'exempt' } : resultOf(results, index, stored, { changedAt, now: inventory.now }),
    };
  });
}

const REPORTS_DISABLED = 'reports.kyverno.io/disabled';

/** Names the cause if the policy itself shows it. Waiting for the next scan does not help then. */
function whyUnreported(policy: JsonObject): string {
  if (hasGeneratedPolicy(policy)) return 'Kyverno does not report it, because it has generated a native policy for it';
  if (valueAt(policy, 'metadata', 'labels', REPORTS_DISABLED) !== undefined)
    return `Kyverno does not report it, because of its label ${REPORTS_DISABLED}`;
  return "Kyverno's reports have no result for it";
}

function isScanned(policy: JsonObject): boolean {
  const switches = [
    valueAt(policy, 'spec', 'background'),
    valueAt(policy, 'spec', 'evaluation', 'background', 'enabled'),
  ];
  return !switches.includes(false);
}

/** Finds the PolicyExceptions that name a policy, in either of their two forms. */
function exceptionsFor(policy: string, { documents }: ImportInventory): readonly JsonObject[] {
  const named = (exception: JsonObject): readonly string[] => [
    ...objectsAt(exception, 'spec', 'exceptions').map((item) => stringAt(item, 'policyName')),
    ...objectsAt(exception, 'spec', 'policyRefs').map((item) => stringAt(item, 'name')),
  ];
  return documents
    .map(({ manifest }) => manifest.object)
    .filter((object) => object['kind'] === 'PolicyException')
    .filter((exception) => named(exception).some((name) => name.split('/').at(-1) === policy.split('/').at(-1)));
}

/**
 * Returns what the reports say of one object for the rule at `index`, with a doubt if that is out of date. `changedAt`
 * is the last change of the policy or its exceptions.
 *
 * A rule gives no result for an object that it does not match, or whose `foreach` is empty. That counts only if Kyverno
 * has scanned the object since the policy changed, which the results of other rules show.
 */
function resultOf(
  { objects }: KyvernoResults,
  index: number,
  stored: StoredObject,
  { changedAt, now }: { readonly changedAt: number; readonly now: number },
): ReportedResult {
  const ofObject = objects.get(stored.uid);
  const result = ofObject?.byRule[index];
  if (!ofObject || (!result && ofObject.isCut))
    return { verdict: 'none', doubt: "Kyverno's reports have no result for them" };

  const time = result?.time ?? ofObject.latest;
  const doubted = (doubt: string): ReportedResult => ({ verdict: result?.verdict ?? 'none', doubt });
  if (time < changedAt) return doubted('Kyverno has not scanned them since the policy or an exception changed');
  if (time < stored.changedAt) return doubted("they have changed since Kyverno's last scan");
  if (now - time > MAX_AGE_MS) return doubted(`Kyverno's results for them are ${TOO_OLD}`);
  return result ?? { verdict: 'none', isUnjudged: true };
}
