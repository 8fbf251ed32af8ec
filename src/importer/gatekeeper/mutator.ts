/**
 * Translates Gatekeeper's mutators (Assign, AssignMetadata, ModifySet and AssignImage) to the drafts of mutating
 * policies with a JSON Patch (Gatekeeper pkg/mutation/mutators).
 *
 * location.ts builds the steps along the `location`. A *setter* here says what each kind does at its end. An Assign of
 * `spec.dnsPolicy` replaces that field if it is there, and adds it otherwise.
 */

import { isDeepStrictEqual } from 'node:util';
import { isList, type Json, stringAt } from '#engine/values';
import { documentsOf, type ImportInventory, readSpec } from '../entry.ts';
import { type Input, type NoteDifference, refuse } from '../input.ts';
import { EMPTY_LIST, listOf, literal, method, same, TRUE } from '../ir/expr.ts';
import { and, choose, concat, isIn, not, or, sizeExpr } from '../ir/logic.ts';
import {
  guardSteps,
  itemTarget,
  iterationOver,
  type PatchStep,
  type PatchTarget,
  patchOf,
  patchStep,
  repeatSteps,
} from '../ir/patch.ts';
import { simplify } from '../ir/simplify.ts';
import { type IrExpr, STRING } from '../ir/types.ts';
import { alwaysPresent, valueOrElse } from '../ir/value.ts';
import { kindCondition } from '../kind-condition.ts';
import { type KindSelector, noteUnresolved } from '../kinds.ts';
import type { PolicyDraft } from '../native.ts';
import { isOneOf, type MatchedRequest, metadataOf } from '../request.ts';
import { describedBy } from './description.ts';
import { refuseInvalid } from './invalid-mutators.ts';
import { type LocationWalk, parseLocation, pathTestsOf, walkSteps } from './location.ts';
import { expandKinds, gatekeeperSelection, subjectFor } from './match.ts';
import { storedValue, typeFault } from './stored-value.ts';

/** Gatekeeper's chart gives its webhook `reinvocationPolicy: Never` by default. */
const RUNS_AGAIN =
  'unlike Gatekeeper, it runs again after later webhooks, and also changes what they add, such as sidecars: unless it needs the result of a later mutator, `reinvocationPolicy: Never` prevents that';

/**
 * Reads the `parameters` of one kind of mutator. `stored` returns a value as the API server stores it at the location,
 * once for each matched kind.
 */
type Setter = (
  parameters: Input,
  subject: MatchedRequest,
  stored: (value: Json) => readonly Json[],
) => Pick<LocationWalk, 'update' | 'fresh'>;

const SETTERS: ReadonlyMap<string, Setter> = new Map<string, Setter>([
  ['Assign', assign],
  ['AssignMetadata', (parameters, subject) => ({ ...assign(parameters, subject, () => []), update: () => [] })],
  ['ModifySet', modifySet],
  ['AssignImage', assignImage],
]);

/** The operations that Gatekeeper's mutating webhook handles. */
const MUTATED: readonly string[] = ['CREATE', 'UPDATE'];

