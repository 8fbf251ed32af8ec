/** What an author reads about an expression that does not compile: at least one row for each code of an issue. */
import { expect, test } from 'vitest';
import {
  compileExpression,
  type ExpressionIssue,
  type ExpressionUse,
  environment,
} from '#compiler/compile/expressions/compile-expression.ts';
import { explain, explainAll } from '#compiler/compile/expressions/explain.ts';

const LONG = `"${'a'.repeat(99_999)}"`;
const NESTED = `${'('.repeat(251)}1${')'.repeat(251)}`;
const DEEP = `object${'.a'.repeat(251)}`;

type Row = readonly [
  expression: string,
  underlined: string,
  message: string,
  help: string | undefined,
  use?: ExpressionUse,
];

const ROWS: Readonly<Record<ExpressionIssue['code'], readonly Row[]>> = {
  'expression-too-long': [
    [
      LONG,
      LONG,
      'the expression has 100001 characters; at most 100000 are allowed',
      'define parts of it as variables of the policy',
    ],
  ],
  'expression-too-nested': [
    [NESTED, NESTED, 'the expression is nested too deeply', 'define parts of it as variables of the policy'],
  ],
  'tree-too-deep': [
    [DEEP, DEEP, 'the expression is nested too deeply', 'define parts of it as variables of the policy'],
  ],
  'unrecognized-text': [
    [
      'object.l.all(c => c > 1)',
      '=>',
      'CEL does not have `=>`',
      'a macro has its variable as the first argument: `list.all(c, …)`',
    ],
    ['object.a = 1', '=', 'unexpected `=`', 'did you mean `==`?'],
    ['true & true', '&', 'unexpected `&`', 'did you mean `&&`?'],
    ['object.a == "x', '"', 'the string is not closed, or contains an unknown escape', undefined],
    ['"\\w" == object.a', '"\\w"', 'the string is not closed, or contains an unknown escape', undefined],
    ['object.a == $x', '$x', 'unexpected `$`', undefined],
  ],
  'missing-token': [['size(object.a', '', 'the expression ends too early', 'expected `)`']],
  'extraneous-token': [
    ['object.a b', 'b', 'unexpected `b`', 'is an operator missing before it?'],
    ['[1 2]', '2', 'unexpected `2`', 'expected `]` or `,`'],
  ],
  'mismatched-token': [
    ['object.a 1)', '1', 'unexpected `1`', 'is an operator missing before it?'],
    ['object.true', 'true', '`true` cannot be selected as a field', 'use an index: `["true"]`'],
    ['1 +', '', 'the expression ends too early', undefined],
  ],
  'no-alternative': [
    ['object.in', 'in', '`in` cannot be selected as a field', 'use an index: `["in"]`'],
    ['object.', '', 'the expression ends too early', 'expected the name of a field'],
    ['-*1', '*', 'unexpected `*`', undefined],
  ],
  'missing-name': [['object.?1', '1', 'the name of a field is missing', undefined]],
  'reserved-name': [
    ['for == 1', 'for', '`for` is a reserved word', 'it can be the name of a field, `a.for`, but not of a variable'],
  ],
  'quoted-name': [
    ['object.`a-b` == 1', '`', 'Kubernetes 1.36 does not support names in backquotes', 'use an index: `a["b-c"]`'],
  ],
  'number-out-of-range': [
    ['9223372036854775808 == 1', '9223372036854775808', 'the number is outside the range of int', undefined],
  ],
  'invalid-code-point': [
    ['"\\ud800" == "a"', '"\\ud800"', 'an escape in this string is not a Unicode character', undefined],
  ],
  'unicode-escape-in-bytes': [
    [
      'b"\\u0041" == b"A"',
      'b"\\u0041"',
      'bytes cannot contain the escapes `\\u` and `\\U`',
      'write the character itself, or its bytes with `\\x`',
    ],
  ],
  'has-without-field': [
    ['has(object["a"])', '[', '`has` needs a field: `has(a.b)`', 'for any other key use `"key" in a`'],
  ],
  'macro-variable': [
    [
      'object.l.all(1, true)',
      '1',
      '`all` needs the name of a variable here',
      'a macro has its variable as the first argument: `list.all(c, …)`',
    ],
    [
      'object.l.map(1, 1)',
      '1',
      '`map` needs the name of a variable here',
      'a macro has its variable as the first argument: `list.all(c, …)`',
    ],
  ],
  'macro-variable-repeated': [['object.l.all(x, x, true)', 'x', 'both variables have the name `x`', undefined]],
  'macro-variable-reserved': [
    ['object.l.all(__result__, true)', '__result__', 'a variable cannot have this name', undefined],
  ],
  'sort-target': [['"ab".sortBy(x, x)', '"ab"', '`sortBy` can only sort a list', undefined]],
  'undeclared-reference': [
    ['objet.a == 1', 'objet', 'unknown name `objet`', 'did you mean `object`?'],
    [
      'constructor == 1',
      'constructor',
      'unknown name `constructor`',
      'a field needs its whole path, such as `object.constructor`, and a string needs quotes',
    ],
    ['math.abs(1) == 1', 'math', 'unknown name `math`', 'Kubernetes does not include the math library'],
    ['object.a.startWith ("a")', 'startWith', 'unknown function `startWith`', 'did you mean `startsWith`?'],
    ['[1].exist(1)', 'exist', 'unknown function `exist`', 'did you mean `exists`?'],
    [
      'object.l.all(true)',
      'all',
      'the macro `all` needs other arguments',
      'a macro has its variable as the first argument: `list.all(c, …)`',
    ],
    ['Object{} == null', 'Object', 'unknown type `Object`', 'only mutations can build an `Object`'],
    [
      'authorizer == null',
      'authorizer',
      'unknown name `authorizer`',
      'a messageExpression cannot use the authorizer',
      'message',
    ],
  ],
  'undefined-field': [
    ['request.toString == "a"', 'toString', 'unknown field `toString`', undefined],
    ['request.nmespace == "a"', 'nmespace', 'unknown field `nmespace`', 'did you mean `namespace`?'],
    ['has(request.nmespace)', 'nmespace', 'unknown field `nmespace`', 'did you mean `namespace`?'],
    [
      'request.object.a == 1',
      'object',
      'unknown field `object`',
      'the object is not part of the request: write `object`',
    ],
    ['variables.container == 1', 'container', 'unknown variable `container`', 'did you mean `containers`?'],
    ['variables.zzz == 1', 'zzz', 'unknown variable `zzz`', 'a variable must be defined before it is used'],
  ],
  'no-fields': [['"a".b', '.b', 'a value of type string has no fields', undefined]],
  'no-overload': [
    [
      '1 == 1.0',
      '==',
      '`==` does not accept (int, double)',
      'convert one side with `int(…)`, `uint(…)` or `double(…)`',
    ],
    [
      'quantity("1") < quantity("2")',
      '<',
      '`<` does not accept (kubernetes.Quantity, kubernetes.Quantity)',
      'quantities have methods: `isLessThan`, `isGreaterThan`, `compareTo`, `add`, `sub`',
    ],
    ['true ? 1 : "a"', '?', '`?:` does not accept (bool, int, string)', 'both branches must have the same type'],
    ['1 ? 1 : 2', '?', '`?:` does not accept (int, int, int)', 'the condition must be bool'],
    [
      '"abc".substring("1") == ""',
      'substring',
      '`substring` does not accept string.(string)',
      'it accepts string.(int), string.(int, int)',
    ],
    [
      'object.?a == 1',
      '==',
      '`==` does not accept (optional_type(dyn), int)',
      'take the value out of the optional: `.orValue(…)`',
    ],
    [
      '!authorizer.path("/x").check("get")',
      '!',
      '`!` does not accept (kubernetes.authorization.Decision)',
      'a decision is not a bool: write `.check(…).allowed()`',
    ],
    ['[1].sortBy(x, [x]) == []', 'sortBy', '`sortBy` does not accept list(int).(list(list(int)))', undefined],
    ['[1][""] == 1', '[', '`[]` does not accept (list(int), string)', undefined],
  ],
  'type-mismatch': [
    ['1 && true', '1', 'expected bool, found int', undefined],
    [
      'authorizer.path("/x").check("get") && true',
      'check',
      'expected bool, found kubernetes.authorization.Decision',
      'a decision is not a bool: write `.check(…).allowed()`',
    ],
  ],
  'not-iterable': [
    ['1.all(x, true)', '1', 'expected a list or a map, found int', undefined],
    ['"a".all(x, true)', '"a"', 'expected a list or a map, found string', undefined],
  ],
  'not-a-type': [['object{a: 1}', 'object', 'expected the name of a type, found a value of type dyn', undefined]],
  'not-a-message-type': [['int{a: 1}', 'int', 'the type int has no fields to set', undefined]],
  'field-type-mismatch': [
    ['[JSONPatch{op: 1}]', 'op', 'the field `op` must be string, found int', undefined, 'jsonPatch'],
    ['[JSONPatch{opp: "a"}]', 'opp', 'unknown field `opp`', 'did you mean `op`?', 'jsonPatch'],
  ],
  'mixed-types': [
    [
      '[object.kind, "Pod"].size() == 2',
      '"Pod"',
      'a literal cannot mix types: expected dyn, found string',
      'write `dyn(…)` around each element',
    ],
  ],
  'invalid-argument': [
    ['duration("1d") == null', '"1d"', 'this is not a duration', 'for example `"1h30m"`; the largest unit is `h`'],
    ['timestamp("today") == null', '"today"', 'this is not a timestamp', 'for example `"2024-01-31T12:00:00Z"`'],
    [
      'object.a.matches("(?!a)")',
      '"(?!a)"',
      'this is not a pattern of RE2',
      'RE2 does not support look-ahead, look-behind and back-references',
    ],
  ],
  'invalid-format': [
    [
      '"%q".format([1]) == ""',
      'format',
      'the format is not valid: could not parse formatting clause: unrecognized formatting clause "q"',
      undefined,
    ],
  ],
  'format-argument': [
    ['"%d".format(["a"]) == ""', '"a"', '`%d` cannot format a value of type string', '`%s` formats values of any type'],
  ],
  'unused-format-arguments': [
    ['"a".format([1]) == ""', 'format', 'the format string does not use all arguments', undefined],
  ],
  'result-type': [
    [
      'object.spec.paused',
      'object.spec.paused',
      'the result must be bool, found dyn',
      'compare the value: `… == true`',
    ],
    [
      'authorizer.path("/x").check("get")',
      'authorizer.path("/x").check("get")',
      'the result must be bool, found kubernetes.authorization.Decision',
      'a decision is not a bool: write `.check(…).allowed()`',
    ],
    [
      'authorizer.requestResource',
      'authorizer.requestResource',
      'the result must be bool, found kubernetes.authorization.ResourceCheck',
      'add a check: `.check("create").allowed()`',
    ],
    ['1', '1', 'the result must be string or null, found int', undefined, 'auditAnnotation'],
    [
      '[]',
      '[]',
      'the result must be list(JSONPatch), found list(dyn)',
      'build it with `[JSONPatch{…}]`; an empty list needs `condition ? [JSONPatch{…}] : []`',
      'jsonPatch',
    ],
    [
      '{"a": "b"}',
      '{"a": "b"}',
      'the result must be Object, found map(string, string)',
      'build it with `Object{…}`',
      'applyConfiguration',
    ],
  ],
  'untyped-field': [
    [
      'JSONPatch{op: "a"}.nope',
      'JSONPatch{op: "a"}.nope',
      'a JSONPatch does not have this field',
      undefined,
      'jsonPatch',
    ],
  ],
  'program-error': [
    [
      'int("one") == 1',
      'int("one") == 1',
      "a constant part of the expression always fails: type conversion error from 'string' to 'int'",
      'the policy would fail on every request',
    ],
  ],
};

