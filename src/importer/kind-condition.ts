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

/** A resource that the policy's rules match, with the condition under which the selectors match its requests. */
interface ResourceCase {
  readonly resource: MatchedRequest['resources'][number];
  readonly condition: IrExpr;
}

/**
 * Builds the condition that one of the selectors matches the request. It makes a condition for each matched resource,
 * and then takes the first of these forms that can choose among them, because that is the shortest:
 *
 * 1. `<condition>`, if all resources have the same.
 * 2. `request.kind.kind in ["Pod", "Service"]`
 * 3. `request.resource.group != "apps" || <the condition for the resources of that group>`
 * 4. `<is the first resource> && <its condition> || <is the second resource> && <its condition> || …`
 */
export function kindCondition(
  selectors: readonly KindSelector[],
  subject: MatchedRequest,
  covers: Coverage = coversRequest,
): IrExpr {
  const cases = subject.resources.map((resource) => ({
    resource,
    condition: or(...selectors.map((selector) => covers(selector, resource))),
  }));
  return chooseAmong(cases, subject);
}

function chooseAmong(cases: readonly ResourceCase[], subject: MatchedRequest): IrExpr {
  return (
    commonCondition(cases) ?? chooseByKind(cases, subject) ?? chooseByGroup(cases, subject) ?? chooseByResource(cases)
  );
}

function commonCondition([first, ...others]: readonly ResourceCase[]): IrExpr | undefined {
  if (!first) return FALSE;
  return others.every(({ condition }) => same(condition, first.condition)) ? first.condition : undefined;
}

/** The kind alone is enough if each condition is a constant, and resources of one kind agree. */
function chooseByKind(cases: readonly ResourceCase[], subject: MatchedRequest): IrExpr | undefined {
  const isDecidedByKind = ({ resource, condition }: ResourceCase): boolean =>
    resource.resource !== '*' &&
    resource.subresource === '' &&
    condition.kind === 'literal' &&
    cases.every((other) => other.resource.kind !== resource.kind || same(other.condition, condition));
  if (!cases.every(isDecidedByKind)) return undefined;

  const matchedKinds = cases.filter(alwaysMatches).map(({ resource }) => resource.kind);
  return kindIsOneOf(subject, unique(matchedKinds));
}

/** Often only the rules of one group let too much through, and the others need not be named. */
function chooseByGroup(cases: readonly ResourceCase[], subject: MatchedRequest): IrExpr | undefined {
  const groupOf = ({ resource }: ResourceCase): string => resource.group;
  const [group, ...otherGroups] = unique(cases.filter((one) => !alwaysMatches(one)).map(groupOf));
  const hasWildcardGroup = cases.map(groupOf).includes('*');
  if (group === undefined || otherGroups.length > 0 || hasWildcardGroup) return undefined;

  const ofGroup = cases.filter((one) => groupOf(one) === group);
  if (ofGroup.length === cases.length) return undefined;

  const isOtherGroup = buildComparison(requestString('resource', 'group'), '!=', group);
  const resources = ofGroup.map(({ resource }) => resource);
  return or(isOtherGroup, chooseAmong(ofGroup, { ...subject, resources }));
}

function chooseByResource(cases: readonly ResourceCase[]): IrExpr {
  const all = cases.map(({ resource }) => resource);
  return or(...cases.map(({ resource, condition }) => and(isRequestFor(resource, all), condition)));
}

function alwaysMatches({ condition }: ResourceCase): boolean {
  return condition.value === true;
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
