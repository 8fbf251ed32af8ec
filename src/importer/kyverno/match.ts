/**
 * Translates a rule's `match` and `exclude` (Kyverno pkg/engine/utils/match.go, pkg/utils/match and
 * pkg/controllers/webhook).
 *
 * That has two parts. `matchedResources` gives the resource rules, which may match too much, and `filtersMatch` gives
 * the exact condition. `resources: {kinds: [Pod], namespaces: ["a-*"]}` becomes a rule for `pods`, and the condition
 * `request.namespace.startsWith("a-")`.
 */

import type { JsonObject } from '#engine/values';
import { type Input, type NoteDifference, refuse } from '../input.ts';
import { EMPTY_LIST, FALSE, literal, TRUE } from '../ir/expr.ts';
import { and, choose, junction, not, or } from '../ir/logic.ts';
import { some } from '../ir/loops.ts';
import { like, likeAny } from '../ir/strings.ts';
import type { IrExpr } from '../ir/types.ts';
import { optionalFieldOf, valueOrElse } from '../ir/value.ts';
import { coversObject, kindCondition } from '../kind-condition.ts';
import { type KindSelector, type Matched, resourcesFor } from '../kinds.ts';
import {
  hasEntries,
  isOneOf,
  kindIsOneOf,
  type MatchedRequest,
  metadataOf,
  namespaceLabels,
  namespaceName,
  REQUEST,
  requestString,
  selects,
} from '../request.ts';

const RESOURCE_FIELDS = [
  'kinds',
  'name',
  'names',
  'namespaces',
  'annotations',
  'selector',
  'namespaceSelector',
  'operations',
] as const;
const FILTER_FIELDS = ['resources', 'subjects', 'roles', 'clusterRoles'] as const;

/** One filter, with the fields of its `resources` beside its own. A request must meet all that are given. */
export type MatchFilter = Record<(typeof RESOURCE_FIELDS | typeof FILTER_FIELDS)[number], Input>;

export interface Filters {
  readonly operator: '&&' | '||';
  readonly filters: readonly MatchFilter[];
}

/**
 * Reads a `match` or an `exclude`: `any` or `all` of several filters, or one filter by itself. Throws `Unsupported`.
 */
export function filtersOf(input: Input): Filters {
  const { any, all, ...direct } = input.fields(['any', 'all', ...FILTER_FIELDS]);
  const isDirect = Object.values(direct).some((field) => !field.isEmpty);
  if ([isDirect, !any.isEmpty, !all.isEmpty].filter(Boolean).length > 1)
    input.refuse('expected only one of `any`, `all` and a filter');

  const given = isDirect ? [direct] : [...any.items(), ...all.items()].map((item) => item.fields(FILTER_FIELDS));
  return {
    operator: all.isEmpty ? '||' : '&&',
    filters: given.map((filter) => ({ ...filter, ...filter.resources.fields(RESOURCE_FIELDS) })),
  };
}

/**
 * Parses a kind as Kyverno writes it: `Pod`, `v1/Pod`, `apps/v1/Deployment`, `Pod/exec`, `apps/v1/Deployment.scale` or
 * `*`. A group or a version that is left out becomes `*`.
 */
export function parseKind(text: string): KindSelector {
  // A dot in the last part begins the subresource.
  const parts = text.replace(/\.(?=[^/]*$)/, '/').split('/');
  const [first = '', second = ''] = parts;

  // `*` can be a version or a kind. It is the kind unless a word with a capital follows.
  const hasVersion = /^(?:v\d(?:(?:alpha|beta)\d)?|\*)$/.test(first);
  const beginsWithKind = parts.length < 3 && (!hasVersion || second === second.toLowerCase());

  let omitted: readonly string[] = [];
  if (beginsWithKind) omitted = ['*', '*'];
  else if (hasVersion && parts.length < 4) omitted = ['*'];

  const [group = '', version = '', kind = '', subresource = ''] = [...omitted, ...parts];
  return { group, version, kind, subresource };
}

/** Like `parseKind`, but refuses a kind with too many parts, or with a wildcard in its subresource. */
export function kindSelector(text: string): KindSelector {
  const selector = parseKind(text);
  if (text.split('/').length > 4 || /[^a-z-]/.test(selector.subresource))
    refuse(`the kind \`${text}\` has no translation`);
  return selector;
}

/** The subresources whose requests are CONNECT, and have options instead of an object. */
const CONNECTED = ['exec', 'attach', 'portforward', 'proxy'];

/**
 * Built-in kinds that well-known projects define too, such as Calico and Knative. A kind without a group matches those
 * as well. So its group stays a wildcard, unless all definitions of the cluster are known.
 */
const SHARED_KINDS = ['NetworkPolicy', 'Service'];

/**
 * Resolves the kinds of `match` to resources, each with its operations. `usual` are the operations of a filter that
 * names none. Refuses filters that could match any kind.
 */
export function matchedResources(
  { filters, operator }: Filters,
  usual: readonly string[],
  inventory: { readonly definitions: readonly JsonObject[]; readonly isComplete: boolean },
): readonly Matched[] {
  const withKinds = filters.filter(({ kinds }) => !kinds.isEmpty);
  if (withKinds.length === 0 || (operator === '||' && withKinds.length < filters.length))
    refuse('a filter of `match` names no kind');
  return withKinds.flatMap((filter) =>
    filter.kinds.items().flatMap((item) =>
      item.within(() => {
        const selector = kindSelector(item.string());
        const given = filter.operations
          .items()
          .map((operation) => operation.choice(['CREATE', 'UPDATE', 'DELETE', 'CONNECT']));
        const byDefault = CONNECTED.includes(selector.subresource) ? ['CONNECT'] : usual;
        const operations = given.length > 0 ? given : byDefault;
        const isShared = !inventory.isComplete && SHARED_KINDS.includes(selector.kind);

        return resourcesFor(selector, inventory.definitions).map((resource) => ({
          ...resource,
          operations,
          group: isShared ? selector.group : resource.group,
        }));
      }),
    ),
  );
}

