/**
 * Translates the functions of JMESPath and of Kyverno (pkg/engine/jmespath) that CEL can express: `starts_with(a, b)`
 * becomes `a.startsWith(b)`. To add one, give it a row in `FUNCTIONS`.
 */

import { refuse } from '../../input.ts';
import { folded } from '../../ir/constants.ts';
import {
  arg,
  call,
  identifier,
  listOf,
  literal,
  local,
  mapOf,
  method,
  NULL,
  named,
  node,
  select,
  stringLiteralOf,
  TRUE,
} from '../../ir/expr.ts';
import { and, buildComparison, choose, concat, isIn, not, sizeExpr } from '../../ir/logic.ts';
import { every, filtered, keysOfMap, loop, some, valuesOfMap } from '../../ir/loops.ts';
import { like, numberInLiteral, stringOf } from '../../ir/strings.ts';
import {
  BOOL,
  DYN,
  type IrExpr,
  listType,
  NUMBER,
  type OptionalValue,
  PLAIN,
  STRING,
  type Type,
} from '../../ir/types.ts';
import {
  ABSENT,
  alwaysPresent,
  asList,
  hasType,
  optionalFieldOf,
  perBranch,
  satisfies,
  valueOrElse,
} from '../../ir/value.ts';
import { parsedConstant } from '../variables/parsed-constants.ts';
import { isFlatList, parsedList } from './parsed-list.ts';
import { regexReplaced } from './regex-replace.ts';
import { chooseResult, deepEqual, type QueryResult, resultOf } from './result.ts';

/**
 * The kinds of type that the parameters take, and the translation. Spaces separate the parameters, and `|` their
 * alternatives. An argument of unknown type always fits, and a null one makes the call fail.
 */
type Row = readonly [parameters: string, translate: (a: IrExpr, b: IrExpr, c: IrExpr, d: IrExpr) => IrExpr];

const FUNCTIONS: ReadonlyMap<string, Row> = new Map(
  Object.entries<Row>({
    length: ['string|list|map', sizeExpr],
    keys: ['map', keysOfMap],
    values: ['map', valuesOfMap],
    merge: ['map map', mergeMaps],
    contains: ['string|list string|number|bool', contains],
    starts_with: ['string string', (text, part) => method(text, 'startsWith', BOOL, part)],
    ends_with: ['string string', (text, part) => method(text, 'endsWith', BOOL, part)],
    parse_yaml: ['string', parsed],
    parse_json: ['string', (text) => (text.kind === 'literal' ? parsed(text) : parsedList(text))],
    join: ['string list', (glue, list) => method(list, 'join', STRING, glue)],
    split: ['string string', (text, glue) => method(text, 'split', listType(textType(text)), glue)],
    sort: ['list', (list) => method(list, 'sort', list.type)],
    to_upper: ['string', (text) => method(text, 'upperAscii', textType(text))],
    to_lower: ['string', (text) => method(text, 'lowerAscii', textType(text))],
    equal_fold: [
      'string string',
      (a, b) => buildComparison(method(a, 'lowerAscii', STRING), '==', method(b, 'lowerAscii', STRING)),
    ],
    replace_all: ['string string string', (text, from, to) => method(text, 'replace', STRING, from, to)],
    replace: [
      'string string string number',
      (text, from, to, count) => method(text, 'replace', STRING, from, to, count),
    ],
    trim_prefix: [
      'string string',
      (text, prefix) =>
        choose(
          method(text, 'startsWith', BOOL, prefix),
          method(text, 'substring', textType(text), sizeExpr(prefix)),
          text,
        ),
    ],
    truncate: [
      'string number',
      (text, length) =>
        choose(
          buildComparison(sizeExpr(text), '>', length),
          method(text, 'substring', textType(text), 0, length),
          text,
        ),
    ],
    regex_match: ['string string|number|scalar', (regex, text) => method(stringOf(text), 'matches', BOOL, regex)],
    regex_replace_all: [
      'string string|number|scalar string|number|scalar',
      (regex, text, to) => regexReplaced(regex, stringOf(text), stringOf(to), false),
    ],
    regex_replace_all_literal: [
      'string string|number|scalar string|number|scalar',
      (regex, text, to) => regexReplaced(regex, stringOf(text), stringOf(to), true),
    ],
    pattern_match: ['string string|number|scalar', (glob, text) => like(stringOf(text), glob)],
    label_match: [
      'map map',
      (wanted, labels) =>
        every(keysOfMap(wanted), (key) =>
          satisfies(optionalFieldOf(alwaysPresent(labels), key), (label) =>
            buildComparison(label, '==', select(wanted, key)),
          ),
        ),
    ],
    add: ['number number', (a, b) => arithmetic(a, '+', b)],
    subtract: ['number number', (a, b) => arithmetic(a, '-', b)],
    multiply: ['number number', (a, b) => arithmetic(a, '*', b)],
    divide: ['number|string number|string', divide],
  }),
);

