/**
 * Translates the `{{ … }}` in the strings of a rule (Kyverno pkg/engine/variables/vars.go).
 * `"ns-{{ request.namespace }}"` becomes `"ns-" + request.namespace`.
 *
 * Kyverno substitutes variables first, and then parses the string as a pattern, a patch or an outer variable. Their
 * values are not known during the import, so each is replaced with a placeholder such as `__variable0__`, which is
 * filled in after the parsing.
 */

import { isList, isObject, type Json, type JsonObject, stringifyJson } from '#engine/values';
import { type Input, refuse } from '../../input.ts';
import { FALSE, listOf, literal, node, TRUE } from '../../ir/expr.ts';
import { and, concat } from '../../ir/logic.ts';
import { assuming } from '../../ir/simplify.ts';
import { stringOf } from '../../ir/strings.ts';
import type { IrExpr, OptionalValue } from '../../ir/types.ts';
import { ABSENT, alwaysPresent, valueOrElse, virtual } from '../../ir/value.ts';
import { noteParsedLists, refuseParsedList } from '../jmespath/parsed-list.ts';
import { query } from '../jmespath/query.ts';
import { type QueryResult, resultOf } from '../jmespath/result.ts';
import type { VariableScope } from './scope.ts';

/** Matches an innermost variable that is not escaped. */
export const VARIABLE = /(?<!\\)\{\{((?:\{[^{}]*\}|[^{}])*)\}\}/;
const PLACEHOLDER = /__variable(\d+)__/;

/** A string whose variables are replaced with placeholders, so that it can be parsed. */
export interface VariableTemplate {
  readonly text: string;
  /** The condition that no variable fails. */
  readonly valid: IrExpr;
  /** Builds a part of `text` as a string, with its placeholders filled. A null becomes `null`. */
  string(part: string): IrExpr;
  /** The same, but a part that is one variable keeps its type. */
  value(part: string): OptionalValue;
}

/**
 * Translates the variables of a string, from the innermost outwards. With `takesList` the place wants a list, so a
 * variable can be one from `parse_json`. Throws `Unsupported`.
 */
export function translateTemplate(source: string, scope: VariableScope, takesList = false): VariableTemplate {
  if (PLACEHOLDER.test(source)) refuse('names like `__variable0__` are reserved');
  if (/(?<!\\)\$\(.[^ ]*\)/.test(source)) refuse('a reference `$(…)` is only translated in a pattern of `validate`');

  const results: QueryResult[] = [];
  const asText = (result: OptionalValue = ABSENT): IrExpr =>
    valueOrElse({ ...result, expr: stringOf(result.expr) }, 'null');
  // ../jmespath/query.ts puts a backtick before a placeholder that stood in a JSON literal.
  const asJson = (part: string): IrExpr | undefined => {
    const result = results.find((_, index) => part === `\`__variable${index}__`);
    if (result && /string|virtual/.test(result.expr.type.kind))
      refuse('a string that is parsed as JSON has no translation');
    return result && valueOrElse(result, null);
  };

  const string = (part: string): IrExpr =>
    asJson(part) ??
    concat(
      ...part
        .split(PLACEHOLDER)
        .map((piece, index) => (index % 2 ? asText(results[Number(piece)]) : piece.replace(/\\(\{\{|\$\()/g, '$1'))),
    );

  let text = source;
  for (let match = VARIABLE.exec(text); match; match = VARIABLE.exec(text)) {
    const result = translateQuery(match[1] ?? '', scope, string);
    if (!takesList) refuseParsedList(result.expr);
    const valid = and(result.valid, result.found);
    text = text.replace(VARIABLE, `__variable${results.length}__`);
    results.push({ ...result, valid, present: valid.value === false ? FALSE : assuming(valid, result.present) });
  }

  const value = (part: string): OptionalValue =>
    results.find((_, index) => part === `__variable${index}__`) ?? alwaysPresent(string(part));
  return { text, valid: and(...results.map(({ valid }) => valid)), string, value };
}

/**
 * Translates a JMESPath expression on the variables of a scope. The result is valid only if each variable that it reads
 * is. `fill` fills the placeholders of inner variables.
 */
export function translateQuery(
  text: string,
  scope: VariableScope,
  fill: (text: string) => IrExpr = literal,
): QueryResult {
  if (text.trim() === '@') refuse('the variable `{{ @ }}` has no translation');

  const validities: IrExpr[] = [];
  const root = virtual((name) => {
    // Authors write `|| ""` and `== null`, which JMESPath reads as fields that do not exist.
    if (/^(|null|true|false)$/.test(name)) return ABSENT;
    const found = scope.names.get(name)?.() ?? refuse(`the variable \`${name}\` is not known`);
    validities.push(found.valid);
    return found;
  });

  // Autogen redirects by text, so that `request."object"` still reads the workload.
  const redirected = text.replace(/request\.(object|oldObject)(?=\.(?:spec|metadata))/g, 'request."$1 template"');
  const result = query(redirected, resultOf(root), fill);
  noteParsedLists(result.valid, scope.note);
  return { ...result, valid: and(...validities, result.valid) };
}

/**
 * Translates a JMESPath expression without braces, which may have variables inside. It is applied to `on`, or else to
 * the scope.
 */
export function expressionIn(input: Input, scope: VariableScope, on?: QueryResult): QueryResult {
  return input.within(() => {
    const { text, string, valid } = translateTemplate(input.string(), scope);
    const result = on ? query(text, on, string) : translateQuery(text, scope, string);
    noteParsedLists(result.valid, scope.note);
    return { ...result, valid: and(valid, on?.valid ?? TRUE, result.valid) };
  });
}

/**
 * Translates a JSON value with variables in its strings and keys. A string that is one variable keeps that variable's
 * type.
 */
export function substituted(json: Json, scope: VariableScope, takesList = false): QueryResult {
  if (typeof json === 'string') {
    const { text, value, valid } = translateTemplate(json, scope, takesList);
    if (value(text).expr.type.kind === 'virtual') refuse(`\`${json}\` can only be read by field`);
    return { ...resultOf(value(text)), valid };
  }

  if (!/\{\{|\$\(/.test(stringifyJson(json))) return resultOf(alwaysPresent(literal(json)));

  const parts = (isList(json) ? json : Object.entries(json as JsonObject).flat()).map((part) =>
    substituted(part, scope),
  );
  const members = parts.map((part) => valueOrElse(part, null));
  return resultOf(alwaysPresent(isList(json) ? listOf(members) : node('map', '', members, { kind: 'map' })), ...parts);
}

/** Like `substituted`, and a refusal gets the place of `input`. */
export function substitutedIn(input: Input, scope: VariableScope, takesList = false): QueryResult {
  return input.within(() => substituted(input.value, scope, takesList));
}

/** Builds the condition that no variable in a pattern or a patch fails. */
export function variablesAreValid(input: Input, scope: VariableScope): IrExpr {
  const validIn = (text: string): IrExpr =>
    input.within(() => translateTemplate(text.replaceAll('$(', '('), scope).valid);
  if (isList(input.value)) return and(...input.items().map((child) => variablesAreValid(child, scope)));
  if (isObject(input.value))
    return and(...input.entries().flatMap(([key, child]) => [validIn(key), variablesAreValid(child, scope)]));
  return typeof input.value === 'string' ? validIn(input.value) : TRUE;
}
