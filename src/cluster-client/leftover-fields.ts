/**
 * Finds out whether postern's field manager shares an object with Flux or Argo CD, which then cannot remove those
 * fields, and whether it can give them up. The API server removes each field that loses its last owner.
 */
import { isList, isObject, type Json, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { CONTROLLERS, isOwnEntry, listApplyEntries } from './field-ownership.ts';

/**
 * Returns the name of postern's manager if it can give up its fields without a loss: another applier owns each field of
 * the object that is in `wanted`, the object of the files.
 *
 * A sender's report has only the managers' names. There, the other applier must be Flux or Argo CD.
 */
export function findLeftoverManager(object: JsonObject, wanted: JsonObject): string | undefined {
  const entries = listApplyEntries(object);
  const own = entries.find(isOwnEntry);
  if (!own) return undefined;

  const keepsWantedFields = (other: JsonObject): boolean => {
    const fields = objectAt(other, 'fieldsV1');
    if (!fields) return CONTROLLERS.includes(stringAt(other, 'manager'));

    // kubectl hands the fields of a client-side apply to the manager of the repair, so those of all managers count.
    const ownedFields = objectsAt(object, 'metadata', 'managedFields').map(
      (entry) => objectAt(entry, 'fieldsV1') ?? {},
    );
    return !ownsOnlyMetadata(other) && ownedFields.every((owned) => sharesWantedFields(owned, fields, wanted));
  };
  return entries.some((other) => !isOwnEntry(other) && keepsWantedFields(other)) ? stringAt(own, 'manager') : undefined;
}

/**
 * Reduces `managedFields` to what a sender reports: the appliers' names, without their fields. It is empty unless
 * postern shares the object's content with Flux or Argo CD.
 */
export function summarizeAppliers(object: JsonObject): readonly JsonObject[] {
  const managedFields = listApplyEntries(object)
    .filter((entry) => !ownsOnlyMetadata(entry))
    .map((entry) => ({ manager: stringAt(entry, 'manager'), operation: 'Apply' }));

  const isShared = managedFields.some(isOwnEntry) && managedFields.some(({ manager }) => CONTROLLERS.includes(manager));
  return isShared ? managedFields : [];
}

function ownsOnlyMetadata(entry: JsonObject): boolean {
  return Object.keys(objectAt(entry, 'fieldsV1') ?? {}).join() === 'f:metadata';
}

/** Whether `others` has each path of `own` that exists in `wanted`. Both are trees in the form of `fieldsV1`. */
function sharesWantedFields(own: JsonObject, others: JsonObject, wanted: Json): boolean {
  // An update also owns the maps around its fields, as `.`. Those stay with their fields.
  const steps = Object.keys(own).filter((step) => step !== '.');

  return steps.every((step) => {
    const value = followFieldStep(wanted, step);
    if (value === undefined || (isList(value) && value.length === 0)) return true;

    const shared = objectAt(others, step);
    return shared !== undefined && sharesWantedFields(objectAt(own, step) ?? {}, shared, value);
  });
}

/**
 * Follows one key of `fieldsV1`: `f:rules` is a field, `k:{"name":"a"}` an item of a list by its name, and `v:"Deny"` an
 * item of a set. All keyed lists of webhooks and policies have the key `name`.
 */
function followFieldStep(value: Json, step: string): Json | undefined {
  if (!isList(value)) return valueAt(value, step.slice('f:'.length));

  const formatStep = (item: Json): string =>
    isObject(item) ? `k:${JSON.stringify({ name: item['name'] })}` : `v:${JSON.stringify(item)}`;
  return value.find((item) => formatStep(item) === step);
}