/** The functions that take or return null, and so work on a `OptionalValue`. */
const NULLABLE: ReadonlyMap<string, (first: OptionalValue, ...more: readonly OptionalValue[]) => OptionalValue> =
  new Map(
    Object.entries({
      not_null: (...values: readonly OptionalValue[]) =>
        values.reduceRight((fallback, value) => chooseResult(value.present, value, fallback)),
      to_string: (value: OptionalValue) => alwaysPresent(valueOrElse({ ...value, expr: stringOf(value.expr) }, 'null')),
      type: (value: OptionalValue) =>
        alwaysPresent(valueOrElse({ ...value, expr: perBranch(value.expr, typeName) }, 'null')),
      to_array: (value: OptionalValue) =>
        alwaysPresent(choose(value.present, asList(value.expr), listOf([call('dyn', NULL.type, null)]))),
      to_number: (value: OptionalValue) =>
        value.expr.type.kind === 'number'
          ? value
          : {
              expr: numberOf(value.expr),
              present: satisfies(value, (expr) => isDecimalText(stringOf(expr))),
            },
    }),
  );

/**
 * Translates a call. The arguments are evaluated only for a known function, so that an unknown one is the reason of the
 * refusal. Throws `Unsupported`, also for arguments of the wrong number or type.
 */
export function callFunction(name: string, evaluateArgs: () => readonly QueryResult[]): QueryResult {
  if (name.startsWith('time_')) refuse(`\`${name}\` has no translation: a native policy has no clock`);

  const row = FUNCTIONS.get(name) ?? NULLABLE.get(name) ?? refuse(`the function \`${name}\` has no translation to CEL`);
  const args = evaluateArgs();
  if (typeof row === 'function')
    return resultOf(row(args[0] ?? refuse(`\`${name}\` needs an argument`), ...args.slice(1)), ...args);

  const parameters = row[0].split(' ');
  // Only `contains` takes null, as the item that it looks for.
  const needle = name === 'contains' ? args[1] : undefined;
  const valid = and(...args.flatMap((argument) => [argument.valid, argument === needle ? TRUE : argument.present]));
  if (valid.value === false) return { ...resultOf(ABSENT), valid };

  const kinds = args.map(({ expr }) => expr.type.kind);
  if (
    kinds.length !== parameters.length ||
    kinds.some((kind, index) => kind !== 'dyn' && !parameters[index]?.includes(kind))
  )
    refuse(`\`${name}(${kinds.join(', ')})\` has no translation to CEL`);

  const [a = NULL, b = NULL, c = NULL, d = NULL] = args.map(({ expr }) => expr);
  const expr = perBranch(a, (first) => folded(row[1](first, b, c, d)));
  const isReadable = name === 'parse_json' && a.kind !== 'literal' ? isFlatList(a) : TRUE;
  return { expr: needle ? and(needle.present, expr) : expr, present: TRUE, found: TRUE, valid: and(valid, isReadable) };
}

