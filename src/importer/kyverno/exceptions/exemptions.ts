/**
 * Takes the requests that Kyverno's settings (../settings.ts) skip out of an imported policy (Kyverno
 * pkg/webhooks/handlers/filter.go).
 *
 * Each resource filter goes where it reads best. One for a whole namespace goes into the `namespaceSelector`, one for a
 * whole kind, such as `[Node,*,*]`, into the resource rules, and any other into a match condition.
 */

import { splitResource } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringifyJson, stringsAt } from '#engine/values';
import { authoredList } from '../../authored.ts';
import type { ImportInventory } from '../../entry.ts';
import { attempt, type NoteDifference } from '../../input.ts';
import { EMPTY_LIST } from '../../ir/expr.ts';
import { and, not, or } from '../../ir/logic.ts';
import { some } from '../../ir/loops.ts';
import { globMatches, hasWildcard, like, likeAny } from '../../ir/strings.ts';
import type { IrExpr } from '../../ir/types.ts';
import { optionalFieldOf, valueOrElse } from '../../ir/value.ts';
import { resourcesFor, unique } from '../../kinds.ts';
import { namespaceRequirement, type PolicyDraft, withoutEmptyFields } from '../../native.ts';
import { REQUEST, requestString } from '../../request.ts';
import type { ResourceFilter, Settings } from '../settings.ts';

/** A filter for one resource. `resource` is `*` for all, and for a kind that is not known. */
interface Resolved extends ResourceFilter {
  readonly resource: string;
}

/**
 * Narrows a draft's `matchConstraints`, and adds conditions for the other filters and for excluded users. A draft for
 * nothing but skipped kinds keeps its rules, and gets a note.
 */
export function withExemptions(
  draft: PolicyDraft,
  { settings, definitions }: ImportInventory,
  note: NoteDifference,
): PolicyDraft {
  const constraints = objectAt(withoutEmptyFields(draft.spec), 'matchConstraints') ?? {};
  const given = objectsAt(constraints, 'resourceRules');

  // Whole namespaces.
  const skipped = unique(settings.filters.filter(isWholeNamespace).map(({ namespace }) => namespace));
  // An assumption does not open kube-system, unless the rule could break its workloads. postern's webhooks leave it out
  // anyway.
  const sparesSystem = settings.origin !== undefined || draft.mutations !== undefined || given.some(mayMatchWorkloads);
  const namespaces = skipped.filter((name) => sparesSystem || name !== 'kube-system');

  // Whole kinds, among the other filters that the policy's rules can match.
  const reached = settings.filters
    .filter(({ namespace }) => !skipped.includes(namespace))
    .flatMap((filter) => resolved(filter, definitions))
    .filter((filter) => given.some((rule) => reaches(rule, filter)));
  const kinds = reached.filter(isWholeKind);
  const remainingRules = given.flatMap((rule) => withoutSkipped(rule, kinds));
  const isIdle = remainingRules.length === 0 && given.length > 0;
  // Whoever wrote a rule for nothing but such kinds has most likely changed the defaults.
  const isKept = isIdle && settings.origin === undefined;
  const names = unique(kinds.map(({ kind }) => kind)).join(', ');
  if (isKept)
    note(`it applies to ${names}, which a default Kyverno skips: use --context to read your \`resourceFilters\``);
  else if (isIdle) note(`it has no effect, as in Kyverno, whose \`resourceFilters\` skip ${names}`);

  const rules = isIdle ? given : remainingRules;
  const excluded = isKept ? [] : kinds.filter((filter) => rules.some((rule) => reaches(rule, filter)));
  const selector = (name: string, ...more: readonly JsonObject[]): JsonObject | undefined =>
    narrowedSelector(objectAt(constraints, name), settings.webhook.at(name).object(), more);
  const matchConstraints = withoutEmptyFields({
    ...constraints,
    resourceRules: rules,
    excludeResourceRules: [...objectsAt(constraints, 'excludeResourceRules'), ...exclusions(excluded)],
    namespaceSelector: selector(
      'namespaceSelector',
      ...(namespaces.length > 0 ? [namespaceRequirement('NotIn', namespaces)] : []),
    ),
    objectSelector: selector('objectSelector'),
  });

  // All other filters, and the users.
  const conditions = [
    ...(draft.conditions ?? []),
    ...authoredList(settings.matchConditions),
    { name: 'not-filtered', expression: not(isFiltered(reached.filter((filter) => !isWholeKind(filter)))) },
    { name: 'user-not-excluded', expression: not(isExcludedUser(settings)) },
  ];
  return { ...draft, spec: { ...draft.spec, matchConstraints }, conditions };
}

function mayMatchWorkloads(rule: JsonObject): boolean {
  return stringsAt(rule, 'apiGroups').some((group) => ['*', '', 'apps', 'batch'].includes(group));
}

