/**
 * Undoes new exclusions in the settings of an engine. An exclusion that has ended is taken. So is that of an `unsent`
 * namespace, whose requests postern does not get in any case.
 */

import type { Manifest } from '#compiler/manifest';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt, stringsAt, withMember } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { globMatches } from '../ir/strings.ts';
import { unique } from '../kinds.ts';
import { type Settings, settingsAmong } from '../kyverno/settings.ts';
import { withoutEmptyFields } from '../native.ts';
import { requirementTextsOf } from '../originals/coverage.ts';
import type { Restored } from './restored.ts';

/**
 * Compares two lists of patterns. `added` are those that exclude something new, and `common` excludes what both lists
 * do: for `[a, b-1]` and then `[b-*]`, that is `[b-1]`.
 */
function comparePatterns(
  saved: readonly string[],
  found: readonly string[],
): Record<'added' | 'common', readonly string[]> {
  const isCovered = (item: string, globs: readonly string[]): boolean => globs.some((glob) => globMatches(glob, item));
  return {
    added: found.filter((item) => !isCovered(item, saved)),
    common: unique([...saved, ...found]).filter((item) => isCovered(item, saved) && isCovered(item, found)),
  };
}

/** What one key of Kyverno's ConfigMap newly excludes, and its value without that. */
interface KeyChange {
  readonly added: readonly string[];
  readonly value: string;
  readonly losesDenials?: boolean;
}

/** Undoes the new exclusions in Kyverno's ConfigMap. Throws `InputError` for one that cannot be read. */
export function restoreKyvernoSettings(saved: Manifest, found: Manifest, unsent: readonly string[]): Restored {
  const [before, now] = [settingsAmong([saved]), settingsAmong([found])];
  const savedValue = (key: string): string => stringAt(saved.object, 'data', key);
  const changes: Readonly<Record<string, KeyChange>> = {
    resourceFilters: compareFilters(filtersIn(saved), filtersIn(found), unsent),
    excludeGroups: compareUsers(before.groups, now.groups),
    excludeUsernames: compareUsers(before.usernames, now.usernames),
    webhooks: compareRequirements(selectorsIn(before), selectorsIn(now), savedValue('webhooks')),
    matchConditions: compareRequirements(conditionsIn(before), conditionsIn(now), savedValue('matchConditions')),
  };

  const widened = Object.entries(changes).filter(([, { added }]) => added.length > 0);
  const values = Object.fromEntries(widened.map(([key, { value }]) => [key, value]));
  return {
    object: editAt(found.object, ['data'], (data) => ({ ...data, ...values })),
    undone: widened.map(([key, { added }]) => `the new exclusions in \`${key}\`: ${added.join(', ')}`),
    losesDenials: widened.some(([, { losesDenials }]) => losesDenials),
  };
}

function filtersIn({ object }: Manifest): readonly string[] {
  return stringAt(object, 'data', 'resourceFilters').match(/\[[^[\]]+\]/g) ?? [];
}

function compareFilters(saved: readonly string[], found: readonly string[], unsent: readonly string[]): KeyChange {
  const harmless = found.filter((filter) => unsent.includes(filter.split(',')[1] ?? ''));
  // The kind `*/*` is each kind and subresource, also one whose text has no slash.
  const covered = saved.filter((filter) => found.some((glob) => globMatches(glob.replace('[*/*,', '[*,'), filter)));

  const { added, common } = comparePatterns([...saved, ...harmless], [...found, ...covered]);
  return { added, value: common.join(' ') };
}

/** A pattern with `!` keeps users from being excluded, so its removal excludes them. */
function compareUsers(saved: readonly string[], found: readonly string[]): KeyChange {
  const isNegated = (pattern: string): boolean => pattern.startsWith('!');
  const plain = (patterns: readonly string[]): readonly string[] => patterns.filter((pattern) => !isNegated(pattern));
  const { added, common } = comparePatterns(plain(saved), plain(found));

  const removed = saved.filter((pattern) => isNegated(pattern) && !found.includes(pattern));
  return {
    added: [...added, ...removed.map((pattern) => pattern.slice(1))],
    value: [...common, ...unique([...saved, ...found]).filter(isNegated)].join(','),
  };
}

/** Nothing shows whether a changed selector or condition excludes more or less, so the whole value stays. */
function compareRequirements(saved: readonly string[], found: readonly string[], value: string): KeyChange {
  return {
    added: found.filter((requirement) => !saved.includes(requirement)),
    value,
    losesDenials: saved.some((requirement) => !found.includes(requirement)),
  };
}

function selectorsIn({ webhook }: Settings): readonly string[] {
  return ['namespaceSelector', 'objectSelector'].flatMap((name) => {
    const selector = objectAt(webhook.value, name);
    return requirementTextsOf(selector && withoutEmptyFields(selector)).map((requirement) => `${name} ${requirement}`);
  });
}

function conditionsIn({ matchConditions: { value } }: Settings): readonly string[] {
  return objectsAt({ value }, 'value').map((condition) => stringAt(condition, 'expression'));
}

/** The processes of Gatekeeper that run at admission. */
const WEBHOOKS = ['webhook', 'mutation-webhook'];

/** Undoes the new exclusions in Gatekeeper's Config. `saved` is absent if the cluster had none. */
export function restoreGatekeeperConfig(
  saved: Manifest | undefined,
  found: Manifest,
  unsent: readonly string[],
): Restored {
  const changes = WEBHOOKS.map((process) => {
    const [before, now] = [excludedFrom(process, saved?.object), excludedFrom(process, found.object)];
    const harmless = now.filter((name) => unsent.includes(name));
    return { process, before, ...comparePatterns([...before, ...harmless], now) };
  });
  const added = unique(changes.flatMap((change) => change.added));
  if (added.length === 0) return { object: found.object, undone: [] };

  const byProcess = [
    ...changes.map(({ process, common }) => ({ processes: [process], excludedNamespaces: common })),
    ...['audit', 'sync'].map((name) => ({ processes: [name], excludedNamespaces: excludedFrom(name, found.object) })),
  ].filter(({ excludedNamespaces }) => excludedNamespaces.length > 0);
  const isAsSaved = changes.every(({ before, common }) => canonicalJson(before) === canonicalJson(common));
  const match = isAsSaved ? objectAt(saved?.object, 'spec')?.['match'] : byProcess;
  return {
    object: editAt(found.object, ['spec'], (spec) => withMember(spec, 'match', match)),
    undone: [`the new exclusions in \`match\`: ${added.join(', ')}`],
  };
}

function excludedFrom(process: string, config: JsonObject | undefined): readonly string[] {
  return objectsAt(config, 'spec', 'match')
    .filter((entry) => stringsAt(entry, 'processes').some((name) => name === '*' || name === process))
    .flatMap((entry) => stringsAt(entry, 'excludedNamespaces'));
}
