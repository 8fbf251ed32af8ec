/**
 * Parses constant YAML and JSON during the import. CEL cannot parse either, so where Kyverno parses a constant, the
 * policy gets the value.
 */
import { readYaml } from '#compiler/manifest';
import { parse } from '#engine/cel';
import { Double, isList, isObject, type Json, objectAt, objectsAt, stringAt } from '#engine/values';
import { refuse } from '../../input.ts';
import { call, literal } from '../../ir/expr.ts';
import { printCel } from '../../ir/print.ts';
import { DYN } from '../../ir/types.ts';

/** Parses YAML or JSON as sigs.k8s.io/yaml does, for kubectl and for Kyverno. Throws `Unsupported`. */
export function parsedConstant(text: string): Json {
  const { documents, diagnostics } = readYaml({ name: '', text });
  const [fault] = diagnostics;
  return fault ? refuse(`a constant cannot be parsed: ${fault.message}`) : (documents[0]?.value ?? null);
}

const STRING = /[rR]?(?:"""[\s\S]*?"""|'''[\s\S]*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')/.source;
const PARSING = new RegExp(
  `(?<![\\w.])(?:yaml\\.parse|json\\.unmarshal)\\(\\s*(${STRING}|variables\\.\\w+)\\s*\\)`,
  'g',
);

/**
 * Replaces the parsing of constants in CEL: `yaml.parse('a: 1')` becomes `dyn({"a": 1.0})`, also for a variable of
 * `policy` that is a string. Other calls stay, and do not compile.
 */
export function withParsedConstants(cel: string, policy: Json): string {
  // Not `replaceInCode`: it cuts the text at each string, and this pattern must span the string argument.
  return cel.replace(PARSING, (whole, argument: string) => {
    const variables = objectsAt(objectAt(policy, 'spec'), 'variables');
    const variable = variables.find((declared) => `variables.${stringAt(declared, 'name')}` === argument);
    const result = parse(variable ? stringAt(variable, 'expression') : argument);
    const text = 'issues' in result || result.parsed.expr.kind !== 'const' ? undefined : result.parsed.expr.value;
    return typeof text === 'string' ? printCel(call('dyn', DYN, literal(withDoubles(parsedConstant(text))))) : whole;
  });
}

/**
 * Turns each number into a double. Go reads each number of JSON as a double, and CEL does no arithmetic between a
 * double and an int.
 */
function withDoubles(value: Json): Json {
  if (typeof value === 'number') return new Double(value);
  if (isList(value)) return value.map(withDoubles);
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withDoubles(item)]));
}