/** Translates a mutator to one draft, or to none if it has no effect. Throws `Unsupported`. */
export function fromMutator(mutator: Input, inventory: ImportInventory, note: NoteDifference): readonly PolicyDraft[] {
  const { kind, name } = mutator.manifest;
  const setter = SETTERS.get(kind) ?? refuse(`the kind \`${kind}\` is not known`);
  const { applyTo, match, location, parameters } = readSpec(mutator).fields([
    'applyTo',
    'match',
    'location',
    'parameters',
  ]);
  const isMetadata = kind === 'AssignMetadata';
  if (applyTo.isEmpty !== isMetadata) applyTo.refuse(isMetadata ? 'unknown field `applyTo`' : 'expected `applyTo`');
  const selectors = isMetadata ? expandKinds(match) : applyTo.items().flatMap(appliedKinds);
  const operations = MUTATED.filter((operation) => isMetadata || kindsFor(operation, applyTo).length > 0);
  if (operations.length === 0) {
    note('it has no effect: Gatekeeper mutates only on CREATE and UPDATE');
    return [];
  }

  const subject = subjectFor(selectors, operations, inventory, note);
  noteUnresolved(subject.resources, note);
  const { matchConstraints, conditions } = gatekeeperSelection(match, subject, 'mutation-webhook', inventory);

  const segments = parseLocation(location);
  refuseInvalid(mutator, segments);
  const stored = (value: Json): readonly Json[] => {
    for (const fault of selectors.flatMap((selector) => typeFault(selector, segments, value) ?? []))
      note(`the API server refuses each object that gets its value, as it does with Gatekeeper: ${fault}`);
    return location.within(() => selectors.map((selector) => storedValue(selector, segments, value)));
  };
  const walk = {
    segments,
    tests: pathTestsOf(parameters.at('pathTests'), segments),
    ...setter(parameters, subject, stored),
  };

  // The API server runs a policy again only if it has run before. So a label that another mutator adds is tested inside
  // the mutation.
  const lateConditions = waitsForLabel(match, inventory)
    ? conditions.filter((condition) => condition.name === 'labels')
    : [];
  const steps = walkSteps(walk, { ...alwaysPresent(subject.object), pointer: literal('') });
  const patch = patchOf(guardSteps(and(...lateConditions.map(({ expression }) => expression)), steps));
  if (same(simplify(patch), EMPTY_LIST)) {
    note('it has no effect: no object passes its `match` and `pathTests` and still needs the change');
    return [];
  }

  // An AssignMetadata never overwrites, so a further run takes nothing from another webhook.
  if (!isMetadata) note(RUNS_AGAIN);
  return [
    {
      name: `${kind}-${name}`,
      annotations: describedBy([mutator]),
      // Gatekeeper runs all mutators until nothing changes.
      spec: { failurePolicy: 'Fail', reinvocationPolicy: 'IfNeeded', matchConstraints },
      conditions: [
        { name: 'apply-to', expression: isMetadata ? TRUE : appliesTo(applyTo, operations, subject) },
        ...conditions.filter((condition) => !lateConditions.includes(condition)),
      ],
      mutations: [{ patchType: 'JSONPatch', expression: patch }],
      bindings: [{}],
    },
  ];
}

/** The kinds of the entries of `applyTo` that are for an operation. An entry without `operations` is for all. */
function kindsFor(operation: string, applyTo: Input): readonly KindSelector[] {
  return applyTo.items().flatMap((entry) => {
    const listed = entry
      .at('operations')
      .items()
      .map((item) => item.choice([...MUTATED, 'DELETE', 'CONNECT', '*']));
    return listed.length === 0 || listed.includes('*') || listed.includes(operation) ? appliedKinds(entry) : [];
  });
}

/** Builds the test of `applyTo`, whose kinds can differ between CREATE and UPDATE. */
function appliesTo(applyTo: Input, operations: readonly string[], subject: MatchedRequest): IrExpr {
  const [first = TRUE, second = first] = operations.map((operation) =>
    kindCondition(kindsFor(operation, applyTo), subject),
  );
  return same(first, second) ? first : choose(isOneOf(subject.operation, ['CREATE']), first, second);
}

/** The keys of the labels that a selector reads. */
export function selectedLabels(selector: Input): readonly string[] {
  return [
    ...Object.keys(selector.at('matchLabels').object()),
    ...selector
      .at('matchExpressions')
      .items()
      .map((requirement) => requirement.at('key').string()),
  ];
}

