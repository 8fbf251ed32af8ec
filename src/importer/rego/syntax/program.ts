/** Indexes the rules of a template and its `libs` by their whole names, such as `data.lib.images.trusted`. */

import { once } from '#engine/values';
import { type Input, refuse } from '../../input.ts';
import type { Module, RegoRule } from './ast.ts';
import { parseModule } from './parse.ts';
import { type Globals, resolveClause } from './resolve.ts';

export interface RegoProgram {
  /** The whole name of the rule `violation`. */
  readonly entry: string;
  /** All rules of that name, with their names resolved. Throws `Unsupported`. */
  rules(name: string): readonly RegoRule[];
}

/** Parses the modules of a template. Throws `Unsupported` for a syntax error. */
export function programOf(main: Input, libs: readonly Input[]): RegoProgram {
  const template = parseModule(main);
  const rulesByName = new Map<string, (() => RegoRule)[]>();
  // For a rule `a.b.c` in the package `p`, `prefixes` has `data.p.a`, and `parents` has `data.p.a` and `data.p.a.b`.
  const prefixes = new Set<string>();
  const parents = new Set<string>();

  const globalsOf = (module: Module): Globals => ({
    module,
    hasRules: (path) => prefixes.has(path.join('.')),
    isRule: (path) => rulesByName.has(path.join('.')),
  });

  for (const module of [template, ...libs.map(parseModule)])
    for (const rule of module.rules) {
      const inPackage = ['data', ...module.packagePath];
      const name = [...inPackage, ...rule.path].join('.');
      prefixes.add([...inPackage, rule.path[0]].join('.'));
      for (let length = 1; length < rule.path.length; length++)
        parents.add([...inPackage, ...rule.path.slice(0, length)].join('.'));

      // Only a rule that is used is resolved, so that tests among the rules cannot cause a refusal.
      const rules = rulesByName.get(name) ?? [];
      rules.push(once(() => resolveRule(rule, globalsOf(module))));
      rulesByName.set(name, rules);
    }

  return {
    entry: ['data', ...template.packagePath, 'violation'].join('.'),
    rules: (name) => {
      // `a[key] := 1` and `a.b := 2` add to one object, and the first alone would lack a key.
      if (rulesByName.has(name) && parents.has(name))
        refuse(`rules with heads of different lengths define \`${name}\``);
      return (rulesByName.get(name) ?? []).map((resolved) => resolved());
    },
  };
}

function resolveRule(rule: RegoRule, globals: Globals): RegoRule {
  const [first, ...others] = rule.clauses;
  return {
    ...rule,
    clauses: [resolveClause(first, globals), ...others.map((clause) => resolveClause(clause, globals))],
  };
}