/** Builds the condition that a text is a decimal number. */
export function isDecimalText(text: IrExpr): IrExpr {
  if (text.kind === 'literal') return literal(numberInLiteral(text) !== undefined);
  return method(text, 'matches', BOOL, '^[-+]?[0-9]*[.]?[0-9]+([eE][-+]?[0-9]+)?$');
}

function parsed(text: IrExpr): IrExpr {
  return literal(
    parsedConstant(stringLiteralOf(text) ?? refuse('CEL cannot parse YAML: only a constant is translated')),
  );
}

/** The names that JMESPath gives to types, each with the name in CEL. Any other value is a number. */
const TYPE_NAMES = { string: 'string', boolean: 'bool', array: 'list', object: 'map' } as const;

/** Translates `type()` of a value that is not null. */
function typeName(value: IrExpr): IrExpr {
  const { kind } = value.type;
  if (kind === 'virtual') refuse('this variable can only be read by field');

  const isOf = (name: string): IrExpr =>
    kind === 'dyn' || (kind === 'scalar' && name === 'string')
      ? buildComparison(call('type', DYN, value), '==', identifier(name))
      : literal(kind === name);

  return Object.entries(TYPE_NAMES).reduceRight(
    (otherwise, [name, inCel]) => choose(isOf(inCel), literal(name), otherwise),
    literal('number'),
  );
}

/** Converts a text to a number. `arithmetic` says why it is wrapped in `dyn`. */
function numberOf(text: IrExpr): IrExpr {
  const number = numberInLiteral(text);
  return number === undefined ? call('dyn', NUMBER, call('double', NUMBER, text)) : literal(number);
}

/** Converts a number to a double, for an operand of `arithmetic`. */
function doubleOf(number: IrExpr): IrExpr {
  if (Number.isSafeInteger(number.value)) return identifier(`${number.value}.0`, NUMBER);
  // Each `dyn` around a number here hides a double.
  return number.kind === 'call' && number.name === 'dyn' && number.type === NUMBER
    ? arg(number, 0)
    : call('double', NUMBER, number);
}

function textType({ type }: IrExpr): Type {
  return type.isPlain ? PLAIN : STRING;
}

function contains(whole: IrExpr, part: IrExpr): IrExpr {
  return choose(
    hasType(whole, 'string'),
    method(whole, 'contains', BOOL, part),
    some(whole, (item) => deepEqual(item, part)),
  );
}

/** Translates `merge`, in which the entries of `second` win. */
function mergeMaps(first: IrExpr, second: IrExpr): IrExpr {
  const key = local('key', PLAIN);
  const keys = concat(
    filtered(keysOfMap(first), (name) => not(isIn(name, second))),
    keysOfMap(second),
  );
  const entry = mapOf([[key, choose(isIn(key, second), select(second, key), select(first, key))]]);
  return named('merged', loop('transformMapEntry', keys, [local('i', NUMBER), key], [entry], { kind: 'map' }));
}

/**
 * Builds an operation on two numbers or quantities, as doubles, since JMESPath has no other numbers. The result is
 * wrapped in `dyn`, because only then does CEL compare it with an int.
 */
function arithmetic(left: IrExpr, operator: string, right: IrExpr): IrExpr {
  const operands = [left, right].map((operand) =>
    operand.type.isQuantity ? method(call('quantity', DYN, operand), 'asApproximateFloat', NUMBER) : doubleOf(operand),
  );
  return call('dyn', NUMBER, node('operator', operator, operands, NUMBER));
}

function divide(left: IrExpr, right: IrExpr): IrExpr {
  const isRatio =
    [left, right].every(({ type }) => type.isQuantity) || [left, right].every(({ type }) => type.kind === 'number');
  return isRatio ? arithmetic(left, '/', right) : refuse('`divide` is translated for two numbers or two quantities');
}
