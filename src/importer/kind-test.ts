/** Whether a request is for one of some kinds, without testing what the resource rules of the policy ensure. */

import { FALSE, literal, same, TRUE } from './ir/expr.ts';
import { and, compare, or } from './ir/logic.ts';
import { like } from './ir/strings.ts';
import type { Expr } from './ir/types.ts';
import { type KindSelector, type Resource, unique } from './kinds.ts';
import { isOneOf, kindIsOneOf, type MatchedRequest, requestString } from './request.ts';

export function kindTest(selectors: readonly KindSelector[], subject: MatchedRequest): Expr {
  const { resources } = subject;
  const rows = resources.map((resource) => ({
    resource,
    test: or(...selectors.map((selector) => covers(selector, resource))),
  }));
  if (rows.every(({ test }) => same(test, rows[0]?.test ?? TRUE))) return rows[0]?.test ?? FALSE;
  const isByKind = rows.every(
    ({ resource, test }) =>
      resource.resource !== '*' &&
      resource.subresource === '' &&
      test.kind === 'literal' &&
      rows.every((other) => other.resource.kind !== resource.kind || same(other.test, test)),
  );
  if (isByKind)
    return kindIsOneOf(subject, unique(rows.filter(({ test }) => test.value).map(({ resource }) => resource.kind)));
  // Often only the rules of one group let too much through, and the others need not be named.
  const [group = '*', otherGroup] = unique(
    rows.filter(({ test }) => test.value !== true).map((row) => row.resource.group),
  );
  const isOneGroup = otherGroup === undefined && resources.every((one) => one.group !== '*');
  const ofGroup = resources.filter((one) => one.group === group);
  if (isOneGroup && ofGroup.length < resources.length)
    return or(
      compare(requestString('resource', 'group'), '!=', group),
      kindTest(selectors, { ...subject, resources: ofGroup }),
    );
  return or(...rows.map(({ resource, test }) => and(isRequestFor(resource, resources), test)));
}

/** For a request that the rule of the resource let through. */
function covers(selector: KindSelector, resource: Resource): Expr {
  const part = (name: 'group' | 'version' | 'kind', isOpen = resource[name] === '*'): Expr =>
    like(isOpen ? requestString(name === 'kind' ? 'kind' : 'resource', name) : literal(resource[name]), selector[name]);
  const subresource =
    selector.subresource === 'ephemeralcontainers' && resource.subresource === ''
      ? compare(requestString('subResource'), '==', selector.subresource)
      : literal(
          selector.subresource === resource.subresource ||
            (selector.subresource === '' && resource.subresource === 'ephemeralcontainers'),
        );
  return and(part('group'), part('version'), part('kind', resource.resource === '*'), subresource);
}

function isRequestFor({ group, version, resource, subresource }: Resource, all: readonly Resource[]): Expr {
  const part = (name: 'group' | 'version' | 'resource', wanted: string): Expr =>
    all.every((one) => one[name] === wanted) ? TRUE : like(requestString('resource', name), wanted);
  const subresources = subresource === '' ? ['', 'ephemeralcontainers'] : [subresource];
  return and(
    part('group', group),
    part('version', version),
    part('resource', resource),
    all.every((one) => one.subresource === subresource) ? TRUE : isOneOf(requestString('subResource'), subresources),
  );
}
