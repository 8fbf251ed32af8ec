/** The cluster of the playground: everything in its document. */

import { assumedCluster, clusterView, type Kinds, simulate, type WrittenImages } from '#authoring/simulate';
import { type Compilation, compilePolicies } from '#compiler/compile';
import { createExplainer, type Explainer } from '#compiler/explain';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type AccessAnswer, type AccessNeed, allPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import type { FactSource } from '#runtime/facts';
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
  readonly engine: Explainer;
  readonly kinds: Kinds;
  readonly namespaces: readonly JsonObject[];
  /** The params and the objects that look-ups can find, by `<apiVersion>/<kind>`. */
  readonly readable: Readonly<Record<string, readonly JsonObject[]>>;
  readonly facts: FactSource;
  readonly images: WrittenImages;
  /** What the authorizer was asked so far, with its answers, by their keys. */
  readonly access: ReadonlyMap<string, readonly [AccessNeed, AccessAnswer]>;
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
  const all = [...diagnostics, ...more];
  const problems = all.map((diagnostic) => problemOf(diagnostic, 'cluster'));
  if (!compiled || all.some(({ severity }) => severity === 'error')) return { documents, problems };

  // The compiler has warned that no policy finds such a param. The simulation would put it into `default`.
  const paramKinds = allPolicies(compiled).flatMap(({ paramKind }) => paramKind ?? []);
  const lacksNamespace = ({ apiVersion, kind, namespace }: Manifest): boolean =>
    namespace === '' &&
    paramKinds.some((one) => one.resource?.namespaced && one.apiVersion === apiVersion && one.kind === kind);
  const { kinds, snapshot } = simulate(
    compiled,
    documents.filter((document) => !lacksNamespace(document)).map(({ object }) => object),
  );
  const engine = createExplainer(compiled);
  if ('error' in engine) throw new Error(engine.error);
  const access = new Map<string, readonly [AccessNeed, AccessAnswer]>();
  const source = assumedCluster({ ...snapshot, images });
  const facts: FactSource = {
    images: source.images,
    answer: async (needs) => {
      const found = await source.answer(needs);
      for (const need of needs.access) {
        const answer = found.access.get(need.key);
        if (answer?.kind === 'found') access.set(need.key, [need, answer.value]);
      }
      return found;
    },
  };
  const namespaces = [...(snapshot.namespaces?.values() ?? [])];
  const readKinds = [...paramKinds, ...allPolicies(compiled).flatMap(({ lookups = [] }) => lookups)];
  const readable = Object.fromEntries(
    [...snapshot.params].filter(([type]) => readKinds.some(({ apiVersion, kind }) => type === `${apiVersion}/${kind}`)),
  );
  return { documents, problems, policies: { engine, kinds, namespaces, readable, facts, access, images } };
}
