/**
 * A team often *turns down* its old engine before it removes it: by lower actions, `admission: false` or new exclusions.
 * postern must not follow, or no engine would deny. This file takes those changes out of a new reading.
 */

import { type Manifest, manifestOf } from '#compiler/manifest';
import { objectAt } from '#engine/values';
import { identityOf } from '../folder/source.ts';
import { IGNORE_LABEL } from '../gatekeeper/match.ts';
import { isSettings } from '../kyverno/settings.ts';
import { engineOf, isSupporting } from '../originals/original.ts';
import { isInForce, restoreActions } from './actions.ts';
import { restoreGatekeeperConfig, restoreKyvernoSettings } from './exclusions.ts';
import type { Restored } from './restored.ts';

/** What postern has taken over. */
export interface Baseline {
  readonly saved: readonly Manifest[];
  /** Whether they are all that a cluster had. A setting of Gatekeeper that they lack is then new, not newly read. */
  readonly isComplete: boolean;
  /** The namespaces whose requests postern does not get. */
  readonly unsent: readonly string[];
  /** `rule` is empty for an original without rules. */
  isPastTrial(original: Manifest, rule: string): boolean;
}

export interface TurnDown extends Restored {
  readonly found: Manifest;
}

/** Returns the baseline with which each turn-down since the `saved` documents is found. */
export function wholeBaseline(saved: readonly Manifest[]): Baseline {
  return { saved, isComplete: true, unsent: [], isPastTrial: () => true };
}

/** Finds the `present` documents that were turned down. Throws `InputError` for settings that cannot be read. */
export function findTurnDowns(baseline: Baseline, present: readonly Manifest[]): readonly TurnDown[] {
  const { saved, isComplete, unsent, isPastTrial } = baseline;
  const known = new Map(saved.map((manifest) => [identityOf(manifest), manifest]));
  const enginesInForce = saved
    .filter((original) => !isSupporting(original) && isInForce(original, (rule) => isPastTrial(original, rule)))
    .map(({ apiVersion }) => engineOf(apiVersion));
  const settings = enginesInForce.includes('Kyverno') ? saved.findLast(isSettings) : undefined;
  const knowsGatekeepers = (isSetting: (manifest: Manifest) => boolean): boolean =>
    enginesInForce.includes('Gatekeeper') && (isComplete || saved.some(isSetting));

  const restore = (found: Manifest): Restored | undefined => {
    const earlier = known.get(identityOf(found));
    if (isSettings(found)) return settings && restoreKyvernoSettings(settings, found, unsent);
    if (isConfig(found) && knowsGatekeepers(isConfig)) return restoreGatekeeperConfig(earlier, found, unsent);
    if (isIgnored(found) && knowsGatekeepers(isIgnored) && !earlier && !unsent.includes(found.name))
      return { object: undefined, undone: [`its new label \`${IGNORE_LABEL}\``] };

    return earlier && restoreActions(earlier, found, (rule) => isPastTrial(earlier, rule));
  };

  return present.flatMap((found) => {
    const restored = restore(found);
    return restored && restored.undone.length > 0 ? { ...restored, found } : [];
  });
}

/** Returns the `present` documents as they would be without these turn-downs. */
export function undoTurnDowns(present: readonly Manifest[], turnDowns: readonly TurnDown[]): readonly Manifest[] {
  return present.flatMap((manifest) => {
    const turnDown = turnDowns.find(({ found }) => found === manifest);
    if (!turnDown) return manifest;
    return turnDown.object ? manifestOf(turnDown.object).documents : [];
  });
}

function isConfig({ apiVersion, name }: Manifest): boolean {
  return apiVersion.startsWith('config.gatekeeper.sh/') && name === 'config';
}

function isIgnored({ kind, object }: Manifest): boolean {
  return kind === 'Namespace' && IGNORE_LABEL in (objectAt(object, 'metadata', 'labels') ?? {});
}
