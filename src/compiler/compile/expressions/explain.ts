/**
 * Explains to an author why an expression does not compile: what is wrong, where, and how to correct it. Each code of
 * an issue has one row in `EXPLANATIONS`. The API server's own text is reported beside the explanation.
 */

import { type CelType, callText, type Env, MACRO_NAMES, type Token, type TokenKind, typeText } from '#engine/cel';
import { helpForInvisible, INVISIBLE_CHARACTER, nameOfInvisible } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import type { ExpressionIssue } from './compile-expression.ts';
import { adviseOnConversion } from './conversion-help.ts';
import { AUTHORIZER, declaredFields, VARIABLES } from './declared-types.ts';
import { explainJavaScriptSyntax, helpForJavaScriptName, MACRO_FORM } from './javascript-habits.ts';
import { type ExpressionRange, offsetToRange } from './place.ts';
import { explainWordOperator, NEGATION_HELP } from './word-operators.ts';

export interface Explanation extends ExpressionRange {
  readonly code: ExpressionIssue['code'];
  /** Lower case, no full stop, user text in backticks. */
  readonly message: string;
  readonly help?: string | undefined;
  /** A new text for a part of the expression, which corrects it without any other effect. */
  readonly fix?: ExpressionFix | undefined;
}

export interface ExpressionFix extends ExpressionRange {
  readonly text: string;
}

export interface ExplanationContext {
  readonly source: string;
  readonly env: Env;
  /** The variables of the policy that are defined before the expression. */
  readonly variables: readonly string[];
}

/**
 * Explains the issues of an expression in the order of their places. Only the first syntax error is explained, since
 * the others are mostly consequences of it.
 */
export function explainAll(issues: readonly ExpressionIssue[], context: ExplanationContext): readonly Explanation[] {
  const sorted = issues.toSorted((a, b) => (a.offset ?? 0) - (b.offset ?? 0));
  const first = sorted.find(({ code }) => SYNTAX_ERRORS.has(code));
  // Such syntax also causes other issues, such as a reserved word or a name in backquotes.
  if (first && explainJavaScriptSyntax(context.source)) return [explain(first, context)];

  return sorted
    .filter((issue) => issue === first || !SYNTAX_ERRORS.has(issue.code))
    .map((issue) => explain(issue, context));
}

const SYNTAX_ERRORS: ReadonlySet<string> = new Set<ExpressionIssue['code']>([
  'unrecognized-text',
  'missing-token',
  'extraneous-token',
  'mismatched-token',
  'no-alternative',
  'missing-name',
]);

export function explain(issue: ExpressionIssue, context: ExplanationContext): Explanation {
  const row = EXPLANATIONS[issue.code] as (issue: ExpressionIssue, context: ExplanationContext) => Row;
  const explained = row(issue, context);
  const fix = explained.fix ?? (explained.help === DECISION_HELP ? allowed(context.source) : undefined);
  const explanation = { code: issue.code, ...offsetToRange(context.source, issue.offset), ...explained, fix };
  if (!SYNTAX_ERRORS.has(issue.code)) return explanation;
  return {
    ...explanation,
    ...(explainWordOperator(explanation, context.source) ?? explainJavaScriptSyntax(context.source)),
  };
}

/** A row can replace the place that follows from the issue's offset. */
type Row = Pick<Explanation, 'message' | 'help' | 'fix'> & Partial<ExpressionRange>;

type Rows = {
  readonly [Code in ExpressionIssue['code']]: (
    issue: Extract<ExpressionIssue, { readonly code: Code }>,
    context: ExplanationContext,
  ) => Row;
};

