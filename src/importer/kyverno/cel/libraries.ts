/**
 * Rewrites the calls of Kyverno's own CEL libraries that have a native form, by their text. `resource.Get` of one
 * constant ConfigMap becomes `params`, and that of the request's Namespace becomes `namespaceObject`. Other calls stay:
 * they are look-ups, or do not compile (missing-features.ts).
 */

import { isList, isObject, type Json, type JsonObject } from '#engine/values';
import { type Rewrite, replaceInCode } from '../../authored.ts';
import type { FrontEnd } from '../../entry.ts';
import { Input } from '../../input.ts';
import { mapOf } from '../../ir/expr.ts';
import { printCel } from '../../ir/print.ts';
import { withExceptionLists } from '../exceptions/exceptions.ts';
import { configMapParams, paramsNote } from '../policy-metadata.ts';
import { withParsedConstants } from '../variables/parsed-constants.ts';
import { accountPart } from '../variables/scope.ts';
import { withDeclaredNames, withVariableNames } from './reserved-names.ts';

const CONFIG_MAP =
  /\bresource\.Get\(\s*["']v1["'],\s*["']configmaps["'],\s*["']([\w-]+)["'],\s*["']([\w.-]+)["']\s*\)/g;
const NAMESPACE =
  /\bresource\.Get\(\s*["']v1["'],\s*["']namespaces["'],\s*["']{2},\s*(?:request|object\.metadata)\.namespace\s*\)/g;
const ACCOUNT = /\bparseServiceAccount\(\s*request\.userInfo\.username\s*\)/g;

/** Rewrites `resource.get` and `resource.list`, which Kyverno takes too, with capitals. */
function withCapitals(cel: string): string {
  return replaceInCode(cel, /(?<![\w.])resource\s*\.\s*(get|list)(?=\s*\()/g, (_, name) =>
    name === 'get' ? 'resource.Get' : 'resource.List',
  );
}

/**
 * Matches `image(c.image).registry()`. The first alternatives skip strings and comments, and the argument can have one
 * level of parentheses.
 */
const REGISTRY =
  /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/.*|(?<![\w.])(?:image|parseImageReference)\(((?:[^()]|\([^()]*\))+)\)\s*\.registry\(\)/g;

/**
 * Replaces `image(…).registry()` with string operations. As go-containerregistry: the first part names a registry if it
 * has a dot or a port. Docker Hub is `index.docker.io`.
 */
function withRegistries(cel: string): string {
  return cel.replace(REGISTRY, (whole, argument?: string) => {
    if (argument === undefined) return whole;
    const image = /^[\w.]+$/.test(argument) ? argument : `(${argument})`;
    return `(${image}.matches('^[^/]*[.:][^/]*/') && !${image}.startsWith('docker.io/') ? ${image}.split('/')[0] : 'index.docker.io')`;
  });
}

/**
 * Extends a front end: it rewrites each expression of the policy first, and afterwards gives the drafts their params if
 * a ConfigMap has become those. A policy has one param, so any further ConfigMap stays a look-up.
 */
export function withLibraries(frontEnd: FrontEnd): FrontEnd {
  return (policy, inventory, note) => {
    const configMaps = new Map<string, JsonObject>();
    const asParams = (call: string, namespace: string, name: string): string => {
      if (configMaps.size > 0 && !configMaps.has(`${namespace}/${name}`)) return call;
      configMaps.set(`${namespace}/${name}`, { name, namespace });
      note(paramsNote(name));
      return 'params';
    };

    const account = (): string =>
      printCel(
        mapOf([
          ['Namespace', accountPart(2)],
          ['Name', accountPart(3)],
        ]),
      );

    const value = rewriteExpressions(withDeclaredNames(policy.value), (written) => {
      const cel = withVariableNames(
        withParsedConstants(withExceptionLists(withRegistries(withCapitals(written))), policy.value),
      );
      return replaceInCode(
        cel.replace(CONFIG_MAP, asParams).replace(NAMESPACE, 'dyn(namespaceObject)'),
        ACCOUNT,
        account,
      );
    });

    const drafts = frontEnd(new Input(policy.manifest, [], value), inventory, note);
    const [reference] = configMaps.values();
    if (!reference) return drafts;

    const { paramKind, paramRef } = configMapParams(reference);
    return drafts.map((draft) => ({
      ...draft,
      spec: { paramKind, ...draft.spec },
      bindings: draft.bindings.map((binding) => ({ ...binding, paramRef })),
    }));
  };
}

/** Rewrites each string in a document whose key ends in `expression`, such as `messageExpression`. */
function rewriteExpressions(json: Json, rewrite: Rewrite, key = ''): Json {
  if (isList(json)) return json.map((item) => rewriteExpressions(item, rewrite));
  if (isObject(json))
    return Object.fromEntries(
      Object.entries(json).map(([name, item]) => [name, rewriteExpressions(item, rewrite, name)]),
    );
  return typeof json === 'string' && /expression$/i.test(key) ? rewrite(json) : json;
}
