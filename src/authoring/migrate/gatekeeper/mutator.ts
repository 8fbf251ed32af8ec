/** Assign, AssignMetadata, ModifySet and AssignImage (Gatekeeper pkg/mutation/mutators). */

import { type Inventory, specOf } from '../entry.ts';
import { type Input, type Note, refuse } from '../input.ts';
import { listOf, literal, method, same, TRUE } from '../ir/expr.ts';
import { concat, isIn, not, sizeOf } from '../ir/logic.ts';
import { itemTarget, iterationOver, patchOf, patchStep, repeated, type Step, type Target } from '../ir/patch.ts';
import { type Expr, STRING } from '../ir/types.ts';
import { known, orElse } from '../ir/value.ts';
import { kindTest } from '../kind-test.ts';
import { type KindSelector, noteUnresolved } from '../kinds.ts';
import type { Draft } from '../native.ts';
import { type MatchedRequest, metadataOf } from '../request.ts';
import { pathTestsOf, segmentsOf, type Walk, walkSteps } from './location.ts';
import { gatekeeperSelection, matchedKinds, subjectFor } from './match.ts';

type Setter = (parameters: Input, subject: MatchedRequest) => Pick<Walk, 'update' | 'fresh'>;

const SETTERS: ReadonlyMap<string, Setter> = new Map<string, Setter>([
  ['Assign', assign],
  ['AssignMetadata', (parameters, subject) => ({ ...assign(parameters, subject), update: () => [] })],
  ['ModifySet', modifySet],
  ['AssignImage', assignImage],
]);

export function fromMutator(mutator: Input, inventory: Inventory, note: Note): readonly Draft[] {
  const { kind, name } = mutator.manifest;
  const setter = SETTERS.get(kind) ?? refuse(`the kind \`${kind}\` is not known`);
  const { applyTo, match, location, parameters } = specOf(mutator).fields([
    'applyTo',
    'match',
    'location',
    'parameters',
  ]);
  const isMetadata = kind === 'AssignMetadata';
  if (applyTo.isEmpty !== isMetadata) applyTo.refuse(isMetadata ? 'unknown field `applyTo`' : 'expected `applyTo`');
  const selectors = isMetadata ? matchedKinds(match) : applyTo.items().flatMap(appliedKinds);
  const subject = subjectFor(selectors, ['CREATE', 'UPDATE'], inventory);
  noteUnresolved(subject.resources, note);
  const { matchConstraints, conditions } = gatekeeperSelection(match, subject, 'mutation-webhook', inventory);
  const segments = segmentsOf(location);
  const walk = { segments, tests: pathTestsOf(parameters.at('pathTests'), segments), ...setter(parameters, subject) };
  return [
    {
      name: `${kind}-${name}`,
      // Gatekeeper runs all mutators until nothing changes.
      spec: { failurePolicy: 'Fail', reinvocationPolicy: 'IfNeeded', matchConstraints },
      conditions: [{ name: 'apply-to', expression: isMetadata ? TRUE : kindTest(selectors, subject) }, ...conditions],
      mutations: [
        {
          patchType: 'JSONPatch',
          expression: patchOf(walkSteps(walk, { ...known(subject.object), pointer: literal('') })),
        },
      ],
      bindings: [{}],
    },
  ];
}

function appliedKinds(input: Input): readonly KindSelector[] {
  const { groups, versions, kinds } = input.fields(['groups', 'versions', 'kinds']);
  return groups
    .strings()
    .flatMap((group) =>
      versions
        .strings()
        .flatMap((version) => kinds.strings().map((kind) => ({ group, version, kind, subresource: '' }))),
    );
}

function assign(parameters: Input, subject: MatchedRequest): ReturnType<Setter> {
  const { value, fromMetadata, externalData } = parameters
    .fields(['assign'], ['pathTests'])
    .assign.fields(['value', 'fromMetadata', 'externalData']);
  if (externalData.isGiven) externalData.refuse('look-up: a native policy cannot call a provider');
  if (value.isGiven === fromMetadata.isGiven)
    parameters.refuse('expected either `assign.value` or `assign.fromMetadata`');
  const fresh = value.isGiven
    ? literal(value.value)
    : orElse(metadataOf(subject, fromMetadata.fields(['field']).field.choice(['name', 'namespace'])), '');
  return { fresh, update: ({ pointer }) => [patchStep('replace', pointer, fresh)] };
}

function modifySet(parameters: Input): ReturnType<Setter> {
  const { operation, values } = parameters.fields(['operation', 'values'], ['pathTests']);
  const given = values
    .fields(['fromList'])
    .fromList.items()
    .map(({ value }) => literal(value));
  const items = given.filter((item, index) => given.findIndex((other) => same(other, item)) === index);
  if (operation.choice(['merge', 'prune'], 'merge') === 'merge')
    return {
      fresh: listOf(items),
      update: ({ expr, pointer }) =>
        items.map((item) => patchStep('add', concat(pointer, '/-'), item, not(isIn(item, expr)))),
    };
  const update = (list: Target): readonly Step[] => {
    const iteration = iterationOver(list.expr);
    return [
      repeated(
        iteration,
        isIn(iteration.item, listOf(items)),
        [patchStep('remove', itemTarget(list, iteration.index).pointer)],
        true,
      ),
    ];
  };
  return { fresh: undefined, update };
}

/** An image is `[domain/]path[:tag][@digest]`; `assignTag` replaces both tag and digest. */
function assignImage(parameters: Input): ReturnType<Setter> {
  const { assignDomain, assignPath, assignTag } = parameters.fields(
    ['assignDomain', 'assignPath', 'assignTag'],
    ['pathTests'],
  );
  if (!/^(?:$|[:@])/.test(assignTag.string())) assignTag.refuse('expected `:tag` or `@digest`');
  const changed = (image: Expr): Expr => {
    const domain = method(image, 'find', STRING, '^([^/]*[.:][^/]*|localhost)/');
    const rest = method(image, 'substring', STRING, sizeOf(domain));
    return concat(
      assignDomain.isEmpty ? domain : `${assignDomain.string()}/`,
      assignPath.string() || method(rest, 'find', STRING, '^[^:@]*'),
      assignTag.string() || method(rest, 'find', STRING, '[:@].*'),
    );
  };
  return { fresh: changed(literal('')), update: ({ expr, pointer }) => [patchStep('replace', pointer, changed(expr))] };
}