/** `has(a["b"])` as `"b" in a`, in parentheses where an operator stands beside it. */
function keyTest(source: string, offset: number): ExpressionFix | undefined {
  const start = source.lastIndexOf('has(', offset);
  const [all, map, key] =
    /^has\(\s*([\w.]+(?:\[\d+\])*)\[\s*("[^"\\]*"|'[^'\\]*')\s*\]\s*\)/.exec(source.slice(Math.max(start, 0))) ?? [];
  if (start < 0 || all === undefined) return undefined;
  const end = start + all.length;
  const isFree = /(?:^|[(&|,?:])\s*$/.test(source.slice(0, start)) && /^\s*(?:$|[)&|,?:])/.test(source.slice(end));
  return { start, end, text: isFree ? `${key} in ${map}` : `(${key} in ${map})` };
}

/** `.allowed()` after the only check that lacks it. */
function allowed(source: string): ExpressionFix | undefined {
  const [found, ...more] = source.matchAll(/\.check\(\s*(?:"[^"\\]*"|'[^'\\]*')\s*\)(?!\s*\.)/g);
  if (!found || more.length > 0) return undefined;
  const end = found.index + found[0].length;
  return { start: end, end, text: '.allowed()' };
}

const SPLIT = 'define parts of it as variables of the policy';

const EXPLANATIONS: Rows = {
  'expression-too-long': ({ size, limit }) => ({
    message: `the expression has ${size} characters; at most ${limit} are allowed`,
    help: SPLIT,
  }),
  'expression-too-nested': () => ({ message: 'the expression is nested too deeply', help: SPLIT }),
  'tree-too-deep': () => ({ message: 'the expression is nested too deeply', help: SPLIT }),

  'unrecognized-text': ({ text }) => unrecognizedText(text),
  'missing-token': ({ found, expected }) => unexpectedToken(found, [expected]),
  'extraneous-token': ({ found, expected }) => unexpectedToken(found, expected),
  'mismatched-token': ({ found, expected }) => unexpectedToken(found, expected),
  'no-alternative': ({ found, before }) => unexpectedToken(found, before.startsWith('.') ? ['IDENTIFIER'] : []),
  'missing-name': () => ({ message: 'the name of a field is missing' }),
  'reserved-name': ({ name }) => ({
    message: `\`${name}\` is a reserved word`,
    help: `it can be the name of a field, \`a.${name}\`, but not of a variable`,
  }),
  'quoted-name': () => ({
    message: 'Kubernetes 1.36 does not support names in backquotes',
    help: 'use an index: `a["b-c"]`',
  }),

  'number-out-of-range': ({ type }) => ({ message: `the number is outside the range of ${type}` }),
  'invalid-code-point': () => ({ message: 'an escape in this string is not a Unicode character' }),
  'unicode-escape-in-bytes': () => ({
    message: 'bytes cannot contain the escapes `\\u` and `\\U`',
    help: 'write the character itself, or its bytes with `\\x`',
  }),

  'has-without-field': ({ offset = 0 }, { source }) => ({
    message: '`has` needs a field: `has(a.b)`',
    help: 'for any other key use `"key" in a`',
    fix: keyTest(source, offset),
  }),
  'macro-variable': ({ macro }) => ({ message: `\`${macro}\` needs the name of a variable here`, help: MACRO_FORM }),
  'macro-variable-repeated': ({ name }) => ({ message: `both variables have the name \`${name}\`` }),
  'macro-variable-reserved': () => ({ message: 'a variable cannot have this name' }),
  'sort-target': () => ({ message: '`sortBy` can only sort a list' }),

  'undeclared-reference': undeclared,
  'undefined-field': undefinedField,
  'no-fields': ({ type, offset }, { source }) => ({
    message: `a value of type ${typeText(type)} has no fields`,
    help: helpForMemberAt(source, offset) ?? typeHelp(type),
  }),
  'no-overload': noOverload,
  'type-mismatch': ({ expected, found }) => ({
    message: `expected ${typeText(expected)}, found ${typeText(found)}`,
    help: typeHelp(found),
  }),
  'not-iterable': ({ type }) => ({
    message: `expected a list or a map, found ${typeText(type)}`,
    help: typeHelp(type),
  }),
  'not-a-type': ({ type }) => ({ message: `expected the name of a type, found a value of type ${typeText(type)}` }),
  'not-a-message-type': ({ type }) => ({ message: `the type ${typeText(type)} has no fields to set` }),
  'field-type-mismatch': ({ field, expected, found }) =>
    expected
      ? { message: `the field \`${field}\` must be ${typeText(expected)}, found ${typeText(found)}` }
      : { message: `unknown field \`${field}\``, help: suggestion(field, declaredFields('JSONPatch')) },

  'mixed-types': ({ expected, found }) => ({
    message: `a literal cannot mix types: expected ${typeText(expected)}, found ${typeText(found)}`,
    help: 'write `dyn(…)` around each element',
  }),
  'invalid-argument': ({ name }) => INVALID_ARGUMENTS[name],
  'invalid-format': ({ reason }) => ({ message: `the format is not valid: ${reason}` }),
  'format-argument': ({ verb, found }) => ({
    message: `\`%${verb}\` cannot format a value of type ${typeText(found)}`,
    help: verb === 's' ? undefined : '`%s` formats values of any type',
  }),
  'unused-format-arguments': () => ({ message: 'the format string does not use all arguments' }),

  'result-type': ({ expected, found }) => ({
    message: `the result must be ${expected.map(typeText).join(' or ')}, found ${typeText(found)}`,
    help: typeHelp(found) ?? resultHelp(expected, found),
  }),
  'untyped-field': () => ({ message: 'a JSONPatch does not have this field' }),
  'program-error': ({ reason }) => ({
    message: `a constant part of the expression always fails: ${reason}`,
    help: 'the policy would fail on every request',
  }),
};

function unrecognizedText(text: string): Row {
  if (/^["']/.test(text)) return { message: 'the string is not closed, or contains an unknown escape' };
  const character = String.fromCodePoint(text.codePointAt(0) ?? 0);
  if (INVISIBLE_CHARACTER.test(character))
    return { message: `CEL does not allow ${nameOfInvisible(character)} here`, help: helpForInvisible(character) };
  const help = /^[=&|]/.test(text) ? `did you mean \`${character}${character}\`?` : undefined;
  return { message: `unexpected \`${character}\``, help };
}

/** Words that are tokens of their own, so that they cannot be the name of a field. */
const WORDS: ReadonlySet<TokenKind> = new Set<TokenKind>(['in', 'true', 'false', 'null']);

const QUOTED_FIELD_HELP =
  'the name of a field has no quotes: write a map without a type, `{"a-b": …}`, or read `a["a-b"]`';

function unexpectedToken({ kind, text, start }: Token, expected: readonly TokenKind[]): Row {
  const end = kind === 'EOF' ? start : start + text.length;
  const message = kind === 'EOF' ? 'the expression ends too early' : `unexpected \`${text}\``;
  switch (expected[0]) {
    case 'EOF':
      return { message, help: 'is an operator missing before it?', start, end };
    case 'IDENTIFIER':
      if (kind === 'STRING') return { message, help: QUOTED_FIELD_HELP, start, end };
      if (!WORDS.has(kind)) return { message, help: 'expected the name of a field', start, end };
      return {
        message: `\`${kind}\` cannot be selected as a field`,
        help: `use an index: \`["${kind}"]\``,
        start,
        end,
      };
    default: {
      const names = expected.length < 3 ? expected.map((name) => `\`${name}\``).join(' or ') : '';
      return { message, help: names === '' ? undefined : `expected ${names}`, start, end };
    }
  }
}

const NO_CLOCK_HELP = 'policies have no clock: compare with another time in the object, or with one in a param';

/** Help for names that exist in other hosts of CEL, in other versions, or in other expressions of a policy. */
const MISSING_NAMES: ReadonlyMap<string, string> = new Map([
  ['not', NEGATION_HELP],
  ['math', 'Kubernetes does not include the math library'],
  ['base64', 'Kubernetes does not include the base64 library'],
  ['cel', 'Kubernetes does not include `cel.bind`: define a variable of the policy'],
  ['existsOne', 'with one variable its name is `exists_one`'],
  ['params', 'only a policy with a `paramKind` has params'],
  ['authorizer', 'a messageExpression cannot use the authorizer'],
  ['variables', 'matchConditions cannot use variables'],
  ['self', '`self` is for the rules of a CustomResourceDefinition: in a policy, write `object`'],
  ['oldSelf', '`oldSelf` is for the rules of a CustomResourceDefinition: in a policy, write `oldObject`'],
  ['now', NO_CLOCK_HELP],
  ['time', NO_CLOCK_HELP],
  ['isMask', '`isMask` needs Kubernetes 1.38'],
  ['Object', 'only mutations can build an `Object`'],
  ['JSONPatch', 'only mutations can build a `JSONPatch`'],
]);

const KEY_HELP =
  'a part of an object needs its type, `Object{spec: Object.spec{…}}`, and the key of a map needs quotes';

function undeclared(
  { name, kind, offset }: Extract<ExpressionIssue, { readonly code: 'undeclared-reference' }>,
  { env, source }: ExplanationContext,
): Row {
  if (kind === 'name') {
    const isKey = /[{,]\s*$/.test(source.slice(0, offset)) && /^\w+\s*:/.test(source.slice(offset));
    const known = [...env.variables.keys(), ...env.typeNames.keys()];
    // In `Object.keys(a)`, it is the member that tells what was meant.
    const habit =
      name === 'Object' ? helpForMemberAt(source, (offset ?? 0) + name.length) : helpForJavaScriptName(name);
    const asField = `a field needs its whole path, such as \`object.${name}\`, and a string needs quotes`;
    const help = isKey ? KEY_HELP : (habit ?? MISSING_NAMES.get(name) ?? suggestion(name, known) ?? asField);
    return { message: `unknown name \`${name}\``, help };
  }
  if (kind === 'type') return { message: `unknown type \`${name}\``, help: MISSING_NAMES.get(name) };
  if (MACRO_NAMES.has(name)) {
    return { message: `the macro \`${name}\` needs other arguments`, help: MISSING_NAMES.get(name) ?? MACRO_FORM };
  }
  const functions = [...env.functions.keys()].filter((known) => /^[a-z][^@]*$/i.test(known));
  const help =
    MISSING_NAMES.get(name) ?? helpForJavaScriptName(name) ?? suggestion(name, [...functions, ...MACRO_NAMES]);
  return { message: `unknown function \`${name}\``, help };
}

/** Returns the CEL for a member of JavaScript whose dot is at `offset`, such as `.length`. */
function helpForMemberAt(source: string, offset: number | undefined): string | undefined {
  return helpForJavaScriptName(/^\.\s*(\w+)/.exec(source.slice(offset))?.[1] ?? '');
}

const MISSING_FIELDS: ReadonlyMap<string, string> = new Map([
  ['object', 'the object is not part of the request: write `object`'],
  ['oldObject', 'the old object is not part of the request: write `oldObject`'],
  ['uid', 'the API server does not declare it'],
]);

function undefinedField(
  { field, type, offset = 0 }: Extract<ExpressionIssue, { readonly code: 'undefined-field' }>,
  { source, variables }: ExplanationContext,
): Row {
  const start = source.indexOf(field, offset);
  const place = { start, end: start + field.length };
  if (type === VARIABLES.name) {
    const help = suggestion(field, variables) ?? 'a variable must be defined before it is used';
    return { message: `unknown variable \`${field}\``, help, ...place };
  }
  const help = MISSING_FIELDS.get(field) ?? suggestion(field, declaredFields(type));
  return { message: `unknown field \`${field}\``, help, ...place };
}

/** How functions are written whose names an expression cannot contain. */
const OPERATORS: Readonly<Record<string, string>> = { '@in': 'in', '_?_:_': '?:', '_[_]': '[]', '_[?_]': '[?]' };
const MACRO_HELPERS: Readonly<Record<string, string>> = {
  '@sortByAssociatedKeys': 'sortBy',
  'cel.@mapInsert': 'transformMapEntry',
};

function noOverload(
  { name, target, args }: Extract<ExpressionIssue, { readonly code: 'no-overload' }>,
  { env }: ExplanationContext,
): Row {
  const operator = OPERATORS[name] ?? (/^_(.+)_$/.exec(name) ?? /^([!-])_$/.exec(name))?.[1];
  return {
    message: `\`${operator ?? MACRO_HELPERS[name] ?? name}\` does not accept ${callText(target, args)}`,
    help:
      operator === undefined ? (methodHelp(name, target, args) ?? signatures(name, env)) : operatorHelp(operator, args),
  };
}

function methodHelp(name: string, target: CelType | undefined, [first]: readonly CelType[]): string | undefined {
  if (target?.name === 'kubernetes.Quantity' && first?.kind === 'string')
    return 'convert the string: `quantity("1Gi")`';
  if (target?.name === AUTHORIZER.name && name === 'resource')
    return 'name the API group first: `.group("apps").resource(…)`';
  if (target?.kind === 'list' && name === 'contains') return 'write `item in list`';
  if (target?.kind === 'string' && name === 'slice') return helpForJavaScriptName('substr');
  return target && adviseOnConversion(first ? [target, first] : [target]);
}

const NUMBERS: ReadonlySet<string> = new Set(['int', 'uint', 'double']);

function operatorHelp(operator: string, args: readonly CelType[]): string | undefined {
  const [first] = args;
  if (operator === '?:') {
    const branches = args.slice(1).map(({ kind }) => kind);
    if (branches.includes('string') && branches.includes('null'))
      return 'both branches must have the same type: write `""` in place of `null`';
    if (first?.kind === 'bool' || first?.kind === 'dyn') return 'both branches must have the same type';
    return typeHelp(first) ?? 'the condition must be bool';
  }
  if (args.length === 2 && args.every(({ kind }) => NUMBERS.has(kind))) {
    return 'convert one side with `int(…)`, `uint(…)` or `double(…)`';
  }
  return adviseOnConversion(args) ?? args.map(typeHelp).find((help) => help !== undefined);
}

const MOST_SIGNATURES = 6;

function signatures(name: string, env: Env): string | undefined {
  const accepted = (env.functions.get(name) ?? []).map(({ signature: { member, params } }) => {
    const shown = params.map((type): CelType => (type.kind === 'param' ? { ...type, name: 'any' } : type));
    return member ? callText(shown[0], shown.slice(1)) : callText(undefined, shown);
  });
  return accepted.length === 0 || accepted.length > MOST_SIGNATURES ? undefined : `it accepts ${accepted.join(', ')}`;
}

const CHECK = 'add a check: `.check("create").allowed()`';

const DECISION_HELP = 'a decision is not a bool: write `.check(…).allowed()`';

/** Help for types that authors often use in place of another type. */
const TYPE_HELP: Readonly<Record<string, string>> = {
  optional_type: 'take the value out of the optional: `.orValue(…)`',
  'kubernetes.Quantity': 'quantities have methods: `isLessThan`, `isGreaterThan`, `compareTo`, `add`, `sub`',
  'kubernetes.authorization.Decision': DECISION_HELP,
  'kubernetes.authorization.Authorizer': CHECK,
  'kubernetes.authorization.GroupCheck': CHECK,
  'kubernetes.authorization.PathCheck': CHECK,
  'kubernetes.authorization.ResourceCheck': CHECK,
};

function typeHelp(type: CelType | undefined): string | undefined {
  return type && TYPE_HELP[type.name];
}

const RESULT_HELP: Readonly<Record<string, string>> = {
  Object: 'build it with `Object{…}`',
  'list(JSONPatch)': 'build it with `[JSONPatch{…}]`; an empty list needs `condition ? [JSONPatch{…}] : []`',
};

function resultHelp([expected]: readonly CelType[], found: CelType): string | undefined {
  if (expected?.kind === 'bool' && found.kind === 'dyn') return 'compare the value: `… == true`';
  if (expected?.kind === 'bool') return 'compare the value with what it must be: `… == …`';
  return expected && RESULT_HELP[typeText(expected)];
}

const INVALID_ARGUMENTS: Readonly<Record<'duration' | 'timestamp' | 'matches', Row>> = {
  duration: { message: 'this is not a duration', help: 'for example `"1h30m"`; the largest unit is `h`' },
  timestamp: { message: 'this is not a timestamp', help: 'for example `"2024-01-31T12:00:00Z"`' },
  matches: {
    message: 'this is not a pattern of RE2',
    help: 'RE2 does not support look-ahead, look-behind and back-references',
  },
};

function suggestion(name: string, known: readonly string[]): string | undefined {
  const near = nearest(name, known);
  return near === undefined ? undefined : `did you mean \`${near}\`?`;
}
