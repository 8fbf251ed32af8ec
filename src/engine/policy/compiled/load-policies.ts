/** Loads compiled policies. The data can come from anywhere, and is checked. */

import {
  type Evaluation,
  functionTable,
  type ProgramOptions,
  planProgram,
  standardLibraries,
  type Value,
} from '#engine/cel/runtime.ts';
import { type ClusterVersion, clusterVersion, minorOf, type VersionRules, versionRulesOf } from '#engine/kubernetes';
import { isList, once } from '#engine/values';
import { SLOTS } from '../evaluation/environment.ts';
import type { CountedProgram, Planner } from '../evaluation/expression.ts';
import { isTyped } from '../evaluation/typed-data.ts';
import { typedEquality } from '../evaluation/typed-equality.ts';
import { CannotDecide } from '../facts/needs.ts';
import { extensionLibraries } from '../library/extensions.ts';
import { jsonPatch, kubernetesLibraries } from '../library/index.ts';
import type { ServedResource } from '../matching/equivalents.ts';
import { patchStructs } from '../mutating/object-values.ts';
import { decidingVersion, statedVersion } from './deciding-version.ts';
import { decodePolicies } from './format.ts';
import { type PolicySet, policySet } from './policy-set.ts';
import { withoutGroups } from './view.ts';

export interface LoadOptions {
  /** Resources that the cluster serves under several names, besides the custom resources of the bundle. */
  readonly equivalents?: readonly (readonly ServedResource[])[];
  /** The cluster has only the custom resources of the bundle. By default it can have others. */
  readonly isWholeCluster?: boolean;
  /** The version of Kubernetes that decides; by default the one that the policies were compiled for. */
  readonly version?: ClusterVersion;
  /** Makes each program when a request needs it. A request that needs one that cannot run is then not decided. */
  readonly lazy?: boolean;
  /**
   * Evaluates validating policies with a `Deny` binding first, and stops at a denial. Every verdict is the same, but a denial lacks the
   * warnings and audit annotations of the other policies.
   */
  readonly stopsAtDenial?: boolean;
  /** Gets each evaluation of an expression when it is complete. For explanations only: it keeps everything in memory. */
  readonly observe?: (evaluated: EvaluatedCode) => void;
  /** Runs each evaluation of an expression. It may throw `CannotDecide`. */
  readonly around?: (slots: EvaluatedCode['slots'], evaluate: () => Evaluation) => Evaluation;
}

export interface EvaluatedCode {
  readonly code: unknown;
  /** The values of the names. */
  readonly slots: readonly (Value | undefined)[];
  readonly evaluation: Evaluation;
}

/** Programs by their rules and code: each entry of a webhook configuration loads a part of the same bundle. */
const programs = new Map<string, WeakMap<object, CountedProgram>>();

/** Says which expression cannot run, and why. */
class InvalidCode extends CannotDecide {}

/**
 * The policy set, or the error of data that cannot be used. Unless it is `lazy`, every expression and schema of the set can run.
 * Data that is not a view (`viewOf`) is loaded with the bindings of all groups, and without exceptions.
 */
export function loadPolicies(data: unknown, options: LoadOptions = {}): PolicySet | { readonly error: string } {
  const compiled = decodePolicies(data);
  if ('error' in compiled) return compiled;
  const { equivalents = [], isWholeCluster = false, lazy = false, stopsAtDenial = false, observe, around } = options;
  const { version = clusterVersion(statedVersion(compiled)) ?? { kubernetes: decidingVersion(compiled) } } = options;
  const rules = versionRulesOf(version);
  const known = programsOf(rules);
  const language = once(() => languageOf(rules));
  const plan: Planner = (code, field) => {
    const planned = isList(code) ? known.get(code) : undefined;
    if (planned) return planned;
    const program = planProgram(code, { ...language(), slots: SLOTS });
    if ('error' in program) throw new InvalidCode(`the code of ${field} cannot run: ${program.error}`);
    if (isList(code)) known.set(code, program);
    return program;
  };
  const wrapped = around ? surrounded(plan, around) : plan;
  let isObserved = true;
  const unobserved: PolicySet['unobserved'] = (run) => {
    isObserved = false;
    try {
      return run();
    } finally {
      isObserved = true;
    }
  };
  try {
    const set = policySet(
      withoutGroups(compiled),
      rules,
      { declared: equivalents, isWholeCluster, minor: minorOf(version.kubernetes), stopsAtDenial, unobserved },
      observe ? observed(wrapped, (one) => isObserved && observe(one)) : wrapped,
    );
    if (!lazy) set.loadAll();
    return set;
  } catch (thrown) {
    if (thrown instanceof InvalidCode || thrown instanceof RangeError) return { error: thrown.message };
    throw thrown;
  }
}

/** What the programs of all expressions share in a version. */
export function languageOf(rules: VersionRules): Omit<ProgramOptions, 'slots'> {
  return {
    functions: functionTable([...standardLibraries, ...kubernetesLibraries, ...extensionLibraries, jsonPatch], rules),
    structs: patchStructs,
    dialect: rules,
    ...(rules.typedObjects ? { typedData: { isTyped, equality: typedEquality } } : {}),
  };
}

function surrounded(plan: Planner, around: NonNullable<LoadOptions['around']>): Planner {
  return (code, field) => {
    const program = plan(code, field);
    return { evaluate: (slots, limit, work) => around(slots, () => program.evaluate(slots, limit, work)) };
  };
}

function observed(plan: Planner, observe: NonNullable<LoadOptions['observe']>): Planner {
  return (code, field) => {
    const program = plan(code, field);
    return {
      evaluate: (slots, limit, work) => {
        const evaluation = program.evaluate(slots, limit, work);
        observe({ code, slots, evaluation });
        return evaluation;
      },
      repeated: (slots, evaluation) => observe({ code, slots, evaluation }),
    };
  };
}

/** Versions with the same rules share their programs. */
function programsOf(rules: VersionRules): WeakMap<object, CountedProgram> {
  const key = JSON.stringify(rules);
  const known = programs.get(key) ?? new WeakMap<object, CountedProgram>();
  programs.set(key, known);
  return known;
}