const SCOPE = { params: false, variables: [{ name: 'containers' }] };

/** The issues of an expression, and what they are explained with. */
function issuesOf(source: string, use: ExpressionUse) {
  const compiled = compileExpression(source, use, SCOPE);
  const context = { source, env: environment(use, SCOPE), variables: ['containers'] };
  return { issues: compiled.ok ? [] : compiled.issues, context };
}

const TABLE = Object.entries(ROWS).flatMap(([code, rows]) =>
  rows.map(([source, underlined, message, help, use = 'validation']) => ({
    name: `${code}: ${source.slice(0, 60)}`,
    code,
    source,
    use,
    expected: { code, underlined, message, help },
  })),
);

test.each(TABLE)('$name', ({ code, source, use, expected }) => {
  const { issues, context } = issuesOf(source, use);
  const issue = issues.find((one) => one.code === code);
  if (!issue) throw new Error(`no such issue among ${JSON.stringify(issues)}`);
  const { start, end, message, help } = explain(issue, context);
  expect({ code, underlined: source.slice(start, end), message, help }).toEqual(expected);
});

test('of several syntax errors only the first is explained', () => {
  const { issues, context } = issuesOf('object.l.all(c => c > 1)', 'validation');
  expect(issues).toHaveLength(3);
  expect(explainAll(issues, context).map(({ code }) => code)).toEqual(['unrecognized-text']);
});

test('other issues are all explained, in the order of their places', () => {
  const { issues, context } = issuesOf('objet.a == 1 && object.a.startWith("a")', 'validation');
  expect(explainAll(issues, context).map(({ message }) => message)).toEqual([
    'unknown name `objet`',
    'unknown function `startWith`',
  ]);
});
