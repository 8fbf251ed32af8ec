/** The params of a binding. A policy is evaluated once for each (API server: plugin/policy/generic CollectParams). */
import {
  labelsOf,
  objectKindText,
  type ParamRef,
  parseSelector,
  type Selector,
  selectorMatches,
} from '#engine/kubernetes';
import { type JsonObject, order, sortedEntries, stringAt } from '#engine/values';
import type { CompiledParamKind } from '../compiled/format.ts';
import type { ParamNeed } from '../facts/facts.ts';
import type { ApiError, FactsReader } from '../facts/facts-reader.ts';
import type { Phase } from '../outcome.ts';
import type { Attributes } from './attributes.ts';

/** The value of `params`: `null` when the binding has no paramRef, `undefined` when the policy has no paramKind. */
export type Param = JsonObject | null | undefined;

/** The params, or a configuration error of the binding. */
export type Params =
  | { readonly params: readonly Param[]; readonly error?: undefined }
  | { readonly error: ApiError; readonly doubt?: string | undefined };

/** The configuration error of a policy whose paramKind the cluster does not serve. */
export function paramKindError(paramKind: CompiledParamKind | undefined): ApiError | undefined {
  if (!paramKind || paramKind.resource) return undefined;
  return { message: `failed to find resource referenced by paramKind: '${objectKindText(paramKind)}'` };
}

/** `bundled` are the param objects of this kind that were compiled along with the policies. */
export function collectParams(
  paramKind: CompiledParamKind | undefined,
  paramRef: ParamRef | undefined,
  attributes: Attributes,
  facts: FactsReader,
  bundled: readonly JsonObject[],
): Params {
  if (!paramKind) return { params: [undefined] };
  if (!paramRef) return { params: [null] };
  const { resource } = paramKind;
  if (!resource)
    return fail(`paramKind kind \`&ParamKind{APIVersion:${paramKind.apiVersion},Kind:${paramKind.kind},}\` not known`);
  const namespace = paramRef.namespace || attributes.namespace;
  if (resource.namespaced) {
    if (!namespace) {
      return fail('cannot use namespaced paramRef in policy binding that matches cluster-scoped resources');
    }
  } else if (paramRef.namespace) {
    return fail('paramRef.namespace must not be provided for a cluster-scoped `paramKind`');
  }
  const { name, selector } = paramRef;
  if (name && selector) return fail('paramRef.name and paramRef.selector are mutually exclusive');
  if (!name && !selector) return fail('one of name or selector must be provided');
  const parsed = selector && !name ? parseSelector(selector) : undefined;
  if (parsed && 'error' in parsed) return fail(parsed.error);

  const place = resource.namespaced ? namespace : undefined;
  const found = bundled.filter((param) => isReferenced(param, name, parsed, place));
  const read: ReturnType<FactsReader['params']> =
    found.length > 0 ? { value: found } : facts.params(paramNeed(paramKind, resource.name, place, paramRef));
  if (read.error) return read;
  if (read.value.length > 0) return { params: [...read.value].sort(byNamespaceAndName) };
  if (paramRef.parameterNotFoundAction === 'Deny') {
    const message = 'no params found for policy binding with `Deny` parameterNotFoundAction';
    return { error: { message }, doubt: read.doubt };
  }
  return { params: [] };
}

/** Whether a binding always finds its params in the bundle, so that no cluster is asked for them. */
export function isAlwaysBundled(kind: CompiledParamKind, ref: ParamRef, bundled: readonly JsonObject[]): boolean {
  return bundledParams(kind, ref, bundled).length > 0;
}

/** The params of the bundle that a binding has for every request. */
export function bundledParams(
  { resource }: CompiledParamKind,
  { name, selector, namespace }: ParamRef,
  bundled: readonly JsonObject[],
): readonly JsonObject[] {
  if (resource?.namespaced && !namespace) return [];
  const parsed = selector && !name ? parseSelector(selector) : undefined;
  if (parsed && 'error' in parsed) return [];
  return bundled.filter((param) => isReferenced(param, name, parsed, namespace));
}

function isReferenced(
  param: JsonObject,
  name: string | undefined,
  selector: Selector | undefined,
  namespace: string | undefined,
): boolean {
  if (namespace !== undefined && stringAt(param, 'metadata', 'namespace') !== namespace) return false;
  return selector ? selectorMatches(selector, labelsOf(param)) : stringAt(param, 'metadata', 'name') === name;
}

/**
 * A param in the form in which expressions see it. The API server holds params of built-in kinds as Go types without
 * apiVersion and kind; only validating policies get these back (API server: plugin/policy/validating wrappedParam).
 */
export function exposedParam(param: Param, paramKind: CompiledParamKind | undefined, phase: Phase): Param {
  if (!param || !paramKind) return param;
  const { apiVersion, kind } = paramKind;
  if (!paramKind.resource?.native) return { apiVersion, kind, ...param };
  if (phase === 'validate') return { ...param, apiVersion, kind };
  const { apiVersion: _apiVersion, kind: _kind, ...rest } = param;
  goKinds.set(rest, paramKind);
  return rest;
}

const goKinds = new WeakMap<object, CompiledParamKind>();

/** Returns the kind of a result of `exposedParam`, if expressions see that as a Go type. */
export function goKindOfParam(exposed: object): CompiledParamKind | undefined {
  return goKinds.get(exposed);
}

/** `namespace/name` of a param, or its name if it has no namespace. */
export function paramName(param: Param): string | undefined {
  if (!param) return undefined;
  const namespace = stringAt(param, 'metadata', 'namespace');
  const name = stringAt(param, 'metadata', 'name');
  return namespace === '' ? name : `${namespace}/${name}`;
}

function paramNeed(kind: CompiledParamKind, resource: string, namespace: string | undefined, ref: ParamRef): ParamNeed {
  const { apiVersion, kind: kindName } = kind;
  const what = ref.name ? { name: ref.name } : { selector: ref.selector ?? {} };
  return {
    key: paramKey(apiVersion, kindName, namespace, what),
    apiVersion,
    kind: kindName,
    resource,
    ...(namespace === undefined ? {} : { namespace }),
    ...what,
  };
}

/** The key of a param need in `Facts.params`. */
export function paramKey(
  apiVersion: string,
  kind: string,
  namespace: string | undefined,
  what: { readonly name?: string; readonly selector?: ParamRef['selector'] },
): string {
  return JSON.stringify([
    apiVersion,
    kind,
    namespace ?? null,
    what.name ?? null,
    what.selector ? selectorKey(what.selector) : null,
  ]);
}

function selectorKey(selector: NonNullable<ParamRef['selector']>): unknown {
  const expressions = (selector.matchExpressions ?? []).map(({ key, operator, values }) => [
    key,
    operator,
    values ?? [],
  ]);
  return [sortedEntries(selector.matchLabels ?? {}), expressions];
}

function byNamespaceAndName(a: JsonObject, b: JsonObject): number {
  return (
    order(stringAt(a, 'metadata', 'namespace'), stringAt(b, 'metadata', 'namespace')) ||
    order(stringAt(a, 'metadata', 'name'), stringAt(b, 'metadata', 'name'))
  );
}

function fail(message: string): Params {
  return { error: { message } };
}
