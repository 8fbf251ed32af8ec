/** The cluster of the playground: everything in its document. */

import { clusterView, explainerOf, type WrittenImages } from '#authoring/simulate';
import { type Compilation, compilePolicies } from '#compiler/compile';
import type { Explainer } from '#compiler/explain';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import type { DocumentProblem } from './answer.ts';
import { takeImageAnswers } from './image-answers.ts';
import { problemOf } from './places.ts';
import type { FleetSituation } from './situation.ts';

export interface ConsoleCluster {
  readonly documents: readonly Manifest[];
  readonly problems: readonly DocumentProblem[];
  /** Absent when there are errors. */
  readonly policies?: ConsolePolicies;
}

export interface ConsolePolicies {
  readonly compiled: CompiledPolicies;
  readonly engine: Explainer;
  readonly images: WrittenImages;
}

function inCluster({ compiled, diagnostics }: Compilation, cluster: string): Compilation {
  try {
    return { ...(compiled ? { compiled: clusterView(compiled, { cluster, now: Date.now() }) } : {}), diagnostics };
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return { diagnostics: [...diagnostics, { severity: 'error', code: 'cluster', message: error.message }] };
  }
}

export function describeConsoleCluster({
  cluster,
  kubernetes,
  view,
}: Pick<FleetSituation, 'cluster' | 'kubernetes' | 'view'>): ConsoleCluster {
  const { documents, diagnostics, images } = takeImageAnswers(loadManifests([{ name: 'cluster', text: cluster }]));
  const { compiled, diagnostics: more } = inCluster(compilePolicies(documents, { kubernetes }), view);

  // A document that cannot be read is absent, so the compiler's warnings about the others can be false.
  const all = [...diagnostics, ...(diagnostics.some(isError) ? more.filter(isError) : more)];
  const problems = all.map((diagnostic) => problemOf(diagnostic, 'cluster'));
  if (!compiled || all.some(isError)) return { documents, problems };
  return { documents, problems, policies: { compiled, engine: explainerOf(compiled), images } };
}

function isError({ severity }: Diagnostic): boolean {
  return severity === 'error';
}
