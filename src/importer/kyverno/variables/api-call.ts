/**
 * Translates an `apiCall` that reads objects of the cluster to a look-up (Kyverno pkg/engine/apicall). The path
 * `/api/v1/namespaces/a/pods` becomes `resource.List("v1", "pods", "a")`, and one with a name becomes `resource.Find`.
 */

import { parseApiVersion } from '#engine/kubernetes';
import { type Input, refuse } from '../../input.ts';
import { call, literal, mapOf, named, TRUE, typed } from '../../ir/expr.ts';
import { and, choose, implies } from '../../ir/logic.ts';
import { DYN, type IrExpr, listType, type OptionalValue, requiredType, structType, type Type } from '../../ir/types.ts';
import { alwaysPresent } from '../../ir/value.ts';
import { resourcesFor } from '../../kinds.ts';
import { NAMESPACE_OBJECT } from '../../request.ts';
import { builtinType, objectType, typeWithMetadata } from '../../schemas.ts';
import { type QueryResult, resultOf } from '../jmespath/result.ts';
import type { VariableScope } from './scope.ts';
import { expressionIn, translateTemplate, type VariableTemplate } from './variables.ts';

/**
 * Matches a path of the API. Its groups are `v1` or else the group and version, then the namespace, the resource, the
 * name and the query.
 */
const PATH =
  /^\/(?:api\/(v1)|apis\/([a-z0-9.-]+\/v[a-z0-9]+))(?:\/namespaces\/([^/?]+))?\/([A-Za-z0-9-]+)(?:\/([^/?]+))?\/?(?:\?(.*))?$/;
const OWN_NAMESPACE = /^\/api\/v1\/namespaces\/\{\{\s*request\.(?:object\.metadata\.)?namespace\s*\}\}\/?$/;

/**
 * Translates an `apiCall` with its `jmesPath`. The request's own Namespace needs no look-up. An object that is absent
 * makes the variable fail, unless it has a `default`. Throws `Unsupported`.
 */
export function apiCall(input: Input, scope: VariableScope): QueryResult {
  const {
    urlPath,
    jmesPath,
    method,
    default: fallback,
    data,
    service,
  } = input.fields(['urlPath', 'jmesPath', 'method', 'default', 'data', 'service']);
  if (service.isGiven) service.refuse('look-up: a policy cannot call a service');
  if (method.choice(['GET', 'POST'], 'GET') === 'POST' || !data.isEmpty)
    input.refuse('look-up: only reads are translated; for a SubjectAccessReview, write CEL with `authorizer`');

  const template = urlPath.within(() => translateTemplate(urlPath.string().trim(), scope));
  const response =
    OWN_NAMESPACE.test(urlPath.string().trim()) && scope.resources.every(({ namespaced }) => namespaced)
      ? alwaysPresent(typed(call('dyn', DYN, NAMESPACE_OBJECT), builtinType('v1', 'Namespace')))
      : urlPath.within(() => responseTo(template, scope));

  const whole = resultOf({ expr: response.expr, present: TRUE });
  const { expr, present, valid, found } = jmesPath.isEmpty ? whole : expressionIn(jmesPath, scope, whole);
  if (!fallback.isGiven)
    return { expr, present, found: TRUE, valid: and(template.valid, response.present, valid, found) };

  return {
    expr: choose(response.present, expr, literal(fallback.value)),
    present: implies(response.present, present),
    found: TRUE,
    valid: and(template.valid, implies(response.present, and(valid, found))),
  };
}

/** Builds the look-up for a path, whose namespace, name and labels may have variables. */
function responseTo({ text, string }: VariableTemplate, scope: VariableScope): OptionalValue {
  const [, core, grouped = '', namespace = '', resource = '', name, query] =
    PATH.exec(text) ?? refuse('look-up: the path must name objects of one resource, which is no variable');
  const apiVersion = core ?? grouped;
  const type = typeOf(apiVersion, resource, scope);
  if (name !== undefined) return foundObject(apiVersion, resource, string(namespace), string(name), type);

  const labels = query === undefined ? [] : [labelsIn(query, string)];
  const list = call(
    'resource.List',
    structType({ items: requiredType(listType(type)) }),
    apiVersion,
    resource,
    string(namespace),
    ...labels,
  );

  return alwaysPresent(named(`${resource.replaceAll('-', '_')}List`, list));
}

/** Builds the look-up of one object, which is present if the cluster has it. */
export function foundObject(
  apiVersion: string,
  resource: string,
  namespace: IrExpr,
  name: IrExpr,
  type: Type,
): OptionalValue {
  const { expr, present } = alwaysPresent(
    named('stored', call('resource.Find', { ...type, isNullable: true }, apiVersion, resource, namespace, name)),
  );
  return { expr: typed(expr, type), present };
}

/**
 * Returns the static type of a resource's objects. For one that is not known it has only the common fields, and
 * compiling the result refuses that.
 */
function typeOf(apiVersion: string, resource: string, { definitions }: VariableScope): Type {
  const selector = { group: '', version: '*', ...parseApiVersion(apiVersion), kind: '?*', subresource: '' };
  const found = resourcesFor(selector, definitions).find((candidate) => candidate.resource === resource);
  return found ? typeWithMetadata(found.type, found.namespaced ? ['name', 'namespace'] : ['name']) : objectType(DYN);
}

/** Converts the query `labelSelector=a=b,c=d` to a map of labels. Refuses any other query. */
function labelsIn(query: string, string: VariableTemplate['string']): IrExpr {
  const [[parameter, selector] = ['', ''], other] = new URLSearchParams(query);
  const pairs = selector.split(',').map((term) => /^([\w./-]+)==?([\w.-]*)$/.exec(term));
  if (parameter !== 'labelSelector' || other || pairs.includes(null))
    refuse('look-up: only a query like `labelSelector=a=b,c=d` is translated: filter in `jmesPath` instead');
  return mapOf(pairs.map((pair) => [string(pair?.[1] ?? ''), string(pair?.[2] ?? '')]));
}
