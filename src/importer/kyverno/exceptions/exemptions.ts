/** Takes the requests that Kyverno's settings skip out of a policy (Kyverno pkg/webhooks/handlers/filter.go). */

import { splitResource } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringifyJson, stringsAt } from '#engine/values';
import { authoredList } from '../../authored.ts';
import type { Inventory } from '../../entry.ts';
import { attempt, type Note } from '../../input.ts';
import { EMPTY } from '../../ir/expr.ts';
import { and, not, or } from '../../ir/logic.ts';
import { some } from '../../ir/loops.ts';
import { globMatches, hasWildcard, like, likeAny } from '../../ir/strings.ts';
import type { Expr } from '../../ir/types.ts';
import { fieldOf, orElse } from '../../ir/value.ts';
import { resourcesFor, unique } from '../../kinds.ts';
import { compact, type Draft, namespaceRequirement } from '../../native.ts';
import { REQUEST, requestString } from '../../request.ts';
import type { ResourceFilter, Settings } from '../settings.ts';

/** A filter for one resource. `resource` is `*` for all, and for a kind that is not known. */
interface Resolved extends ResourceFilter {
  readonly resource: string;
}

export function withExemptions(draft: Draft, { settings, definitions }: Inventory, note: Note): Draft {
  const constraints = objectAt(compact(draft.spec), 'matchConstraints') ?? {};
  const given = objectsAt(constraints, 'resourceRules');
  const skipped = unique(settings.filters.filter(isWholeNamespace).map(({ namespace }) => namespace));
  // An assumption does not open kube-system, unless the rule could break its workloads. postern's webhooks leave it out anyway.
  const sparesSystem = settings.origin !== undefined || draft.mutations !== undefined || given.some(mayMatchWorkloads);
  const namespaces = skipped.filter((name) => sparesSystem || name !== 'kube-system');
  const reached = settings.filters
    .filter(({ namespace }) => !skipped.includes(namespace))
    .flatMap((filter) => resolved(filter, definitions))
    .filter((filter) => given.some((rule) => reaches(rule, filter)));
  const kinds = reached.filter(isWholeKind);
  const left = given.flatMap((rule) => without(rule, kinds));
  const isIdle = left.length === 0 && given.length > 0;
  // Who wrote a rule for nothing but such kinds has most likely changed the defaults.
  const isKept = isIdle && settings.origin === undefined;
  const names = unique(kinds.map(({ kind }) => kind)).join(', ');
  if (isKept)
    note(`it applies to ${names}, which a default Kyverno skips: use --context to read your \`resourceFilters\``);
  else if (isIdle) note(`it has no effect, as in Kyverno, whose \`resourceFilters\` skip ${names}`);
  const rules = isIdle ? given : left;
  const excluded = isKept ? [] : kinds.filter((filter) => rules.some((rule) => reaches(rule, filter)));
  const selector = (name: string, ...more: readonly JsonObject[]): JsonObject | undefined =>
    narrowed(objectAt(constraints, name), settings.webhook.at(name).object(), more);
  const matchConstraints = compact({
    ...constraints,
    resourceRules: rules,
    excludeResourceRules: [...objectsAt(constraints, 'excludeResourceRules'), ...exclusions(excluded)],
    namespaceSelector: selector(
      'namespaceSelector',
      ...(namespaces.length > 0 ? [namespaceRequirement('NotIn', namespaces)] : []),
    ),
    objectSelector: selector('objectSelector'),
  });
  const conditions = [
    ...(draft.conditions ?? []),
    ...authoredList(settings.matchConditions),
    { name: 'not-filtered', expression: not(isFiltered(reached.filter((one) => !isWholeKind(one)))) },
    { name: 'user-not-excluded', expression: not(isExcludedUser(settings)) },
  ];
  return { ...draft, spec: { ...draft.spec, matchConstraints }, conditions };
}

function mayMatchWorkloads(rule: JsonObject): boolean {
  return stringsAt(rule, 'apiGroups').some((group) => ['*', '', 'apps', 'batch'].includes(group));
}

function isWholeNamespace({ namespace, ...others }: ResourceFilter): boolean {
  return /^[a-z0-9-]+$/.test(namespace) && Object.values(others).every((part) => part === '*');
}

/** Whether a resource rule can say the same. */
function isWholeKind({ resource, version, namespace, name }: Resolved): boolean {
  return resource !== '*' && [version, namespace, name].every((part) => part === '*');
}

function resolved(filter: ResourceFilter, definitions: readonly JsonObject[]): readonly Resolved[] {
  return attempt(
    () => resourcesFor(filter, definitions).map(({ group, resource }) => ({ ...filter, group, resource })),
    () => [{ ...filter, resource: '*' }],
  );
}

/** Whether a rule can match a request of the filter. */
function reaches(rule: JsonObject, filter: Resolved): boolean {
  const fits = (glob: string, text: string): boolean => text === '*' || globMatches(glob, text);
  const isResource = (resource: string): boolean =>
    filter.resource === '*' && !hasWildcard(filter.kind)
      ? resource === '*' || resource.startsWith(filter.kind.toLowerCase().slice(0, -1))
      : fits(filter.resource, resource);
  return (
    stringsAt(rule, 'resources')
      .map(splitResource)
      .some((one) => isResource(one.resource) && fits(filter.subresource, one.subresource)) &&
    stringsAt(rule, 'apiGroups').some((group) => fits(filter.group, group))
  );
}

/** The rule without the resources that it names and the filters skip; none if nothing is left. */
function without(rule: JsonObject, filters: readonly Resolved[]): readonly JsonObject[] {
  const resources = stringsAt(rule, 'resources').filter(
    (name) => name.includes('*') || !filters.some((filter) => reaches({ ...rule, resources: [name] }, filter)),
  );
  return resources.length > 0 ? [{ ...rule, resources }] : [];
}

function exclusions(filters: readonly Resolved[]): readonly JsonObject[] {
  const nameOf = ({ resource, subresource }: Resolved): string =>
    subresource ? `${resource}/${subresource.replace('?*', '*')}` : resource;
  return unique(filters.map(({ group }) => group)).map((group) => ({
    apiGroups: [group],
    apiVersions: ['*'],
    operations: ['*'],
    resources: unique(filters.filter((one) => one.group === group).map(nameOf)),
  }));
}

function narrowed(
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

function isFiltered(filters: readonly Resolved[]): Expr {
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
        unique(filters.filter((one) => placeOf(one) === placeOf(filter)).map(({ name }) => name)),
      ),
    ),
  );
  return or(...tests);
}

function isExcludedUser({ usernames, groups }: Settings): Expr {
  const matches = (isNegated: boolean): Expr => {
    const globs = (all: readonly string[]): readonly string[] =>
      all.filter((one) => one.startsWith('!') === isNegated).map((one) => one.replace(/^!\s*/, ''));
    return or(
      likeAny(requestString('userInfo', 'username'), globs(usernames)),
      some(orElse(fieldOf(REQUEST, 'userInfo', 'groups'), EMPTY), (group) => likeAny(group, globs(groups))),
    );
  };
  return and(matches(false), not(matches(true)));
}