export interface MatchOptions {
  /** The kinds that `Pod` also stands for. */
  readonly workloads: readonly string[];
  /** What a filter on roles is taken to say. Without it such a filter is refused. */
  readonly onRoles?: (roles: readonly string[]) => IrExpr;
  /**
   * Kyverno matches the old object of an update without its user and its subresource (handlers/validation/utils.go).
   */
  readonly isOldObject?: boolean;
  /** A `namespaceSelector` that the policy has in its `matchConstraints`, and that so needs no condition. */
  readonly native?: Input | undefined;
}

/** Builds the condition that the filters match the request. It is false if there are none. */
export function filtersMatch({ filters, operator }: Filters, subject: MatchedRequest, options: MatchOptions): IrExpr {
  return junction(
    operator,
    filters.map((filter) => filterMatches(filter, subject, options)),
  );
}

/** Builds the condition for one filter. A filter without any field matches nothing. */
function filterMatches(filter: MatchFilter, subject: MatchedRequest, options: MatchOptions): IrExpr {
  if (
    FILTER_FIELDS.every((field) => filter[field].isEmpty) &&
    !filter.selector.isGiven &&
    !filter.namespaceSelector.isGiven
  )
    return FALSE;

  const ifGiven = (input: Input, test: (input: Input) => IrExpr): IrExpr =>
    input.isEmpty ? TRUE : input.within(() => test(input));
  const name = objectName(subject);
  const roles = (input: Input): IrExpr =>
    options.onRoles?.(input.strings()) ??
    refuse('a request does not name the roles of its user: match `subjects` instead');

  return and(
    ifGiven(filter.kinds, (kinds) => kindsMatch(kinds.strings().map(kindSelector), subject, options)),
    ifGiven(filter.operations, (field) => isOneOf(subject.operation, field.strings())),
    ifGiven(filter.namespaces, (field) => likeAny(namespaceName(subject), field.strings())),
    ifGiven(filter.name, (field) => like(name, field.string())),
    ifGiven(filter.names, (field) => likeAny(name, field.strings())),
    hasEntries(metadataOf(subject, 'annotations'), filter.annotations),
    selects(filter.selector, metadataOf(subject, 'labels')),
    filter.namespaceSelector.isGiven && filter.namespaceSelector !== options.native
      ? and(not(kindIsOneOf(subject, ['Namespace'])), selects(filter.namespaceSelector, namespaceLabels(subject)))
      : TRUE,
    ifGiven(filter.subjects, (field) => (options.isOldObject ? FALSE : or(...field.items().map(userMatches)))),
    ifGiven(filter.roles, roles),
    ifGiven(filter.clusterRoles, roles),
  );
}

/**
 * Builds the name that filters are compared with. Kyverno reads it from the object, and the options of a CONNECT have
 * none.
 */
function objectName(subject: MatchedRequest): IrExpr {
  if (subject.resources.every(({ subresource }) => subresource === ''))
    return valueOrElse(metadataOf(subject, 'name'), valueOrElse(metadataOf(subject, 'generateName'), ''));
  return choose(isOneOf(subject.operation, ['CONNECT']), literal(''), requestString('name'));
}

/** Adds a note for filters that cannot see the Pod of an exec or a similar request. */
export function noteConnectFilters(
  filters: readonly MatchFilter[],
  resources: readonly Matched[],
  note: NoteDifference,
): void {
  const readsMetadata = filters.some((filter) =>
    [filter.name, filter.names, filter.annotations, filter.selector].some((field) => !field.isEmpty),
  );
  if (readsMetadata && resources.some(({ operations }) => operations.includes('CONNECT')))
    note(
      'the object of a CONNECT, such as an exec, has no name, labels or annotations, so its filters find none, as in Kyverno: test `request.name` in a precondition',
    );
}

/** Builds the condition that the request is for one of the kinds. With autogen, `Pod` also stands for the workloads. */
function kindsMatch(given: readonly KindSelector[], subject: MatchedRequest, options: MatchOptions): IrExpr {
  const { workloads, isOldObject } = options;
  const selectors = given.flatMap((selector) =>
    selector.kind === 'Pod' && selector.subresource === '' ? [selector, ...workloads.map(kindSelector)] : [selector],
  );
  return isOldObject ? kindCondition(selectors, subject, coversObject) : kindCondition(selectors, subject);
}

/** Builds the condition for one item of `subjects`, whose name may have wildcards. */
function userMatches(input: Input): IrExpr {
  const { kind, name, namespace } = input.fields(['kind', 'name', 'namespace'], ['apiGroup']);
  const chosen = kind.choice(['User', 'Group', 'ServiceAccount']);
  if (chosen === 'Group')
    return some(valueOrElse(optionalFieldOf(REQUEST, 'userInfo', 'groups'), EMPTY_LIST), (group) =>
      like(group, name.string()),
    );
  const prefix = chosen === 'User' ? '' : `system:serviceaccount:${namespace.string()}:`;
  return like(requestString('userInfo', 'username'), prefix + name.string());
}
