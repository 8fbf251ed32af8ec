/** What somebody has changed in a webhook configuration. */
import { oneLine } from '#authoring/output';
import type { ObjectReference } from '#cluster-client';
import type { WebhookConfiguration } from '#compiler/webhook';
import { type JsonObject, objectsAt } from '#engine/values';
import { configurationAsJson, type Installed, isLate, isMutatingConfiguration, LATE } from '../objects/installed.ts';
import { type Exemptions, listAddedExclusions, withoutManagedNamespaces } from '../objects/managed-namespaces.ts';
import { isEquivalent } from '../objects/objects.ts';

export interface WebhookEdit {
  readonly kind: string;
  /** The webhook's name in the cluster. */
  readonly name: string;
  /** Like `webhooks[0].objectSelector`. Empty if the configuration, or a whole webhook, was deleted. */
  readonly fields: readonly string[];
  /**
   * JSON Pointers, in ascending order, to what the files lack. An apply leaves that in place, because it has another
   * field manager. webhooks-condition.ts prints a patch that removes them from last to first, so the order matters.
   */
  readonly additions: readonly string[];
  /** Namespaces that were excluded from a mutating webhook, in a cluster whose provider does that for its own. */
  readonly addedExclusions: readonly string[];
}

/** Formats an edit, as in "its ValidatingWebhookConfiguration was changed or deleted (webhooks[0].failurePolicy)". */
export function describeEdit({ kind, fields }: WebhookEdit): string {
  return `its ${kind} was changed or deleted${fields.length > 0 ? ` (${oneLine(fields.join(', '))})` : ''}`;
}

/** Says how to accept the `addedExclusions` of an edit. A customer cannot keep the provider from adding them. */
export function exclusionFix({ addedExclusions }: WebhookEdit): string {
  return `if the provider excludes ${oneLine(addedExclusions.join(', '))} from it, add that to the cluster's \`excludedNamespaces\` in postern.yaml, and sync`;
}

/**
 * Finds the fields in which an installed configuration differs from the wanted one. `changed` is the one of the
 * `wanted` configurations that the cluster does not have as it should.
 */
export function editOf(
  changed: ObjectReference,
  wanted: readonly WebhookConfiguration[],
  installed: Installed,
  exemptions: Exemptions,
): WebhookEdit {
  const { kind, name } = changed;
  // Whoever applies a file may rename its configurations, so they are matched by their kind. `LATE` is the second
  // mutating one, which runs after other tools' webhooks.
  const isCounterpart = (configuration: WebhookConfiguration): boolean =>
    configuration.kind === kind && isLate(configuration) === (name === LATE);
  const expected = wanted.find(isCounterpart);
  const actual = installed.configurations.find(isCounterpart);
  if (!expected || !actual) return { kind, name, fields: [], additions: [], addedExclusions: [] };

  const fields: string[] = [];
  const additions: string[] = [];
  const excluded: string[] = [];
  const entries = objectsAt(
    withoutManagedNamespaces(configurationAsJson(actual), configurationAsJson(expected), exemptions),
    'webhooks',
  );
  for (const [index, entry] of entries.entries()) {
    const expectedEntry = findByName(entry, objectsAt(configurationAsJson(expected), 'webhooks'));
    if (!expectedEntry) {
      fields.push(`webhooks[${index}]`);
      additions.push(`/webhooks/${index}`);
      continue;
    }

    if (exemptions && isMutatingConfiguration(actual))
      excluded.push(...listAddedExclusions(entry, expectedEntry, exemptions));
    for (const field of Object.keys({ ...expectedEntry, ...entry })) {
      if (isEquivalent(pickField(field, expectedEntry), pickField(field, entry))) continue;
      fields.push(`webhooks[${index}].${field}`);
      additions.push(...additionsTo(field, expectedEntry, entry).map((path) => `/webhooks/${index}/${path}`));
    }
  }
  return { kind, name: actual.metadata.name, fields, additions, addedExclusions: [...new Set(excluded)] };
}

/**
 * Returns the paths in one field of a webhook that were added and that an apply would keep: the whole field if it is
 * not wanted, or the unknown match conditions. An apply replaces rules and selectors as a whole, but merges
 * `matchConditions` by their names.
 */
function additionsTo(field: string, wanted: JsonObject, actual: JsonObject): readonly string[] {
  if (wanted[field] === undefined) return [field];
  if (field !== 'matchConditions') return [];

  return objectsAt(actual, field).flatMap((condition, index) =>
    findByName(condition, objectsAt(wanted, field)) ? [] : [`${field}/${index}`],
  );
}

function findByName(item: JsonObject, candidates: readonly JsonObject[]): JsonObject | undefined {
  return candidates.find(({ name }) => name === item['name']);
}

/**
 * Returns an object with just one field of a webhook. `isEquivalent` knows a default by the name of its field, so it
 * cannot compare the value alone.
 */
function pickField(field: string, entry: JsonObject): JsonObject {
  const value = entry[field];
  return value === undefined ? {} : { [field]: value };
}
