/** What Gatekeeper did with the requests of a set-up, and what `postern check` says of its import. */

import { isDeepStrictEqual } from 'node:util';
import { combinePhases, lostPatchFinder, simulate } from '#authoring/simulate';
import { admissionOf, listViolationMessages, readTestCase, readTestFile, runTest } from '#authoring/testing';
import { manifestOf } from '#compiler/manifest';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, objectAt, stringifyJson } from '#engine/values';
import { policyDocumentsOf } from '#importer/native.ts';
import { translate } from '#importer/translate.ts';
import { loadEngine } from '#runtime/admission';
import { compile } from '../compiler/prefilter/judge.ts';
import { NAMESPACES, type Request } from './gatekeeper-setups.ts';

export const VECTORS = 'test/vectors/gatekeeper.jsonl.gz';

export interface Result {
  readonly isDenied: boolean;
  /** Of an admitted request. */
  readonly isWarned?: boolean;
  /** See `storedPart`. Absent if the request is denied, or the API server finds the object invalid. */
  readonly stored?: JsonObject;
}

export interface Vector {
  readonly documents: readonly JsonObject[];
  /** With the messages of Gatekeeper's violations, whatever their actions are. */
  readonly requests: readonly (Request & { readonly expected: Result; readonly messages: readonly string[] })[];
}

/** What a mutator can change. The API server gives a Namespace its `spec` after admission. */
export function storedPart(object: JsonObject): JsonObject {
  const { labels = {}, annotations = {} } = objectAt(object, 'metadata') ?? {};
  const spec = object['kind'] === 'Namespace' ? undefined : object['spec'];
  return JSON.parse(stringifyJson({ labels, annotations, spec: spec ?? null }));
}

export interface Imported {
  /** Without those that are left out. */
  readonly documents: readonly JsonObject[];
  readonly reasons: readonly string[];
  readonly compiled: CompiledPolicies | undefined;
}

/** A team would remove what is left out from Gatekeeper too, or keep it there, so the rest is imported again. */
export function importOf(documents: readonly JsonObject[]): Imported {
  const manifests = documents.flatMap((one) => manifestOf(one).documents);
  const entries = translate(manifests);
  const refused = entries.find(({ refusal }) => refusal);
  if (!refused)
    return {
      documents,
      reasons: [],
      compiled: compile(entries.flatMap(({ policies }) => policies.flatMap(policyDocumentsOf))),
    };
  const rest = importOf(documents.filter((_, index) => manifests[index] !== refused.source.manifest));
  return { ...rest, reasons: [refused.refusal?.message ?? '', ...rest.reasons] };
}

/** The first place where two values differ; `undefined` if they are equal. */
export function differenceOf(wanted: unknown, found: unknown, path = ''): string | undefined {
  if (isDeepStrictEqual(wanted, found)) return undefined;
  const isNested = [wanted, found].every((one) => typeof one === 'object' && one !== null);
  const [left, right] = [Object(wanted), Object(found)];
  const inner = Object.keys(isNested ? { ...left, ...right } : {}).map((key) =>
    differenceOf(left[key], right[key], `${path}.${key}`),
  );
  return inner.find(Boolean) ?? `${path} is ${JSON.stringify(found)}, behind Gatekeeper ${JSON.stringify(wanted)}`;
}

/** The error of an expression only counts by its verdict. */
function withoutErrors(messages: readonly string[]): readonly string[] {
  return messages.filter((message) => !/resulted in error|failed to/.test(message));
}

/** Without an API server. A mutation must also keep its promise to the prefilter, and change nothing when it runs again. */
export async function replay({ requests }: Vector, compiled: CompiledPolicies): Promise<readonly string[]> {
  const [engine, simulation] = [loadEngine(compiled), simulate(compiled, NAMESPACES)];
  const differences: (string | undefined)[] = [];
  for (const { expected, messages, ...request } of requests.filter(
    (one) => one.expected.isDenied || one.expected.stored,
  )) {
    const file = readTestFile('vector', [{ name: 'vector', ...request, expect: { allowed: !expected.isDenied } }]);
    const test = readTestCase(file, 0, simulation);
    const result = await admissionOf(engine, test);
    if (result.kind === 'undecided') return [result.message];
    const outcome = combinePhases(result);
    const admitted = { isWarned: outcome.verdict.warnings.length > 0, stored: storedPart(result.object ?? {}) };
    const found = { isDenied: !result.allowed, ...(result.allowed && admitted) };
    const texts = listViolationMessages(outcome);
    const difference =
      differenceOf(expected, found) ??
      differenceOf(withoutErrors(messages), withoutErrors(texts), 'the messages') ??
      (await runTest(engine, test, lostPatchFinder(compiled)))[0];
    differences.push(difference && `${difference}\n  for ${JSON.stringify(request)}`);
  }
  return differences.filter((one) => one !== undefined);
}
