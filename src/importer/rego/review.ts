/** `input` of a template, in the terms of CEL (Gatekeeper pkg/target and pkg/webhook). */

import { apiVersionOf } from '#engine/kubernetes';
import { SUBRESOURCES } from '../gatekeeper/subresources.ts';
import { identifier, NULL, typed } from '../ir/expr.ts';
import { and, not } from '../ir/logic.ts';
import { DYN, type Expr, PLAIN, required, structType, type Type } from '../ir/types.ts';
import { fieldOf } from '../ir/value.ts';
import { type Matched, unique } from '../kinds.ts';
import { isOneOf, type MatchedRequest, REQUEST, requestNamespace } from '../request.ts';
import { builtinType, objectType, withMetadata } from '../schemas.ts';
import { equal } from './values/equality.ts';
import { unionOf } from './values/types.ts';
import { computed, type Field, fromJson, type Struct, struct, type Value } from './values/value.ts';

const UNAVAILABLE = new Map([
  ['uid', 'CEL does not see `review.uid`'],
  ['_unstable', '`review._unstable` has no translation'],
  ['namespaceObject', '`review.namespaceObject` depends on the version of Gatekeeper'],
]);

/** What the object of a request is. For a subresource such as `pods/exec`, that is not the kind of the resource. */
function sentKind({ group, kind, subresource, type }: Matched): {
  readonly group: string;
  readonly kind: string;
  readonly type: Type;
} {
  const other = SUBRESOURCES.find(
    (row) => row.subresource === subresource && row.kind !== kind && row.parents.some((parent) => parent[1] === kind),
  );
  if (!other) return { group, kind, type };
  return {
    ...other,
    type: other.operation === 'CONNECT' ? DYN : builtinType(apiVersionOf({ ...other, version: 'v1' }), other.kind),
  };
}

/** A string that is one of these, unless one is a wildcard. With one choice, it is a constant. */
function among(expr: Expr, given: readonly string[]): Value {
  const choices = unique(given);
  if (choices.some((choice) => /[*?]/.test(choice))) return computed(expr);
  return choices.length === 1 ? fromJson(choices[0] ?? '') : computed(typed(expr, { ...expr.type, choices }));
}

function typeOfObject(resources: readonly Matched[]): Type {
  const types = resources.map((resource) => {
    const { kind, type } = sentKind(resource);
    // The API server has named a stored object before it is validated. A review, such as a TokenReview, is not stored.
    const isStored = resource.resource !== '*' && !kind.endsWith('Review') && type !== DYN;
    if (!isStored) return type === DYN ? { ...objectType(DYN), field: () => DYN } : type;
    return withMetadata(type, resource.namespaced ? ['name', 'namespace'] : ['name']);
  });
  const union = unionOf(types);
  const choices = unique(resources.map((resource) => sentKind(resource).kind));
  const kind = required(choices.includes('*') ? PLAIN : { ...PLAIN, choices });
  const known = structType({ kind, apiVersion: required({ ...PLAIN, isAscii: true }) });
  return { ...union, field: (name) => known.field?.(name) ?? union.field?.(name) };
}

function requestField(...path: readonly string[]): Field {
  const { expr, present } = fieldOf(REQUEST, ...path);
  return { present, value: computed(expr) };
}

function reviewOf(subject: MatchedRequest): Struct {
  const { resources, operation } = subject;
  const type = typeOfObject(resources);
  const sent = resources.map(sentKind);
  const part = (name: string): Expr => fieldOf(REQUEST, 'kind', name).expr;
  const kind = among(
    part('kind'),
    sent.map((one) => one.kind),
  );
  const hasOld = isOneOf(operation, ['UPDATE', 'DELETE']);
  const oldObject = identifier('oldObject', { ...type, isNullable: hasOld.value !== true });
  const namespace = requestNamespace(subject);
  const isNamespaced = resources.every(({ namespaced }) => namespaced);
  const always = struct([
    [
      'kind',
      struct([
        [
          'group',
          among(
            part('group'),
            sent.map(({ group }) => group),
          ),
        ],
        ['version', computed(part('version'))],
        ['kind', kind],
      ]),
    ],
    ['operation', among(operation, operation.type.choices ?? ['*'])],
    ['object', computed(typed(subject.object, type))],
    ['oldObject', computed(hasOld.value === false ? NULL : oldObject)],
    ['options', computed(typed(fieldOf(REQUEST, 'options').expr, DYN))],
  ]);
  const others = [
    'resource',
    'subResource',
    'requestKind',
    'requestResource',
    'requestSubResource',
    'name',
    'userInfo',
    'dryRun',
  ];
  // Gatekeeper removes the namespace from the request for a Namespace.
  const hasNamespace = and(namespace.present, not(equal(kind, fromJson('Namespace'))));
  const fields = new Map<string, Field>([
    ...always.fields,
    ...others.map((name) => [name, requestField(name)] as const),
    [
      'namespace',
      { present: hasNamespace, value: computed(typed(namespace.expr, isNamespaced ? required(PLAIN) : PLAIN)) },
    ],
  ]);
  return { kind: 'struct', fields, unavailable: UNAVAILABLE };
}

export function inputOf(subject: MatchedRequest, parameters: Value): Value {
  return struct([
    ['review', reviewOf(subject)],
    ['parameters', parameters],
  ]);
}
