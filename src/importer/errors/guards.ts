/**
 * Guards an author's CEL against what is missing. CEL cannot catch an error, so where the old engine takes one as
 * `false`, the expression gets the tests of presence.ts: `c.securityContext.runAsNonRoot` becomes
 * `has(c.securityContext) && has(c.securityContext.runAsNonRoot) && c.securityContext.runAsNonRoot`.
 */

import { children, type Expr, unparse } from '#engine/cel';
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, objectsAt, once, stringsAt } from '#engine/values';
import { attempt, refuse } from '../input.ts';
import { printCel } from '../ir/print.ts';
import { commonType, DYN, type IrExpr, type Type } from '../ir/types.ts';
import { isAuthored, type PolicyDraft, withoutEmptyFields } from '../native.ts';
import { parsedCel } from '../patches/operations.ts';
import { REQUEST } from '../request.ts';
import { builtinType, objectType, typeWithMetadata } from '../schemas.ts';
import { assume, isJunction, loopOf, type Names, operandText, type ReadingScope, readPresence } from './presence.ts';

/** Returns the tests under which an expression cannot fail, or `undefined` if there are no such tests. */
export function presenceTests(cel: string, names: Names): readonly string[] | undefined {
  return attempt<readonly string[] | undefined>(
    () => {
      const scope = scopeFor(cel, names);
      return readPresence(scope.parsed.expr, scope).tests;
    },
    () => undefined,
  );
}

/** Whether an expression may fail for something that is missing. In doubt it says yes. */
export function canFail(cel: string, names: Names): boolean {
  return presenceTests(cel, names)?.length !== 0;
}

/**
 * Rewrites a condition so that it is false where it would fail. One that cannot fail keeps its text. Returns
 * `undefined` if there is no such form.
 */
export function failingAsFalse(cel: string, names: Names): string | undefined {
  if (!canFail(cel, names)) return cel;
  return attempt<string | undefined>(
    () => {
      const scope = scopeFor(cel, names);
      // Parsing it again drops the needless parentheses.
      return unparse(scopeFor(guard(scope.parsed.expr, false, scope), names).parsed);
    },
    () => undefined,
  );
}

function scopeFor(cel: string, names: Names): ReadingScope {
  return { parsed: parsedCel(cel) ?? refuse('it is not CEL'), names, tested: [] };
}

/**
 * Writes a condition that has the value `fallback` in place of an error. It guards each operand of `&&`, `||`, `all`
 * and `exists` by itself, because one that decides hides the errors of the others.
 */
function guard(expr: Expr, fallback: boolean, scope: ReadingScope): string {
  const [left, right] = children(expr);
  const name = expr.kind === 'call' ? expr.name : '';
  if (left && name === '!_') return `!(${guard(left, !fallback, scope)})`;
  if (left && right && isJunction(expr)) {
    const isAnd = name === '_&&_';
    const operands = [guard(left, fallback, scope), guard(right, fallback, assume(left, isAnd, scope))];
    return isAnd ? operands.join(' && ') : `(${operands.join(' || ')})`;
  }

  const loop = expr.kind === 'comprehension' ? loopOf(expr, scope) : undefined;
  if (loop?.macro !== 'all' && loop?.macro !== 'exists')
    return afterTests(readPresence(expr, scope).tests, operandText(expr, scope), fallback);

  const body = loop.bodies.map((part) => guard(part, fallback, loop.inside)).join();
  const text = `${operandText(loop.range, scope)}.${loop.macro}(${loop.variable}, ${body})`;
  return afterTests(readPresence(loop.range, scope).tests, text, fallback);
}

function afterTests(tests: readonly string[], text: string, fallback: boolean): string {
  return fallback ? `(${[...tests.map((test) => `!(${test})`), text].join(' || ')})` : [...tests, text].join(' && ');
}

/** Returns what the expressions of a draft can rely on: the types of the request and its objects, and its variables. */
export function knownNamesOf({
  spec,
  variables = [],
  mutations,
}: Pick<PolicyDraft, 'spec' | 'variables' | 'mutations'>): Names {
  const roots = rootTypes(
    objectsAt(withoutEmptyFields(spec), 'matchConstraints', 'resourceRules'),
    mutations !== undefined,
  );
  const known = new Map<string, () => ReturnType<Names>>();
  for (const { name, expression } of variables) {
    // A variable sees only those before it. It is read when something first asks for it.
    const earlier = namesAmong(new Map(known), roots);
    known.set(
      `variables.${name}`,
      once(() => readVariable(expression, earlier, roots)),
    );
  }
  return namesAmong(known, roots);
}

function namesAmong(variables: ReadonlyMap<string, () => ReturnType<Names>>, roots: ReadonlyMap<string, Type>): Names {
  return (name) => variables.get(name)?.() ?? { tests: [], type: roots.get(name) ?? DYN };
}

function readVariable(expression: IrExpr, earlier: Names, roots: ReadonlyMap<string, Type>): ReturnType<Names> {
  const scope = scopeFor(printCel(expression), earlier);
  if (isAuthored(expression)) return readPresence(scope.parsed.expr, scope);

  // Autogen's variables for the Pod fail only if their object is null.
  const nullable = identifiersIn(scope.parsed.expr).filter((name) => roots.get(name)?.isNullable);
  return { tests: nullable.map((name) => `${name} != null`), type: expression.type };
}

function identifiersIn(expr: Expr): readonly string[] {
  return expr.kind === 'ident' ? [expr.name] : children(expr).flatMap(identifiersIn);
}

function rootTypes(rules: readonly JsonObject[], isMutating: boolean): ReadonlyMap<string, Type> {
  // A wildcard, a custom resource and most subresources are `undefined` here.
  const resources = rules.flatMap((rule) => {
    const [onlyGroup = '', ...otherGroups] = stringsAt(rule, 'apiGroups');
    return stringsAt(rule, 'resources').map((name) =>
      BUILTIN_RESOURCES.find(
        ({ group, resource }) =>
          resource === name.replace('/ephemeralcontainers', '') && group === onlyGroup && otherGroups.length === 0,
      ),
    );
  });
  const isNamespaced = resources.every((resource) => resource?.namespaced);
  // The API server generates names between mutation and validation.
  const certain = [...(isMutating ? [] : ['name']), ...(isNamespaced ? ['namespace'] : [])];
  const types = resources.map((found) => (found ? builtinType(apiVersionOf(found), found.kind) : objectType(DYN)));
  const object = typeWithMetadata(commonType(types) ?? DYN, certain);

  const operations = rules.flatMap((rule) => stringsAt(rule, 'operations'));
  const nullExceptIn = (...present: readonly string[]): Type => ({
    ...object,
    isNullable: !operations.every((operation) => present.includes(operation)),
  });
  const ofRequest = (name: string): Type | undefined =>
    (certain.includes(name) ? object.field?.('metadata') : REQUEST.expr.type)?.field?.(name);

  return new Map<string, Type>([
    ['object', nullExceptIn('CREATE', 'UPDATE', 'CONNECT')],
    ['oldObject', nullExceptIn('UPDATE', 'DELETE')],
    ['request', { kind: 'map', field: ofRequest }],
    ['namespaceObject', { ...typeWithMetadata(builtinType('v1', 'Namespace'), ['name']), isNullable: !isNamespaced }],
  ]);
}
