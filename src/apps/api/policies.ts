/** Compiles policies and decides requests, with the simulation of `postern check`. */

import {
  assumedCluster,
  clusterView,
  combinePhases,
  decideThroughPhases,
  parseCluster,
  type Simulation,
  simulate,
  submit,
  warnOfDrops,
} from '#authoring/simulate';
import { compilePolicies } from '#compiler/compile';
import { findLostNamespaces, loadManifests } from '#compiler/manifest';
import { InputError, renderDiagnostic } from '#engine/diagnostics';
import { SUPPORTED_VERSIONS } from '#engine/kubernetes';
import { type CompiledPolicies, viewExpiresAt } from '#engine/policy';
import { type JsonObject, stringifyJson } from '#engine/values';
import { decide, decodeReview, type Engine, encodeReview, loadEngine, offlineImages } from '#runtime/admission';
import { answerFrom, FactError, type FactSource, type Snapshot } from '#runtime/facts';
import type * as Api from './api.d.ts';
import { encodeJson, readDecideInput, refuseUnknownField } from './input.ts';
import { type FindNamespaceDoubt, namespaceDoubtFinder } from './missing-namespace.ts';

export class UndecidedError extends Error {
  override readonly name = 'UndecidedError';

  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: a subclass inherits this method, and is then `this`.
    return isInstanceOf(this, value);
  }
}

/** Is `instanceof` as for any class, except that `UndecidedError` itself also has the errors of `undecidedByInput`. */
function isInstanceOf(errorClass: object, value: unknown): boolean {
  if (Function.prototype[Symbol.hasInstance].call(errorClass, value)) return true;
  return errorClass === UndecidedError && value instanceof Error && value.name === 'UndecidedError';
}

/** A request is undecided because of a fault in the sources. That is an `UndecidedError`, and an `InputError` too. */
function undecidedByInput(message: string): Error {
  return Object.assign(new InputError(message), { name: 'UndecidedError' });
}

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
  const simulation = simulate(compiled, [...documents.map(({ object }) => object), ...findLostNamespaces(ofYaml)]);
  const view = currentView(compiled, cluster, labels);
  return {
    warnings: [...diagnostics, ...warnOfDrops(compiled, documents)].map(renderDiagnostic),
    decide: async (object, options = {}) => decideManifest(view(), simulation, readDecideInput(object, options)),
    async review(body, phase) {
      if (typeof body === 'string') return answerReview(view(), simulation, body, phase);
      if (body instanceof Uint8Array) return answerReview(view(), simulation, new TextDecoder().decode(body), phase);
      return JSON.parse(await answerReview(view(), simulation, encodeJson(body), phase));
    },
  };
};

/** The policies as one cluster enforces them now. */
interface LoadedView {
  readonly engine: Engine;
  readonly findNamespaceDoubt: FindNamespaceDoubt;
  /** When an exception expires, in milliseconds since 1970. */
  readonly until: number;
}

/** The view is loaded again when an exception expires. */
function currentView(
  compiled: CompiledPolicies,
  cluster: string | undefined,
  labels: Api.CompileOptions['labels'],
): () => LoadedView {
  const { cluster: name } = parseCluster({ cluster, now: 0 });
  if (labels && name === undefined) throw new InputError('`labels` needs the name of the `cluster`');
  const declared = labels && name ? { [name]: { labels } } : {};
  const load = (): LoadedView => {
    const view = clusterView(compiled, { cluster, declared, now: Date.now() });
    return { engine: loadEngine(view), findNamespaceDoubt: namespaceDoubtFinder(view), until: viewExpiresAt(view) };
  };
  let loaded = load();
  return () => {
    if (Date.now() >= loaded.until) loaded = load();
    return loaded;
  };
}

async function decideManifest(
  { engine, findNamespaceDoubt }: LoadedView,
  { kinds, snapshot }: Simulation,
  test: JsonObject,
): Promise<Api.Decision> {
  const submission = submit(test, { ...kinds, onUnknownField: refuseUnknownField });
  const cluster = { ...assumedCluster(snapshot), images: NO_REGISTRIES };
  const result = await decideThroughPhases(engine, submission.request, cluster, submission);
  if (result.kind === 'undecided') {
    const isDropped = snapshot.droppedNamespaces?.includes(submission.request.namespace ?? '');
    throw isDropped ? undecidedByInput(result.message) : new UndecidedError(result.message);
  }

  const { request } = submission;
  const lacksNamespace =
    request.namespace && request.kind.kind !== 'Namespace' && !snapshot.namespaces?.has(request.namespace);
  const doubt = lacksNamespace ? await findNamespaceDoubt(request, result, cluster) : undefined;
  if (doubt) throw new UndecidedError(doubt);

  const { verdict, patch } = combinePhases(result);
  const { allowed, status, warnings } = verdict;
  return {
    allowed,
    message: status?.message,
    warnings,
    object: result.object && JSON.parse(stringifyJson(result.object)),
    ...(result.original && { defaulted: JSON.parse(stringifyJson(result.original)) }),
    patch: allowed ? JSON.parse(stringifyJson(patch)) : [],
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
