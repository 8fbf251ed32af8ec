/**
 * Evaluates CEL that does not depend on the request, at compile time. policy-trees.ts folds params and constant
 * variables with it, and the translation and the passes fold calls such as `'a/'.endsWith('/')`.
 *
 * It runs postern's own CEL engine by the rules of the cluster's Kubernetes version, so that a folded value is the one
 * that the policy would compute.
 */
import { compileIn } from '#compiler/compile/expressions/compile-expression.ts';
import { wholeLanguage } from '#compiler/compile/versions/language-features.ts';
import { type Env, types } from '#engine/cel';
import { CelError, type Evaluation, type Program, planProgram, type Result, type Value } from '#engine/cel/runtime.ts';
import { knownVersion, minorOf, versionRulesOf } from '#engine/kubernetes';
import { languageOf, PER_CALL_LIMIT } from '#engine/policy';
import { simplify } from './passes/simplify.ts';
import { constant, ident, mapArgs, type Node, node } from './tree/node.ts';
import { hasLiteral } from './tree/text.ts';

/** Evaluates constant CEL at compile time. Its functions can throw `OutOfWork`. */
export interface ConstantEvaluator {
  /** The Kubernetes version whose rules it evaluates by. */
  readonly version: string;
  /** The minor number of the cluster's Kubernetes version, such as 36. It limits the CEL that a filter may use. */
  readonly minor: number;
  /** The switches for what CEL does differently in that version. */
  readonly dialect: Env['dialect'];
  /** Evaluates a tree with these values for its names. Returns `undefined` if it does not compile with only those. */
  evaluate(tree: Node, env: Env, names: Readonly<Record<string, Value>>): Evaluation | undefined;
  /**
   * Evaluates a call whose arguments are all constants. The result can be a `CelError`. Returns `undefined` for any
   * other node, or if the call does not compile.
   */
  call(tree: Node): Result | undefined;
  /** Simplifies a condition. If it has no loop, such calls are first replaced with their results. */
  folded(condition: Node): Node;
}

/**
 * Creates an evaluator for a version such as `1.36`. It caches its compiled calls, so prefer the shared ones of
 * `evaluatorIn` in binding-filter.ts.
 */
export function constantEvaluatorFor(kubernetes: string): ConstantEvaluator {
  const { typedData: _, ...language } = languageOf(versionRulesOf({ kubernetes: knownVersion(kubernetes) }));
  const compileProgram = (text: string, env: Env, slots: readonly string[]): Program | undefined => {
    const compiled = compileIn(env, text, [], slots);
    const program = compiled.ok ? planProgram(compiled.code, { ...language, slots }) : undefined;
    return program && 'evaluate' in program ? program : undefined;
  };

  // A call is compiled once with variables for its arguments, such as `a0.startsWith(a1)`, and run for many values.
  const programs = new Map<string, Program | undefined>();
  const call = (tree: Node): Result | undefined => {
    if (!['call', 'method'].includes(tree.kind) || tree.args.some(({ kind }) => kind !== 'const')) return undefined;
    const slots = tree.args.map((_, index) => `a${index}`);
    const { text } = node({ ...tree, args: slots.map(ident) });
    if (!programs.has(text)) {
      const variables = new Map(slots.map((name) => [name, types.DYN]));
      programs.set(text, compileProgram(text, { ...wholeLanguage(), variables }, slots));
    }

    const values = tree.args.map(({ value }) => value);
    return programs.get(text)?.evaluate(values, PER_CALL_LIMIT).value;
  };

  // Folds calls from the leaves up. It keeps `dyn(…)`, which the type checker needs, and calls that fail.
  const fold = (tree: Node): Node => {
    const inner = tree.height > 0 ? tree : mapArgs(tree, fold);
    const value = inner.name === 'dyn' ? undefined : call(inner);
    return value === undefined || value instanceof CelError || !hasLiteral(value) ? inner : constant(value);
  };

  return {
    version: kubernetes,
    minor: minorOf(kubernetes),
    dialect: language.dialect ?? {},
    evaluate: ({ text }, env, names) =>
      compileProgram(text, env, Object.keys(names))?.evaluate(Object.values(names), PER_CALL_LIMIT),
    call,
    folded: (condition) => simplify(fold(condition)),
  };
}
