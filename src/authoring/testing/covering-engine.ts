/** An engine that notes which branches of its policies are reached. */

import { explainerOf } from '#authoring/simulate';
import { type CoveredExpression, createCoverage } from '#compiler/explain';
import type { Manifest } from '#compiler/manifest';
import type { CompiledPolicies } from '#engine/policy';
import type { Engine } from '#runtime/admission';
import type { CoveredPolicies } from './covered-files.ts';

export interface CoveringEngine extends Engine {
  readonly expressions: readonly CoveredExpression[];
  /** Whether something was reached for the first time since the last call. */
  takeNews(): boolean;
}

export function coveringEngine(compiled: CompiledPolicies): CoveringEngine {
  const explainer = explainerOf(compiled);
  const coverage = createCoverage(explainer);
  let hasNews = false;
  return {
    expressions: coverage.expressions,
    takeNews: () => {
      const had = hasNews;
      hasNews = false;
      return had;
    },
    admit: (phase, request, facts, work) => {
      const answer = explainer.admit(phase, request, facts, work);
      if (answer.kind === 'outcome' && coverage.add(explainer.explain(answer))) hasNews = true;
      return answer;
    },
  };
}

/** `load` makes an engine for the policies of each test file; `covered` has what they reach. */
export function coveringEngines(): {
  readonly covered: readonly CoveredPolicies[];
  readonly load: (compiled: CompiledPolicies, documents: readonly Manifest[]) => Engine;
} {
  const covered: CoveredPolicies[] = [];
  return {
    covered,
    load: (compiled, documents) => {
      const engine = coveringEngine(compiled);
      covered.push({ documents, expressions: engine.expressions });
      return engine;
    },
  };
}