/** Whether a mutator selects objects by a label that an AssignMetadata adds. */
function waitsForLabel(match: Input, inventory: ImportInventory): boolean {
  const locations = documentsOf(inventory, 'mutations.gatekeeper.sh/AssignMetadata').map(({ manifest }) =>
    stringAt(manifest.object, 'spec', 'location').replace(/["']/g, ''),
  );
  return selectedLabels(match.at('labelSelector')).some((key) => locations.includes(`metadata.labels.${key}`));
}

/** Expands an entry of `applyTo` to a selector for each group, version and kind. */
export function appliedKinds(input: Input): readonly KindSelector[] {
  const { groups, versions, kinds } = input.fields(['groups', 'versions', 'kinds'], ['operations']);
  return groups
    .strings()
    .flatMap((group) =>
      versions
        .strings()
        .flatMap((version) => kinds.strings().map((kind) => ({ group, version, kind, subresource: '' }))),
    );
}

/** The setter of an Assign: a constant, or the object's name or namespace. */
function assign(...[parameters, subject, stored]: Parameters<Setter>): ReturnType<Setter> {
  const { value, fromMetadata, externalData } = parameters
    .fields(['assign'], ['pathTests'])
    .assign.fields(['value', 'fromMetadata', 'externalData']);
  if (externalData.isGiven) externalData.refuse('look-up: a native policy cannot call a provider');
  if (value.isGiven === fromMetadata.isGiven)
    parameters.refuse('expected either `assign.value` or `assign.fromMetadata`');

  // Only called for its checks: it refuses a field that the kind lacks.
  stored(value.value ?? '');
  const fresh = value.isGiven
    ? literal(value.value)
    : valueOrElse(metadataOf(subject, fromMetadata.fields(['field']).field.choice(['name', 'namespace'])), '');
  return { fresh, update: ({ pointer }) => [patchStep('replace', pointer, fresh)] };
}

/** The setter of a ModifySet: `merge` appends each value that the list lacks, and `prune` removes the values. */
function modifySet(...[parameters, , stored]: Parameters<Setter>): ReturnType<Setter> {
  const { operation, values } = parameters.fields(['operation', 'values'], ['pathTests']);
  const given = values.fields(['fromList']).fromList.items();
  const distinct = (all: readonly IrExpr[]): readonly IrExpr[] =>
    all.filter((item, index) => all.findIndex((other) => same(other, item)) === index);
  const items = distinct(given.map(({ value }) => literal(value)));

  // An item that was added has its defaults by the next run, and must not be added again.
  const isListed = (item: IrExpr, list: IrExpr): IrExpr => {
    const { value = null } = given.find((input) => same(literal(input.value), item)) ?? {};
    const forms = stored([value]).flatMap((storedList) => (isList(storedList) ? storedList.slice(0, 1) : []));
    const defaulted = forms.filter((form) => !isDeepStrictEqual(form, value));
    return or(...distinct([item, ...defaulted.map((form) => literal(form))]).map((form) => isIn(form, list)));
  };

  if (operation.choice(['merge', 'prune'], 'merge') === 'merge')
    return {
      fresh: listOf(items),
      update: ({ expr, pointer }) =>
        items.map((item) => patchStep('add', concat(pointer, '/-'), item, not(isListed(item, expr)))),
    };

  const update = (list: PatchTarget): readonly PatchStep[] => {
    const iteration = iterationOver(list.expr);
    const isPruned = isIn(iteration.item, listOf(items));
    const removal = patchStep('remove', itemTarget(list, iteration.index).pointer);

    // From the last item to the first, so that a removal does not shift the indexes of the others.
    return [repeatSteps(iteration, isPruned, [removal], true)];
  };
  return { fresh: undefined, update };
}

/**
 * The setter of an AssignImage, which replaces parts of `[domain/]path[:tag][@digest]`. `assignTag` replaces both tag
 * and digest.
 */
function assignImage(parameters: Input): ReturnType<Setter> {
  const { assignDomain, assignPath, assignTag } = parameters.fields(
    ['assignDomain', 'assignPath', 'assignTag'],
    ['pathTests'],
  );
  const changed = (image: IrExpr): IrExpr => {
    const domain = method(image, 'find', STRING, '^([^/]*[.:][^/]*|localhost)/');
    const afterDomain = method(image, 'substring', STRING, sizeExpr(domain));
    return concat(
      assignDomain.isEmpty ? domain : `${assignDomain.string()}/`,
      assignPath.string() || method(afterDomain, 'find', STRING, '^[^:@]*'),
      assignTag.string() || method(afterDomain, 'find', STRING, '[:@].*'),
    );
  };
  return { fresh: changed(literal('')), update: ({ expr, pointer }) => [patchStep('replace', pointer, changed(expr))] };
}