/** Whether a filter skips everything in one namespace, which it names exactly. */
function isWholeNamespace({ namespace, ...others }: ResourceFilter): boolean {
  return /^[a-z0-9-]+$/.test(namespace) && Object.values(others).every((part) => part === '*');
}

/** Whether a filter skips all objects of a known resource, so that a resource rule can say the same. */
function isWholeKind({ resource, version, namespace, name }: Resolved): boolean {
  return resource !== '*' && [version, namespace, name].every((part) => part === '*');
}

/** Returns the filter once for each resource of its kind. */
function resolved(filter: ResourceFilter, definitions: readonly JsonObject[]): readonly Resolved[] {
  return attempt(
    () => resourcesFor(filter, definitions).map(({ group, resource }) => ({ ...filter, group, resource })),
    () => [{ ...filter, resource: '*' }],
  );
}

/** Whether a rule can match a request of the filter. The resource of an unknown kind is guessed from its name. */
function reaches(rule: JsonObject, filter: Resolved): boolean {
  const fits = (glob: string, text: string): boolean => text === '*' || globMatches(glob, text);
  const isResource = (resource: string): boolean =>
    filter.resource === '*' && !hasWildcard(filter.kind)
      ? resource === '*' || resource.startsWith(filter.kind.toLowerCase().slice(0, -1))
      : fits(filter.resource, resource);
  return (
    stringsAt(rule, 'resources')
      .map(splitResource)
      .some((listed) => isResource(listed.resource) && fits(filter.subresource, listed.subresource)) &&
    stringsAt(rule, 'apiGroups').some((group) => fits(filter.group, group))
  );
}

/** Removes from a rule the resources that it names and the filters skip. Returns no rule if nothing is left. */
function withoutSkipped(rule: JsonObject, filters: readonly Resolved[]): readonly JsonObject[] {
  const resources = stringsAt(rule, 'resources').filter(
    (name) => name.includes('*') || !filters.some((filter) => reaches({ ...rule, resources: [name] }, filter)),
  );
  return resources.length > 0 ? [{ ...rule, resources }] : [];
}

/** Builds `excludeResourceRules` for the filters, one for each group. */
function exclusions(filters: readonly Resolved[]): readonly JsonObject[] {
  const nameOf = ({ resource, subresource }: Resolved): string =>
    subresource ? `${resource}/${subresource.replace('?*', '*')}` : resource;
  return unique(filters.map(({ group }) => group)).map((group) => ({
    apiGroups: [group],
    apiVersions: ['*'],
    operations: ['*'],
    resources: unique(filters.filter((filter) => filter.group === group).map(nameOf)),
  }));
}

/** Adds the requirements of the selector `by`, and `more`, to a label selector. */
function narrowedSelector(
  selector: JsonObject | undefined,
  by: JsonObject,
  more: readonly JsonObject[],
): JsonObject | undefined {
  const labels = Object.entries(objectAt(by, 'matchLabels') ?? {}).map(([key, value]) => ({
    key,
    operator: 'In',
    values: [value],
  }));
  const added = [...labels, ...objectsAt(by, 'matchExpressions'), ...more];
  return added.length > 0
    ? { ...selector, matchExpressions: [...objectsAt(selector, 'matchExpressions'), ...added] }
    : selector;
}

/**
 * Builds the condition that one of the filters matches the request. Those that differ only in their name give the same
 * test.
 */
function isFiltered(filters: readonly Resolved[]): IrExpr {
  const placeOf = (filter: Resolved): string => stringifyJson({ ...filter, name: '' });
  const tests = filters.map((filter) =>
    and(
      like(requestString('resource', 'group'), filter.group),
      like(requestString('resource', 'version'), filter.version),
      filter.resource === '*'
        ? like(requestString('kind', 'kind'), filter.kind)
        : like(requestString('resource', 'resource'), filter.resource),
      like(requestString('subResource'), filter.subresource),
      like(requestString('namespace'), filter.namespace),
      likeAny(
        requestString('name'),
        unique(filters.filter((other) => placeOf(other) === placeOf(filter)).map(({ name }) => name)),
      ),
    ),
  );
  return or(...tests);
}

/** Builds the condition that the user or one of its groups is excluded, and that no glob with `!` matches. */
function isExcludedUser({ usernames, groups }: Settings): IrExpr {
  const matches = (isNegated: boolean): IrExpr => {
    const globs = (all: readonly string[]): readonly string[] =>
      all.filter((glob) => glob.startsWith('!') === isNegated).map((glob) => glob.replace(/^!\s*/, ''));
    return or(
      likeAny(requestString('userInfo', 'username'), globs(usernames)),
      some(valueOrElse(optionalFieldOf(REQUEST, 'userInfo', 'groups'), EMPTY_LIST), (group) =>
        likeAny(group, globs(groups)),
      ),
    );
  };
  return and(matches(false), not(matches(true)));
}
