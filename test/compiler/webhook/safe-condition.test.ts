import { expect, it } from 'vitest';
import { safeCondition } from '#compiler/webhook/safe-condition.ts';

const WRITES = ['CREATE', 'UPDATE'];
const LABELS = 'object.metadata.labels';

it.each([
  ['a field of each request', 'request.operation == "CREATE"'],
  ['a boolean', '!request.dryRun'],
  ['a constant', 'false'],
  ['a list of strings', 'request.kind.kind in ["Pod", "Job"]'],
  ['a method of a string', 'request.kind.kind.startsWith("P")'],
  ['a comparison with a number', 'request.operation != 1'],
  ['a test of a field', `has(${LABELS})`],
  ['a read after its test', 'has(request.name) && request.name == "a"'],
  ['a read after its negated test', '!has(request.name) || request.name == "a"'],
  ['a read after two tests', 'has(request.name) && has(request.namespace) && request.name == request.namespace'],
  [
    'a read after two negated tests',
    '!(!has(request.name) || !has(request.namespace)) && request.name == request.namespace',
  ],
  ['a label after its test', `has(${LABELS}) && "a" in ${LABELS} && ${LABELS}.a == "b"`],
  ['an optional field', 'request.?name.orValue("") == "a"'],
  ['a key of optional labels', 'object.metadata.?labels["a"].hasValue()'],
  ['an optional label', 'object.metadata.?labels.?a.hasValue()'],
  ['the old object after a test for null', 'oldObject != null && has(oldObject.metadata.labels)'],
  ['the old object after the opposite test', 'oldObject == null || has(oldObject.metadata.labels)'],
])('%s cannot fail, and is copied as it is', (_, source) => {
  expect(safeCondition(source, WRITES)).toBe(source);
});

it.each([
  ['an optional field', 'request.namespace != "dev"', '!has(request.namespace)'],
  [
    'two fields, the shorter first',
    'request.namespace == request.name',
    '!has(request.name) || !has(request.namespace)',
  ],
  [
    'two keys, by name',
    `${LABELS}.b == ${LABELS}.a || ${LABELS}.c == ""`,
    `!has(${LABELS}) || !("a" in ${LABELS}) || !("b" in ${LABELS}) || !("c" in ${LABELS})`,
  ],
  ['a key with a quote', `${LABELS}["a\\"]"] == ""`, `!has(${LABELS}) || !("a\\"]" in ${LABELS})`],
  ['the map of a tested key', `has(${LABELS}.a)`, `!has(${LABELS})`],
  ['the map of an optional key', `${LABELS}[?"a"].hasValue()`, `!has(${LABELS})`],
  ['the groups', '"ops" in request.userInfo.groups', '!has(request.userInfo.groups)'],
  ['a field after the wrong test', 'has(request.name) || request.name == "a"', '!has(request.name)'],
  ['a field after the wrong negated test', '!has(request.name) && request.name == "a"', '!has(request.name)'],
  [
    'a field after one of two tests',
    '(has(request.name) || request.dryRun) && request.name == "a"',
    '!has(request.name)',
  ],
  ['a field that is compared with its test', 'has(request.name) == (request.name == "a")', '!has(request.name)'],
  ['a field after its comparison', 'request.name != "b" && request.name == "a"', '!has(request.name)'],
  ['a key after the wrong test', `"a" in ${LABELS} || ${LABELS}.a == "b"`, `!has(${LABELS}) || !("a" in ${LABELS})`],
  [
    'a key after a comparison with it',
    `"a" != ${LABELS} && ${LABELS}.a == "b"`,
    `!has(${LABELS}) || !("a" in ${LABELS})`,
  ],
  ['the old object', 'oldObject.metadata.?name.hasValue()', 'oldObject == null'],
  ['the old object after the wrong test', 'oldObject == null && has(oldObject.metadata.labels)', 'oldObject == null'],
  ['the old object after another comparison', 'oldObject != "" && has(oldObject.metadata.labels)', 'oldObject == null'],
  [
    'the old object after a comparison with the new one',
    'oldObject != object && has(oldObject.metadata.labels)',
    'oldObject == null',
  ],
])('a request that lacks %s is sent', (_, source, guard) => {
  expect(safeCondition(source, WRITES)).toBe(`${guard} || ${source}`);
});

it.each([
  ['object', ['CREATE', 'UPDATE'], ''],
  ['object', ['CREATE', 'DELETE'], 'object == null || !has(object.metadata) || '],
  ['object', ['CONNECT'], 'object == null || !has(object.metadata) || '],
  ['oldObject', ['UPDATE', 'DELETE'], ''],
  ['oldObject', ['*'], 'oldObject == null || '],
])('%s under %j has the guard "%s"', (root, operations, guard) => {
  const source = `has(${root}.metadata.labels)`;

  expect(safeCondition(source, operations)).toBe(guard + source);
});

it.each([
  ['a syntax error', 'request.name =='],
  ['a string as the result', 'request.operation'],
  ['a number as the result', '1'],
  ['a field of unknown type', 'object.spec.paused == true'],
  ['such a field on the right', 'true == object.spec.paused'],
  ['a test below it', 'has(object.spec.paused)'],
  ['a test of a field of a string', 'has(request.name.first)'],
  ['a field of a label', `${LABELS}.example.com == "a"`],
  ['a computed key', `${LABELS}[request.name] == "a"`],
  ['an optional computed key', `${LABELS}[?request.name].hasValue()`],
  ['a number as a key', `${LABELS}[1] == "a"`],
  ['a sum with the labels', `(${LABELS} + "a") == ""`],
  ['an optional field that is unknown', 'request.?options.hasValue()'],
  ['an optional list', 'request.userInfo.?groups == ""'],
  ['an optional field of a string', 'request.operation.?name.hasValue()'],
  ['a list that is not constant', 'request.operation in ["a", request.name]'],
  ['a search in a string', 'request.operation in request.name'],
  ['a search for a number', `1 in ${LABELS}`],
  ['an order of lists', 'request.operation < ["a"]'],
  ['a negated string', '!request.name == true'],
  ['a negative boolean', '-request.dryRun'],
  ['a string left of `&&`', 'request.operation && true'],
  ['a string right of `||`', 'true || request.operation'],
  ['a sum of booleans', 'true + request.dryRun'],
  ['a pattern', 'request.operation.matches("(")'],
  ['a method of another type', 'request.dryRun.startsWith("a")'],
  ['a computed argument', 'request.operation.startsWith(request.name)'],
  ['a loop', 'request.userInfo.groups.all(group, true)'],
  ['a map', '{} == {}'],
])('a condition with %s is left to the function', (_, source) => {
  expect(safeCondition(source, WRITES)).toBeUndefined();
});
