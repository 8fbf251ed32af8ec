/**
 * Builds the condition that a request is for one of some kinds, without testing what the resource rules of the policy
 * ensure. If they match only Pods, the test for `Pod` is `true`. If they match Services too, it is
 * `request.kind.kind == "Pod"`.
 */

import { FALSE, literal, same, TRUE } from './ir/expr.ts';
import { and, buildComparison, or } from './ir/logic.ts';
import { like, likeAny } from './ir/strings.ts';
import type { IrExpr } from './ir/types.ts';
import { type KindSelector, type Resource, unique } from './kinds.ts';
import { isOneOf, kindIsOneOf, type MatchedRequest, requestString } from './request.ts';

/** Builds the condition that a selector matches a request which the rule for this resource has let through. */
type Coverage = (selector: KindSelector, resource: Resource) => IrExpr;

/**
 * Builds the condition that one of the selectors matches the request. It makes a test for each matched resource, and
 * then looks for the shortest way to choose among them.
 */
export function kindTest(
  selectors: readonly KindSelector[],
  subject: MatchedRequest,
  covers: Coverage = coversRequest,
): IrExpr {
  const { resources } = subject;
  const rows = resources.map((resource) => ({
    resource,
    test: or(...selectors.map((selector) => covers(selector, resource))),
  }));
  if (rows.every(({ test }) => same(test, rows[0]?.test ?? TRUE))) return rows[0]?.test ?? FALSE;

  // The kind alone is enough if each test is a constant, and resources of one kind agree.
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
  const isOneGroup = otherGroup === undefined && resources.every((matched) => matched.group !== '*');
  const ofGroup = resources.filter((matched) => matched.group === group);
  if (isOneGroup && ofGroup.length < resources.length)
    return or(
      buildComparison(requestString('resource', 'group'), '!=', group),
      kindTest(selectors, { ...subject, resources: ofGroup }, covers),
    );

  return or(...rows.map(({ resource, test }) => and(isRequestFor(resource, resources), test)));
}

/**
 * The default `Coverage`. A selector without a subresource also covers `ephemeralcontainers`, and the rule for `pods`
 * can let that through too (`resourceRules` in kinds.ts).
 */
function coversRequest(selector: KindSelector, resource: Resource): IrExpr {
  const subresource =
    selector.subresource === 'ephemeralcontainers' && resource.subresource === ''
      ? buildComparison(requestString('subResource'), '==', selector.subresource)
      : literal(
          selector.subresource === resource.subresource ||
            (selector.subresource === '' && resource.subresource === 'ephemeralcontainers'),
        );
  return and(coversKind(selector, resource), subresource);
}

/**
 * Matches the object of an update by its own kind, as if the request had no subresource. So `Pod` covers the object of
 * `pods/status`, and `Pod/status` covers none. `Deployment` does not cover that of `deployments/scale`, which is a
 * Scale.
 */
export function coversObject(selector: KindSelector, resource: Resource): IrExpr {
  if (selector.subresource !== '') return FALSE;
  return coversKind(selector, resource.subresource === 'scale' ? { ...resource, ...SCALE } : resource);
}

const SCALE = { group: 'autoscaling', version: 'v1', kind: 'Scale', resource: 'scale', subresource: '' };

/** Matches group, version and kind. Each is decided now if the resource has it, and otherwise read from the request. */
function coversKind(selector: KindSelector, resource: Resource): IrExpr {
  const part = (name: 'group' | 'version'): IrExpr =>
    like(resource[name] === '*' ? requestString('resource', name) : literal(resource[name]), selector[name]);
  return and(part('group'), part('version'), hasKind(selector.kind, resource));
}

function hasKind(kind: string, resource: Resource): IrExpr {
  if (resource.resource !== '*') return like(literal(resource.kind), kind);
  if (resource.subresource !== 'scale' || kind === '*') return like(requestString('kind', 'kind'), kind);

  // The kind of this request is Scale. Without a definition, only the name of the resource tells what is scaled.
  const singular = kind.toLowerCase();
  const plurals = [singular, `${singular}s`, `${singular}es`, singular.replace(/y$/, 'ies')];
  return likeAny(requestString('resource', 'resource'), unique(plurals));
}

/**
 * Builds the condition that the request is for this resource among `all`. It tests only the parts in which those
 * differ.
 */
function isRequestFor({ group, version, resource, subresource }: Resource, all: readonly Resource[]): IrExpr {
  const part = (name: 'group' | 'version' | 'resource', wanted: string): IrExpr =>
    all.every((other) => other[name] === wanted) ? TRUE : like(requestString('resource', name), wanted);
  const subresources = subresource === '' ? ['', 'ephemeralcontainers'] : [subresource];
  return and(
    part('group', group),
    part('version', version),
    part('resource', resource),
    all.every((other) => other.subresource === subresource)
      ? TRUE
      : isOneOf(requestString('subResource'), subresources),
  );
}
