/**
 * Random policies that compare lists and maps of built-in objects. Since Kubernetes 1.37 the result depends on their
 * Go types. Two parts picked at random hardly ever look alike, so this generator prefers those that do.
 */
import { placesIn, selection, withPolicies } from './mutations.ts';

/** Each way in which CEL compares `A` with `B`. */
const FORMS = [
  'A == B',
  'A != B',
  '[A] == [B]',
  '{"k": A} == {"k": B}',
  'optional.of(A) == optional.of(B)',
  'A in [B]',
  '[A].indexOf(B) == 0',
  '[A].lastIndexOf(B) == 0',
  'sets.contains([A], [B])',
  'sets.intersects([A], [B])',
  'sets.equivalent([A], [B])',
  'size([A, B].distinct()) == 1',
];

/** Values of other kinds, and parts of the other names. */
const STRANGERS = ['""', 'null', '[]', '{}', '[""]', 'request.userInfo', 'request.kind', 'namespaceObject.spec'];

/** Fields whose values are quantities. */
const RESOURCE_LISTS = ['limits', 'requests', 'hard', 'overhead', 'podFixed'];
const COMPARISONS = 6;

/** Returns the policies and the request of a case: an update of one of the targets. */
export function randomComparisons(random, targets) {
  const target = random.pick(targets);
  const object = withQuantities(target.object, '1Gi');
  const old = withQuantities(target.object, random.pick(['1073741824', '1073741824', '1Gi', '1G']));

  const parts = [...partsOf('object', object), ...partsOf('oldObject', old)];
  const validations = Array.from({ length: COMPARISONS }, () => ({ expression: comparison(random, parts) }));

  // A denial would show only the first failure.
  return withPolicies([{ validations }], 'Warn', { ...target, object }, old);
}

/** Returns a copy in which each resource list has this quantity for all its resources. */
function withQuantities(object, quantity) {
  const isResourceList = (key, value) =>
    RESOURCE_LISTS.includes(key) && Object.values(value ?? [0]).every((item) => typeof item === 'string');

  return JSON.parse(JSON.stringify(object), (key, value) =>
    isResourceList(key, value) && !Array.isArray(value)
      ? Object.fromEntries(Object.keys(value).map((name) => [name, quantity]))
      : value,
  );
}

/** Returns the lists and maps of an object, each with the CEL that reads it. */
function partsOf(name, object) {
  return placesIn(object)
    .filter(({ value }) => typeof value === 'object' && value !== null)
    .map(({ keys, value }) => ({ text: `${name}${selection(keys)}`, path: keys.join(), json: JSON.stringify(value) }));
}

function comparison({ pick, chance }, parts) {
  const part = pick(parts);
  const atSamePath = parts.filter((other) => other !== part && other.path === part.path);
  const lookAlikes = parts.filter(({ path, json }) => path !== part.path && json === part.json);

  const other = pick([
    pick(atSamePath).text,
    pick(lookAlikes.length > 0 ? lookAlikes : parts).text,
    `dyn(${chance(0.5) ? pick(STRANGERS) : literalOf(JSON.parse(part.json), chance(0.5))})`,
  ]);
  const [A, B] = chance(0.7) ? [part.text, other] : [other, part.text];
  return pick(FORMS).replace(/\b[AB]\b/g, (name) => ({ A, B })[name]);
}

/** Writes a value as CEL. With `isSpoilt`, a string replaces its first list or map. */
function literalOf(value, isSpoilt) {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);

  const entries = Object.entries(value);
  const spoilt = isSpoilt ? entries.findIndex(([, item]) => typeof item === 'object') : -1;
  const items = entries.map(([, item], index) => `dyn(${index === spoilt ? '""' : literalOf(item, false)})`);
  if (Array.isArray(value)) return `[${items.join(', ')}]`;
  return `{${entries.map(([key], index) => `${JSON.stringify(key)}: ${items[index]}`).join(', ')}}`;
}
