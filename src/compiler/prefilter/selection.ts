/**
 * Lists the cases that a binding matches. For each, it says which requests the binding selects, and for which of them a
 * webhook's condition may see another API version than the policy does.
 *
 * A *case* is one operation on one resource (cases.ts). binding-filter.ts starts from this list, and adds the policy's
 * own conditions to each item.
 */

import { wholeLanguage } from '#compiler/compile/versions/language-features.ts';
import { memo } from '#engine/values';
import type { Rule } from '#engine/webhook';
import { type Case, casesOf } from './cases.ts';
import { simplify } from './passes/simplify.ts';
import type { BindingSubject, RequestSelector } from './subject.ts';
import { and, not, or } from './tree/logic.ts';
import { arg, call, constant, has, ident, mapArgs, type Node, NULL, select, TRUE } from './tree/node.ts';
import { readTree } from './tree/read.ts';
import { convertsAlike } from './versions.ts';

/** One case of one selector of a binding. A case occurs several times if several selectors match it. */
export interface CaseSelection {
  readonly of: Case;
  /** The binding matches the request. Its cost is the same for objects of any size. */
  readonly isSelected: Node;
  /**
   * The object is in another API version than the policy gets, or than the shapes describe. Such a request is sent
   * without a look at the object. Where that can really happen, `versionObstacle` keeps the binding from being
   * filtered. Elsewhere this only guards against a future version.
   */
  readonly isForeign: Node;
}

const request = (...fields: string[]): Node => select(ident('request'), ...fields);
/** Builds `value == 'a' || value == 'b'`, or `true` if `*` is among the names. */
const isOneOf = (value: Node, names: readonly string[]): Node =>
  names.includes('*') ? TRUE : or(...names.map((name) => call('_==_', value, constant(name))));
/** The condition that the API server has not converted the object. */
const UNCONVERTED = call('_==_', request('kind'), request('requestKind'));

/** Lists the cases of each of a binding's selectors, without those in which the selector can never hold. */
export function selectedCases(subject: BindingSubject): readonly CaseSelection[] {
  return subject.selectors
    .flatMap((selector) => casesOf(selector.rule).map((of) => selectCase(subject, selector, of)))
    .filter(({ isSelected }) => isSelected.value !== false);
}

function selectCase(subject: BindingSubject, selector: RequestSelector, of: Case): CaseSelection {
  const { rule, condition, ruleCondition = 'true' } = selector;
  const isSelected = and(selectorTree(condition, of), selectorTree(ruleCondition, of));
  // No known cluster serves this resource. If one does, nothing is known of its objects, so all of them are sent.
  if (of.isUnserved) return { of, isSelected: TRUE, isForeign: TRUE };
  // A case without a schema has shapes that fit any version, so only the version that the policy gets matters.
  if (of.version === undefined) return { of, isSelected, isForeign: not(isAsMatched(subject, rule)) };

  const hasKnownVersion = isOneOf(request('kind', 'version'), [of.version]);
  // A rule for a version that is no longer served matches no object of the known one.
  if (!rule.apiVersions.includes('*') && !rule.apiVersions.includes(of.version))
    return { of, isSelected: not(hasKnownVersion), isForeign: TRUE };
  return { of, isSelected, isForeign: not(hasKnownVersion) };
}

/**
 * Builds the condition that the object is in a version of the rule: either the client sent it so, or the API server has
 * converted it as it would for the policy.
 */
function isAsMatched(subject: BindingSubject, rule: Rule): Node {
  const isAsSent = and(isOneOf(request('resource', 'version'), rule.apiVersions), UNCONVERTED);
  if (!convertsAlike(subject.policy, rule)) return isAsSent;
  // A Scale has its own version, whatever that of its resource is.
  return or(isOneOf(request('kind', 'version'), rule.apiVersions), isOneOf(request('kind', 'kind'), ['Scale']));
}

/** Caches the parsed conditions. Most bindings have one of a few. */
const selectors = memo<Node>(1_000);

/**
 * Parses a selector's condition, and removes the tests that the case decides. For a case that the binding excludes, the
 * result is `false`, and the case gets no filter.
 */
function selectorTree(condition: string, of: Case): Node {
  const tree = selectors(condition, () => withNullLabels(readTree(condition, wholeLanguage(), [])?.tree ?? TRUE));
  return tree.kind === 'const' ? tree : simplify(tree, caseCondition(of));
}

/** Builds the condition that holds for every request of a case: its operation, group, resource and subresource. */
function caseCondition({ operation, group = '*', resource, subresource }: Case): Node {
  const hasOperation = isOneOf(request('operation'), [operation]);
  if (resource === undefined) return hasOperation;

  const hasSubresource = has(request(), 'subResource');
  return and(
    hasOperation,
    isOneOf(request('resource', 'group'), [group]),
    isOneOf(request('resource', 'resource'), [resource]),
    subresource ? and(hasSubresource, isOneOf(request('subResource'), [subresource])) : not(hasSubresource),
  );
}

/**
 * Rewrites `has(x.labels)` as `has(x.labels) && x.labels != null`. A server-side apply of a custom resource can leave
 * `labels: null`. For a selector, that is an object without labels.
 */
function withNullLabels(tree: Node): Node {
  if (tree.kind !== 'has' || tree.name !== 'labels') return mapArgs(tree, withNullLabels);
  return and(tree, call('_!=_', select(arg(tree), tree.name), NULL));
}
