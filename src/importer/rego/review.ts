/**
 * Builds the symbolic `input` of a template from CEL's `request`, `object` and `oldObject`: `input.review.name` reads
 * `request.name`. The fields are those that Gatekeeper provides (pkg/target and pkg/webhook).
 *
 * What the constraint's match decides is a constant here. For a constraint on Pods alone, `input.review.kind.kind` is
 * `"Pod"`, so the rules for other kinds fold away.
 */

import { apiVersionOf } from '#engine/kubernetes';
import { SUBRESOURCES } from '../gatekeeper/subresources.ts';
import { identifier, NULL, typed } from '../ir/expr.ts';
import { and, not } from '../ir/logic.ts';
import { DYN, type IrExpr, PLAIN, requiredType, structType, type Type } from '../ir/types.ts';
import { optionalFieldOf } from '../ir/value.ts';
import { type Matched, unique } from '../kinds.ts';
import { isOneOf, type MatchedRequest, REQUEST, requestNamespace } from '../request.ts';
import { builtinType, objectType, typeWithMetadata } from '../schemas.ts';
import { regoEquals } from './values/equality.ts';
import { unionOf } from './values/types.ts';
import { computed, fromJson, type RegoField, type RegoStruct, type RegoValue, struct } from './values/value.ts';

/** The fields of `input.review` that a template is refused for, each with the reason. */
const UNAVAILABLE = new Map([
  ['uid', 'CEL does not see `review.uid`'],
  ['_unstable', '`review._unstable` has no translation'],
  ['namespaceObject', '`review.namespaceObject` depends on the version of Gatekeeper'],
]);

/**
 * Returns the kind and type of the object in a request. For a subresource such as `pods/exec`, that is not the kind of
 * the resource.
 */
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

/**
 * Builds the value of a string that is known to be one of `given`. With one choice it is a constant, and with a
 * wildcard nothing is known.
 */
function stringAmong(expr: IrExpr, given: readonly string[]): RegoValue {
  const choices = unique(given);
  if (choices.some((choice) => /[*?]/.test(choice))) return computed(expr);
  return choices.length === 1 ? fromJson(choices[0] ?? '') : computed(typed(expr, { ...expr.type, choices }));
}

/** Builds the static type of `object`: what holds for all matched resources. */
function typeOfObject(resources: readonly Matched[]): Type {
  const types = resources.map((resource) => {
    const { kind, type } = sentKind(resource);
    // The API server has named a stored object before it is validated. A review, such as a TokenReview, is not stored.
    const isStored = resource.resource !== '*' && !kind.endsWith('Review') && type !== DYN;
    if (!isStored) return type === DYN ? { ...objectType(DYN), field: () => DYN } : type;
    return typeWithMetadata(type, resource.namespaced ? ['name', 'namespace'] : ['name']);
  });

  const union = unionOf(types);
  const choices = unique(resources.map((resource) => sentKind(resource).kind));
  const kind = requiredType(choices.includes('*') ? PLAIN : { ...PLAIN, choices });
  const known = structType({ kind, apiVersion: requiredType({ ...PLAIN, isAscii: true }) });
  return { ...union, field: (name) => known.field?.(name) ?? union.field?.(name) };
}

function requestField(...path: readonly string[]): RegoField {
  const { expr, present } = optionalFieldOf(REQUEST, ...path);
  return { present, value: computed(expr) };
}

function reviewOf(subject: MatchedRequest): RegoStruct {
  const { resources, operation } = subject;
  const type = typeOfObject(resources);
  const sent = resources.map(sentKind);
  const kindField = (name: string): IrExpr => optionalFieldOf(REQUEST, 'kind', name).expr;
  const group = stringAmong(
    kindField('group'),
    sent.map((row) => row.group),
  );
  const kind = stringAmong(
    kindField('kind'),
    sent.map((row) => row.kind),
  );

  const groupVersionKind = struct([
    ['group', group],
    ['version', computed(kindField('version'))],
    ['kind', kind],
  ]);

  const hasOld = isOneOf(operation, ['UPDATE', 'DELETE']);
  const oldObject = identifier('oldObject', { ...type, isNullable: hasOld.value !== true });
  const namespace = requestNamespace(subject);
  const isNamespaced = resources.every(({ namespaced }) => namespaced);

  const alwaysPresent = struct([
    ['kind', groupVersionKind],
    ['operation', stringAmong(operation, operation.type.choices ?? ['*'])],
    ['object', computed(typed(subject.object, type))],
    ['oldObject', computed(hasOld.value === false ? NULL : oldObject)],
    ['options', computed(typed(optionalFieldOf(REQUEST, 'options').expr, DYN))],
  ]);

  const copiedFields = [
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
  const hasNamespace = and(namespace.present, not(regoEquals(kind, fromJson('Namespace'))));
  const fields = new Map<string, RegoField>([
    ...alwaysPresent.fields,
    ...copiedFields.map((name) => [name, requestField(name)] as const),
    [
      'namespace',
      { present: hasNamespace, value: computed(typed(namespace.expr, isNamespaced ? requiredType(PLAIN) : PLAIN)) },
    ],
  ]);

  return { kind: 'struct', fields, unavailable: UNAVAILABLE };
}

/** Builds `input`, with `review` for the matched requests, and these `parameters`. */
export function inputOf(subject: MatchedRequest, parameters: RegoValue): RegoValue {
  return struct([
    ['review', reviewOf(subject)],
    ['parameters', parameters],
  ]);
}
