/**
 * Builds expressions for the parts of an admission request that both engines match on: its operation, kind, namespace
 * and labels.
 *
 * A policy's resource rules decide some of these in advance. `MatchedRequest` holds that knowledge, so that a test such
 * as "the operation is DELETE" folds to a constant where it can.
 */

import type { Input } from './input.ts';
import { identifier, literal, named, select, TRUE, typed } from './ir/expr.ts';
import { and, choose, isIn, not } from './ir/logic.ts';
import { keysOfMap, some } from './ir/loops.ts';
import { hasWildcard, like } from './ir/strings.ts';
import {
  BOOL,
  commonType,
  DYN,
  type IrExpr,
  listType,
  type OptionalValue,
  PLAIN,
  requiredType,
  STRING,
  structType,
} from './ir/types.ts';
import { alwaysPresent, optionalFieldOf, satisfies, valueOrElse } from './ir/value.ts';
import { type Matched, unique } from './kinds.ts';
import { objectType } from './schemas.ts';

const GROUP_VERSION = { group: requiredType(PLAIN), version: requiredType(PLAIN) };
const KIND = requiredType(structType({ ...GROUP_VERSION, kind: requiredType(PLAIN) }));
const RESOURCE = requiredType(structType({ ...GROUP_VERSION, resource: requiredType(PLAIN) }));

/** CEL's `request`, with the types of its fields. */
export const REQUEST: OptionalValue = alwaysPresent(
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
      operation: requiredType(PLAIN),
      dryRun: BOOL,
      options: { ...DYN, isNullable: true },
      userInfo: requiredType(
        structType({
          username: requiredType(PLAIN),
          uid: PLAIN,
          groups: listType(PLAIN),
          extra: { kind: 'map', item: listType(STRING) },
        }),
      ),
    }),
  ),
);

export const NAMESPACE_OBJECT: IrExpr = identifier('namespaceObject');

/** Reads a string from `request`, or the empty string if it is absent. */
export function requestString(...path: readonly string[]): IrExpr {
  return valueOrElse(optionalFieldOf(REQUEST, ...path), '');
}

/** What a policy knows of the requests that its resource rules let through. */
export interface MatchedRequest {
  readonly resources: readonly Matched[];
  /** `request.operation`, with the matched operations as the `choices` of its type. */
  readonly operation: IrExpr;
  /** The object to judge: `oldObject` on DELETE, and otherwise `object`. */
  readonly object: IrExpr;
}

/** Builds what is known of the requests for these resources. */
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

/**
 * Builds `text in values`. If the string's type has `choices`, impossible values are dropped, and the test may fold to
 * a constant.
 */
export function isOneOf(text: IrExpr, values: readonly string[]): IrExpr {
  const { choices } = text.type;
  if (choices?.every((value) => values.includes(value))) return TRUE;
  return isIn(text, literal(values.filter((value) => choices?.includes(value) ?? true)));
}

export function kindIsOneOf({ resources }: MatchedRequest, kinds: readonly string[]): IrExpr {
  const choices = resources.map(({ kind }) => kind);
  return isOneOf(typed(requestString('kind', 'kind'), choices.includes('*') ? PLAIN : { ...PLAIN, choices }), kinds);
}

/**
 * Reads the request's namespace, which is always present if all resources are namespaced. The API server gives a
 * request for a Namespace the name of that Namespace.
 */
export function requestNamespace({ resources }: MatchedRequest): OptionalValue {
  const value = optionalFieldOf(REQUEST, 'namespace');
  return resources.every(({ namespaced }) => namespaced) ? alwaysPresent(value.expr) : value;
}

export function metadataOf({ object }: MatchedRequest, field: string): OptionalValue {
  return optionalFieldOf(alwaysPresent(object), 'metadata', field);
}

/**
 * Builds the namespace of the object, the name of a Namespace, or the empty string for any other cluster-scoped object.
 */
export function namespaceName(subject: MatchedRequest): IrExpr {
  return choose(
    kindIsOneOf(subject, ['Namespace']),
    valueOrElse(metadataOf(subject, 'name'), ''),
    valueOrElse(requestNamespace(subject), ''),
  );
}

/**
 * Reads the labels of the request's Namespace from `namespaceObject`. They are absent for a request without a
 * namespace.
 */
export function namespaceLabels(subject: MatchedRequest): OptionalValue {
  const namespace = { expr: typed(NAMESPACE_OBJECT, objectType(DYN)), present: requestNamespace(subject).present };
  return optionalFieldOf(namespace, 'metadata', 'labels');
}

/** Builds the condition that a map has all the entries. Keys and values may have wildcards. */
export function hasEntries(map: OptionalValue, entries: Input): IrExpr {
  const terms = entries.entries().map(([key, value]) => {
    const matchesValue = (actual: IrExpr): IrExpr => like(actual, value.string());
    if (!hasWildcard(key)) return satisfies(optionalFieldOf(map, key), matchesValue);

    return satisfies(map, (presentMap) =>
      some(keysOfMap(presentMap), (name) => and(like(name, key), matchesValue(select(presentMap, name)))),
    );
  });
  return and(...terms);
}

/**
 * Translates a label selector to a condition on `labels`. `NotIn` and `DoesNotExist` also hold where the label is
 * absent.
 */
export function selects(selector: Input, labels: OptionalValue): IrExpr {
  const { matchLabels, matchExpressions } = selector.fields(['matchLabels', 'matchExpressions']);
  const terms = matchExpressions.items().map((item) => {
    const { key, operator, values } = item.fields(['key', 'operator', 'values']);
    const name = operator.choice(['In', 'NotIn', 'Exists', 'DoesNotExist']);
    const test = satisfies(optionalFieldOf(labels, key.string()), (label) =>
      name.endsWith('In') ? isIn(label, literal(values.strings())) : TRUE,
    );
    return name.includes('Not') ? not(test) : test;
  });
  return and(hasEntries(labels, matchLabels), ...terms);
}
