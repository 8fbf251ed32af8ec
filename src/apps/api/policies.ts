/** Compiles policies and decides requests, with the simulation of `postern check`. */

import type { Judge } from '#authoring/check/judge/judge.ts';
import { clusterView, parseCluster, type Simulation, simulate, warnOfDrops } from '#authoring/simulate';
import { compilePolicies } from '#compiler/compile';
import { findLostNamespaces, loadManifests } from '#compiler/manifest';
import { InputError, renderDiagnostic } from '#engine/diagnostics';
import { SUPPORTED_VERSIONS } from '#engine/kubernetes';
import { type CompiledPolicies, viewExpiresAt } from '#engine/policy';
import { type JsonObject, once } from '#engine/values';
import { decide, decodeReview, type Engine, encodeReview, loadEngine, offlineImages } from '#runtime/admission';
import { answerFrom, FactError, type FactSource, type Snapshot } from '#runtime/facts';
import type * as Api from './api.d.ts';
import { decideRequest, libraryJudge } from './decide.ts';
import { encodeJson, readDecideInput } from './input.ts';
import { UndecidedError } from './undecided-error.ts';

const NO_REGISTRIES = offlineImages('`decide` and `review` call no registry, but `createWebhook` does');

export const compile: typeof Api.compile = (sources, { kubernetes, cluster, labels } = {}) => {
  if (kubernetes !== undefined && !SUPPORTED_VERSIONS.some((known) => known === kubernetes))
    throw new InputError(`kubernetes must be one of ${SUPPORTED_VERSIONS.join(', ')}`);
  const files = Object.entries(typeof sources === 'string' ? { 'policies.yaml': sources } : sources);
  if (files.some(([, text]) => typeof text !== 'string'))
    throw new InputError('sources must be strings: read files as utf8');
  const { documents, diagnostics: ofYaml } = loadManifests(files.map(([name, text]) => ({ name, text })));
  const { compiled, diagnostics: ofPolicies } = compilePolicies(documents, kubernetes ? { kubernetes } : {});
  const diagnostics = [...ofYaml, ...ofPolicies];
  const errors = diagnostics.filter(({ severity }) => severity === 'error');
  if (!compiled || errors.length > 0) throw new InputError(errors.map(renderDiagnostic).join('\n'));
  if (compiled.validating.length + compiled.mutating.length === 0) throw new InputError('the sources have no policy');
  const objects = [...documents.map(({ object }) => object), ...findLostNamespaces(ofYaml)];
  const simulation = simulate(compiled, objects);
  const { droppedNamespaces = [] } = simulation.snapshot;
  const view = currentView(compiled, objects, cluster, labels);
  return {
    warnings: [...diagnostics, ...warnOfDrops(compiled, documents)].map(renderDiagnostic),
    async decide(object, options = {}) {
      const { judge, policies } = view();
      return decideRequest(judge(), policies, readDecideInput(object, options), droppedNamespaces);
    },
    async review(body, phase) {
      if (typeof body === 'string') return answerReview(view(), simulation, body, phase);
      if (body instanceof Uint8Array) return answerReview(view(), simulation, new TextDecoder().decode(body), phase);
      return JSON.parse(await answerReview(view(), simulation, encodeJson(body), phase));
    },
  };
};

/** The policies as one cluster enforces them now. */
interface LoadedView {
  readonly policies: CompiledPolicies;
  readonly engine: Engine;
  /** Only `decide` needs it, so it is made at the first call. */
  judge(): Judge;
  /** When an exception expires, in milliseconds since 1970. */
  readonly until: number;
}

/** The view is loaded again when an exception expires. */
function currentView(
  compiled: CompiledPolicies,
  objects: readonly JsonObject[],
  cluster: string | undefined,
  labels: Api.CompileOptions['labels'],
): () => LoadedView {
  const { cluster: name } = parseCluster({ cluster, now: 0 });
  if (labels && name === undefined) throw new InputError('`labels` needs the name of the `cluster`');
  const declared = labels && name ? { [name]: { labels } } : {};
  const load = (): LoadedView => {
    const view = clusterView(compiled, { cluster, declared, now: Date.now() });
    const engine = loadEngine(view);
    return {
      policies: view,
      engine,
      judge: once(() => libraryJudge(view, engine, objects, NO_REGISTRIES)),
      until: viewExpiresAt(view),
    };
  };
  let loaded = load();
  return () => {
    if (Date.now() >= loaded.until) loaded = load();
    return loaded;
  };
}

async function answerReview(
  { engine }: LoadedView,
  { snapshot }: Simulation,
  body: string,
  phase: string,
): Promise<string> {
  if (phase !== 'mutate' && phase !== 'validate') throw new InputError('the phase must be `mutate` or `validate`');
  const review = decodeReview(body);
  if (!('request' in review)) throw new InputError(review.message);
  const decided = await decide({ engine, phase, request: review.request, source: factsOf(snapshot) });
  if (decided.kind === 'undecided') throw new UndecidedError(decided.message);
  return encodeReview(review, decided.outcome);
}

/** A real request's namespace exists. To call it "not found" would admit the request under `failurePolicy: Ignore`. */
function factsOf(snapshot: Snapshot): FactSource {
  return {
    images: NO_REGISTRIES,
    answer: async (needs) => {
      const missing = needs.namespaces.find((name) => !snapshot.namespaces?.has(name));
      if (missing !== undefined) throw new FactError('not-covered', `the sources have no Namespace \`${missing}\``);
      return answerFrom(snapshot, needs);
    },
  };
}
