/** CEL vectors as conditions that a whole API server can answer: it shows no values, only whether a validation holds. */

import { compileExpression } from '#compiler/compile';
import { CelError, planProgram } from '#engine/cel/runtime.ts';
import { knownVersion, versionRulesOf } from '#engine/kubernetes';
import { languageOf } from '#engine/policy/compiled/load-policies.ts';
import { SLOTS } from '#engine/policy/evaluation/environment.ts';
import { AuthorizerValue } from '#engine/policy/library';
import { goJson, parseJson } from '#engine/values';
import type { CelCase } from './cel.ts';

export interface Probe {
  readonly condition: string;
  /** JSON: what the condition reads as `object.vars`. */
  readonly vars: string;
}

/** A condition that is true where the expression has the value of the vector. */
export function probeOf({ expr, vars, expect }: CelCase): Probe {
  const test = `dyn(${expr}${expr.includes('//') ? '\n' : ''}) == ${literalOf(expect.value)}`;
  // Loops give the variables their names. That of `object` is the innermost, since it hides the real one.
  const names = [...new Set(['object', ...Object.keys(vars)])].filter((name) => expr.includes(name));
  const condition = names.reduce((inner, name) => `[object.vars.${name}].all(${name}, ${inner})`, test);
  return { condition, vars: goJson(Object.fromEntries(names.map((name) => [name, vars[name] ?? null]))) };
}

/** Conditions with the differences of versions before 1.36 that docs/maintainers/rare-cases.md lists as not followed. */
export const NOT_FOLLOWED = /%[.\d]*e|http:..(\[a|a:1:2)|a valid label key/;

/** postern's outcome for an administrator, in the form of `outcomesOn`. */
export function outcomeIn(version: string, { condition, vars }: Probe): string {
  const compiled = compileExpression(condition, 'validation', { params: false, variables: [] });
  if (!compiled.ok) return 'refused';
  const program = planProgram(compiled.code, {
    ...languageOf(versionRulesOf({ kubernetes: knownVersion(version) })),
    slots: SLOTS,
  });
  if ('error' in program) throw new Error(program.error);
  const authorizer = new AuthorizerValue({ check: () => ({ decision: 'Allow' }) }, {});
  const values = { object: { vars: parseJson(vars) }, authorizer };
  const { value } = program.evaluate(
    SLOTS.map((name) => values[name as keyof typeof values] ?? null),
    1_000_000,
  );
  return value instanceof CelError ? `error: ${value.message}` : String(value);
}

/** A tagged value as CEL; null for one that has no literal. */
function literalOf(tagged: unknown): string {
  const [[tag, value] = []] = Object.entries(tagged ?? {});
  switch (tag) {
    case 'bool':
    case 'string':
      return `dyn(${JSON.stringify(value)})`;
    case 'int':
    case 'uint':
    case 'double':
    case 'duration':
    case 'timestamp':
      return `dyn(${tag}("${value}"))`;
    case 'bytes':
      return `dyn(b"${Buffer.from(value, 'base64').toString('hex').replace(/../g, '\\x$&')}")`;
    case 'list':
      return `dyn([${value.map(literalOf)}])`;
    case 'map':
      return `dyn({${value.map((entry: unknown[]) => entry.map(literalOf).join(': '))}})`;
    case 'optional':
      return value === null ? 'dyn(optional.none())' : `dyn(optional.of(${literalOf(value)}))`;
    default:
      return 'dyn(null)';
  }
}
