/** Kyverno's CLI against the imports of its CEL kinds, and of rules that rewrite images. */
import { isDeepStrictEqual } from 'node:util';
import { diff } from '#engine/jsonpatch';
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { normalised, type Situation } from '../importer/imported-engine.ts';
import { type Random, random } from '../support/random.ts';
import type { Finding } from './finding.ts';
import { apply, firstDifference, losesPatch, nameOf, sorted } from './kyverno.ts';
import {
  type Documents,
  IMAGES,
  mutatingDocuments,
  NAMESPACES,
  rewritingDocuments,
  validatingDocuments,
} from './kyverno-cel-policies.ts';
import { randomObject } from './kyverno-objects.ts';

const BATCH = 40;

/** Compares `count` policies. Half of them validate. */
export async function fuzzKyvernoCel(seed: number, count: number, kyverno: string): Promise<readonly Finding[]> {
  const source = random(seed);
  const findings: Finding[] = [];
  for (let done = 0; done < count; done += BATCH) {
    const names = Array.from({ length: Math.min(BATCH, count - done) }, (_, index) => `p${index}`);
    const mutating = names.splice(0, Math.ceil(names.length / 2));
    const rewriting = mutating.splice(0, Math.floor(mutating.length / 2));
    findings.push(
      ...(await compareVerdicts(names, source, kyverno)),
      ...(await comparePatches(mutating, mutatingDocuments, source, kyverno)),
      ...(await comparePatches(rewriting, rewritingDocuments, source, kyverno)),
    );
  }
  return findings;
}

function podsFor(prefix: string, count: number, source: Random): readonly JsonObject[] {
  return Array.from({ length: count }, (_, index) => {
    const pod = randomObject('Pod', `${prefix}-${index}`, source.pick(Object.keys(NAMESPACES)), source);
    const containers = objectsAt(pod, 'spec', 'containers').map((one) => ({ ...one, image: source.pick(IMAGES) }));
    return normalised({ ...pod, spec: { ...objectAt(pod, 'spec'), containers } });
  });
}

function creationOf(object: JsonObject): Situation {
  return { object, namespaceLabels: NAMESPACES[stringAt(object, 'metadata', 'namespace')] ?? {} };
}

/** Kyverno 1.17 reports audit annotations only where a validation fails. */
async function compareVerdicts(names: readonly string[], source: Random, kyverno: string): Promise<readonly Finding[]> {
  if (names.length === 0) return [];
  const policies = names.map((name) => validatingDocuments(name, source));
  const objects = podsFor('pod', 16, source);
  const { denied, annotations } = await apply(
    kyverno,
    policies.flatMap(({ judged }) => judged),
    objects,
    undefined,
    NAMESPACES,
  );

  return policies.flatMap(({ imported }, index) =>
    firstDifference(imported, objects, (engine, object) => {
      const key = `${names[index]} ${nameOf(object)}`;
      const { verdict } = engine('validate', creationOf(object));
      const wanted = annotations.get(key);
      const areSame = !wanted || isDeepStrictEqual(notesIn(verdict.auditAnnotations), notesIn(wanted));
      return verdict.allowed === denied.has(key) || !areSame ? JSON.stringify([verdict, wanted]) : undefined;
    }),
  );
}

/** The API server puts the name of the policy before each key. */
function notesIn(annotations: JsonObject): readonly string[] {
  return Object.entries(annotations)
    .flatMap(([key, value]) => /note\d$/.exec(key)?.map((note) => `${note}: ${value}`) ?? [])
    .sort();
}

async function comparePatches(
  names: readonly string[],
  documentsOf: (name: string, source: Random) => Documents,
  source: Random,
  kyverno: string,
): Promise<readonly Finding[]> {
  if (names.length === 0) return [];
  const cases = names.map((name) => ({ name, ...documentsOf(name, source), objects: podsFor(name, 6, source) }));
  const { denied, patched, skipped } = await apply(
    kyverno,
    cases.flatMap(({ judged }) => judged),
    cases.flatMap(({ objects }) => objects),
    undefined,
    NAMESPACES,
  );

  return cases.flatMap(({ name, imported, objects }) =>
    firstDifference(imported, objects, (engine, object) => {
      if (skipped.includes(name)) return 'Kyverno refuses the policy';
      const outcome = engine('mutate', creationOf(object));
      if (outcome.verdict.allowed === denied.has(`${name} ${nameOf(object)}`)) return JSON.stringify(outcome.verdict);

      const wanted = patched.findLast((one) => nameOf(one) === nameOf(object)) ?? object;
      const changes = diff(sorted(normalised(wanted)), sorted(normalised(outcome.object ?? object)));
      if (changes.length > 0) return JSON.stringify(changes);
      return losesPatch(imported, creationOf(object), outcome) ? 'a prefilter would lose this' : undefined;
    }),
  );
}
