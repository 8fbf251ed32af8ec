/** Cases for `patchStrategicMerge` on each list of each built-in kind, made from the API server's types. */
import { apiVersionOf, BUILTIN_RESOURCES, linkNative, nativeStruct } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { mergeKeysOf } from '#importer/kyverno/mutate/merge-keys.ts';

const TYPES = linkNative(builtinNative());

export const pathOf = (steps) => steps.map(({ name }) => name).join('.');

/** No policy is ever asked about these. */
const isExempt = ({ group }) => /^(?:admissionregistration|authentication|authorization)\.k8s\.io$/.test(group);

/**
 * Each has its `resource`, and the `steps` to it: a `name` for each field, with the type of the `item` and the `keys`
 * for those that are lists. A list that is replaced takes the lists in its items along, so those are left out.
 */
export const LISTS = BUILTIN_RESOURCES.filter((resource) => !isExempt(resource)).flatMap((resource) => {
  const type = nativeStruct(TYPES, { apiVersion: apiVersionOf(resource), kind: resource.kind });
  return type ? listsIn(type, resource, []) : [];
});

function listsIn(parent, resource, parentSteps) {
  if (parent.kind !== 'struct') return [];

  return [...parent.fields].flatMap(([name, { type }]) => {
    if (type.kind !== 'list') return listsIn(type, resource, [...parentSteps, { name }]);

    const keys = mergeKeysOf(apiVersionOf(resource), resource.kind, pathOf([...parentSteps, { name }]));
    const steps = [...parentSteps, { name, item: type.item, keys }];
    return [{ resource, steps }, ...(keys ? listsIn(type.item, resource, steps) : [])];
  });
}

/** A value that differs by `number`. A struct gets all its strings and integers, so that it has each possible key. */
function sampleOf(type, number) {
  if (type.kind === 'struct') {
    const scalars = [...type.fields].filter(([, field]) => /^(?:string|int\d+)$/.test(field.type.kind));
    const fields = scalars.length > 0 ? scalars : [...type.fields].slice(0, 1);
    return Object.fromEntries(fields.map(([name, field]) => [name, sampleOf(field.type, number)]));
  }
  if (type.kind === 'list') return [sampleOf(type.item, number)];
  if (type.kind === 'map') return { a: sampleOf(type.item, number) };
  if (type.kind === 'bytes') return btoa(`v${number}`);
  return type.kind.startsWith('int') ? number : `v${number}`;
}

/** The fields of an object that has these items in the list. Each list on the way has one item. */
function holding([{ name, item, keys }, ...rest], items) {
  if (rest.length === 0) return items ? { [name]: items } : {};
  if (!item) return { [name]: holding(rest, items) };

  const identity = Object.entries(sampleOf(item, 1)).filter(([field]) => keys.includes(field));
  return { [name]: [{ ...Object.fromEntries(identity), ...holding(rest, items) }] };
}

/** The items of a list in an object that `casesOf` has made. */
export function itemsIn(object, { steps }) {
  return steps.reduce((value, { name }) => (Array.isArray(value) ? value[0] : value)?.[name], object) ?? [];
}

const without = (item, key) => Object.fromEntries(Object.entries(item).filter(([field]) => field !== key));

/**
 * The patches for a list, each with the objects to try it on by the name of their case. One patch has a whole item, and
 * for a list with two keys another lacks the second.
 */
export function casesOf({ steps }) {
  const { item: type, keys = [] } = steps.at(-1);
  const [item, other, bystander] = [1, 2, 3].map((number) => sampleOf(type, number));
  const sameKeys = keys.length === 0 ? other : { ...other, ...Object.fromEntries(keys.map((key) => [key, item[key]])) };

  const stored = {
    equal: [item, bystander],
    'other-values': [sameKeys, bystander],
    ...Object.fromEntries(keys.map((key) => [`other-${key}`, [{ ...sameKeys, [key]: other[key] }, bystander]])),
    ...Object.fromEntries(keys.map((key) => [`without-${key}`, [without(sameKeys, key), bystander]])),
    none: undefined,
  };
  const objects = Object.entries(stored).map(([name, items]) => [name.toLowerCase(), holding(steps, items)]);
  const patched = [item, ...keys.slice(1).map((key) => without(item, key))];
  return patched.map((patchItem) => ({ patch: holding(steps, [patchItem]), objects }));
}
