/** The functions `resource.*` (docs/guides/facts.md). `Get` and `List` have the arguments and results of Kyverno's. */
import {
  CelError,
  CelMap,
  type Library,
  mapEntries,
  type Overload,
  type Result,
  type Value,
} from '#engine/cel/runtime.ts';
import {
  type LabelSelector,
  type Labels,
  labelsOf,
  parseSelector,
  type Selector,
  selectorMatches,
  selectorText,
} from '#engine/kubernetes';
import { isList, isObject, type Work } from '#engine/values';
import { labelSelector } from '../compiled/format.ts';
import type { ValueFilter } from '../facts/facts.ts';
import { comparedTextOf, parseFieldPath } from './by-value.ts';
import type { LookupCall, ObjectFacts } from './object-facts.ts';

type Place = Pick<LookupCall, 'apiVersion' | 'resource' | 'namespace'>;
/** `rest` has the arguments after the namespace. */
type Run = (facts: ObjectFacts, place: Place, rest: readonly Value[], work: Work) => Result;

const find: Run = (facts, place, [name]) => facts.read({ ...place, name: String(name) })[0] ?? null;

const get: Run = (facts, place, rest, work) =>
  find(facts, place, rest, work) ?? new CelError(`${place.resource} "${rest[0]}" not found`);

const list: Run = (facts, place, [labels], work) => {
  if (labels === undefined) return { items: facts.read(place) };
  const selector = selectorOf({ matchLabels: plain(labels, work) });
  if (selector instanceof CelError) return selector;
  const items = facts.read({ ...place, labelSelector: selectorText(selector) });
  return { items: items.filter((item) => selects(selector, labelsOf(item), work)) };
};

function listBy(match: ValueFilter['match']): Run {
  return (facts, place, [field, given], work) => {
    const path = parseFieldPath(String(field));
    if (!path) return new CelError('the field of a look-up by value is malformed');
    const items = given as readonly Value[];
    work.visitList(items.length);
    const texts = items.flatMap((item) => comparedTextOf(item) ?? []);
    if (texts.length < items.length) return new CelError('a look-up by value takes strings, integers and booleans');
    return { items: texts.length === 0 ? [] : facts.read({ ...place, where: { path, values: texts, match } }) };
  };
}

const listByOption: Run = (facts, place, rest, work) =>
  rest[2] === 'wildcards'
    ? listBy('wildcards')(facts, place, rest, work)
    : new CelError("the only option of a look-up by value is 'wildcards'");

function selectorOf(selector: unknown): Selector | CelError {
  const fault = labelSelector(selector, 'the selector');
  const parsed = fault === undefined ? parseSelector(selector as LabelSelector) : { error: fault };
  return 'error' in parsed ? new CelError(parsed.error) : parsed;
}

function selects(selector: Selector, labels: Labels, work: Work): boolean {
  work.visitMap(selector.requirements.length);
  return selectorMatches(selector, labels);
}

/** The steps of copying and validating one key or value. */
const ENTRY_STEPS = 20;

/** With objects in place of the maps that an expression has built, as deep as a selector is. */
function plain(value: Value, work: Work, depth = 4): unknown {
  work.spend(ENTRY_STEPS);
  if (depth === 0) return value;
  if (isList(value)) return value.map((item) => plain(item as Value, work, depth - 1));
  if (!(value instanceof CelMap || isObject(value))) return value;
  return Object.fromEntries(mapEntries(value).map(([key, item]) => [key, plain(item, work, depth - 1)]));
}

function overload(name: string, last: readonly string[], run: Run): Overload {
  return {
    name: `resource.${name}`,
    id: `resource_${name}_${3 + last.length}`,
    signature: `(${['string', 'string', 'string', ...last].join(', ')}) -> dyn`,
    slot: '@objects',
    scans: true,
    run(...args) {
      const facts = args.pop() as ObjectFacts | null;
      if (!facts) return new CelError('only policies can look up objects');
      const [apiVersion, resource, namespace, ...rest] = args as unknown as [string, string, string, ...Value[]];
      return run(facts, { apiVersion, resource, namespace }, rest, this);
    },
  };
}

export const lookups: Library = {
  name: 'postern.lookups',
  overloads: [
    overload('Get', ['string'], get),
    overload('Find', ['string'], find),
    overload('List', [], list),
    overload('List', ['map<string, string>'], list),
    overload('ListBy', ['string', 'list<dyn>'], listBy('equal')),
    overload('ListBy', ['string', 'list<string>', 'string'], listByOption),
    overload('ListByHost', ['string', 'list<string>'], listBy('host')),
    {
      name: 'resource.Selects',
      id: 'resource_Selects',
      signature: '(dyn, map<string, string>) -> bool',
      run(selector: Value, labels: Value) {
        // k8s: a null selector selects nothing, an empty one everything
        if (selector === null) return false;
        const parsed = selectorOf(plain(selector, this));
        return parsed instanceof CelError ? parsed : selects(parsed, plain(labels, this) as Labels, this);
      },
    },
  ],
};
