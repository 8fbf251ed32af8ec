/** The parts of an admission request that both engines match on. */

import type { Input } from './input.ts';
import { identifier, literal, named, select, TRUE, typed } from './ir/expr.ts';
import { and, choose, isIn, not } from './ir/logic.ts';
import { keysOf, some } from './ir/loops.ts';
import { hasWildcard, like } from './ir/strings.ts';
import {
  BOOL,
  commonType,
  DYN,
  type Expr,
  listType,
  PLAIN,
  required,
  STRING,
  structType,
  type Value,
} from './ir/types.ts';
import { fieldOf, known, orElse, satisfies } from './ir/value.ts';
import { type Matched, unique } from './kinds.ts';
import { objectType } from './schemas.ts';

const GROUP_VERSION = { group: required(PLAIN), version: required(PLAIN) };
const KIND = required(structType({ ...GROUP_VERSION, kind: required(PLAIN) }));
const RESOURCE = required(structType({ ...GROUP_VERSION, resource: required(PLAIN) }));

export const REQUEST: Value = known(
  identifier(
    'request',
    structType({
      kind: KIND,
      requestKind: KIND,
      resource: RESOURCE,
      requestResource: RESOURCE,
      subResource: PLAIN,
      requestSubResource: PLAIN,
      name: PLAIN,
      namespace: PLAIN,
      operation: required(PLAIN),
      dryRun: BOOL,
      options: { ...DYN, isNullable: true },
      userInfo: required(
        structType({
          username: required(PLAIN),
          uid: PLAIN,
          groups: listType(PLAIN),
          extra: { kind: 'map', item: listType(STRING) },
        }),
      ),
    }),
  ),
);

export const NAMESPACE_OBJECT: Expr = identifier('namespaceObject');

export function requestString(...path: readonly string[]): Expr {
  return orElse(fieldOf(REQUEST, ...path), '');
}

/** What a policy knows of the requests that its resource rules let through. */
export interface MatchedRequest {
  readonly resources: readonly Matched[];
  readonly operation: Expr;
  /** On DELETE, the old object. */
  readonly object: Expr;
}

export function subjectOf(resources: readonly Matched[]): MatchedRequest {
  const choices = unique(resources.flatMap(({ operations }) => operations));
  const operation = typed(requestString('operation'), { ...PLAIN, choices });
  // Other subresources have objects of another kind.
  const types = resources.map(({ subresource, type }) =>
    /^(|status|ephemeralcontainers|resize)$/.test(subresource) ? type : DYN,
  );
  const type = commonType(types) ?? DYN;
  const object = choose(isOneOf(operation, ['DELETE']), identifier('oldObject', type), identifier('object', type));
  return { resources, operation, object: named('resource', object) };
}

/** `in`, decided at compile time if the choices of the string allow that. */
export function isOneOf(text: Expr, values: readonly string[]): Expr {
  const { choices } = text.type;
  if (choices?.every((one) => values.includes(one))) return TRUE;
  return isIn(text, literal(values.filter((one) => choices?.includes(one) ?? true)));
}

export function kindIsOneOf({ resources }: MatchedRequest, kinds: readonly string[]): Expr {
  const choices = resources.map(({ kind }) => kind);
  return isOneOf(typed(requestString('kind', 'kind'), choices.includes('*') ? PLAIN : { ...PLAIN, choices }), kinds);
}

/** The API server gives a request for a Namespace the name of that Namespace. */
export function requestNamespace({ resources }: MatchedRequest): Value {
  const value = fieldOf(REQUEST, 'namespace');
  return resources.every(({ namespaced }) => namespaced) ? known(value.expr) : value;
}

export function metadataOf({ object }: MatchedRequest, field: string): Value {
  return fieldOf(known(object), 'metadata', field);
}

/** The namespace of the object, the name of a Namespace, or the empty string. */
export function namespaceName(subject: MatchedRequest): Expr {
  return choose(
    kindIsOneOf(subject, ['Namespace']),
    orElse(metadataOf(subject, 'name'), ''),
    orElse(requestNamespace(subject), ''),
  );
}

export function namespaceLabels(subject: MatchedRequest): Value {
  const namespace = { expr: typed(NAMESPACE_OBJECT, objectType(DYN)), present: requestNamespace(subject).present };
  return fieldOf(namespace, 'metadata', 'labels');
}

/** Whether a map has all the entries. Keys and values may have wildcards. */
export function hasEntries(map: Value, entries: Input): Expr {
  const terms = entries
    .entries()
    .map(([key, value]) =>
      hasWildcard(key)
        ? satisfies(map, (all) =>
            some(keysOf(all), (one) => and(like(one, key), like(select(all, one), value.string()))),
          )
        : satisfies(fieldOf(map, key), (one) => like(one, value.string())),
    );
  return and(...terms);
}

export function selects(selector: Input, labels: Value): Expr {
  const { matchLabels, matchExpressions } = selector.fields(['matchLabels', 'matchExpressions']);
  const terms = matchExpressions.items().map((item) => {
    const { key, operator, values } = item.fields(['key', 'operator', 'values']);
    const name = operator.choice(['In', 'NotIn', 'Exists', 'DoesNotExist']);
    const test = satisfies(fieldOf(labels, key.string()), (one) =>
      name.endsWith('In') ? isIn(one, literal(values.strings())) : TRUE,
    );
    return name.includes('Not') ? not(test) : test;
  });
  return and(hasEntries(labels, matchLabels), ...terms);
}
