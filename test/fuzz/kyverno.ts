/** Random policies and objects: Kyverno's own engine (`kyverno apply`) against the policies that `postern import` makes of them. */

import { execFile } from 'node:child_process';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parseAllDocuments, stringify } from 'yaml';
import { diff } from '#engine/jsonpatch';
import { isList, isObject, type Json, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { settings } from '../importer/documents.ts';
import { engineFor, normalised } from '../importer/imported-engine.ts';
import { condaPrograms } from '../support/conda.ts';
import { type Random, random } from '../support/random.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import type { Finding } from './finding.ts';
import { randomObject, WIDGETS } from './kyverno-objects.ts';
import { CONFIG_MAP, mutatingPolicy, validatingPolicy } from './kyverno-rules.ts';

export async function kyvernoCommand(): Promise<string | undefined> {
  const programs = await condaPrograms('kyverno-cli=1.17.1');
  return programs && join(programs, 'kyverno');
}

const BATCH = 50;

/** Kyverno finds the policy invalid, or the import refuses it by design. Any other refusal is a finding. */
const NOT_COMPARABLE =
  /^Kyverno refuses|inside `=\(…\)`|`divide` is translated|for Pods or workloads only|whether the earlier rule/;

export interface Fuzzed {
  readonly findings: readonly Finding[];
  /** The number of policies that could not be compared. */
  readonly skipped: number;
}

/** Compares `count` policies, a fifth of them mutating. Every second batch of requests are updates. */
export async function fuzzKyverno(seed: number, count: number, kyverno: string): Promise<Fuzzed> {
  const source = random(seed);
  const findings: Finding[] = [];
  for (let done = 0; done < count; done += BATCH) {
    const names = Array.from({ length: Math.min(BATCH, count - done) }, (_, index) => `p${index}`);
    const mutating = names.splice(0, Math.ceil(names.length / 5));
    const oldLabels =
      done % (2 * BATCH) === 0 ? undefined : { app: source.pick(['web', 'db']), env: source.pick(['dev', 'prod']) };
    findings.push(
      ...(await compareVerdicts(names, source, kyverno, oldLabels)),
      ...(await comparePatches(mutating, source, kyverno, oldLabels)),
    );
  }
  const real = findings.filter(({ what }) => !NOT_COMPARABLE.test(what));
  return { findings: real, skipped: findings.length - real.length };
}

async function compareVerdicts(
  names: readonly string[],
  source: Random,
  kyverno: string,
  oldLabels?: JsonObject,
): Promise<readonly Finding[]> {
  const policies = names.map((name) => validatingPolicy(name, source));
  const objects = Array.from({ length: 20 }, (_, index) =>
    randomObject(
      source.pick(['Pod', 'Pod', 'Pod', 'Widget', 'Widget', 'Deployment', 'CronJob']),
      `pod${index}`,
      source.pick(['default', 'kube-system', 'test-a', 'shop']),
      source,
    ),
  );
  const { denied, skipped } = await apply(kyverno, policies.flat(), objects, oldLabels);
  const params = [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings', namespace: 'default' }, data: CONFIG_MAP },
  ];
  return policies.flatMap((documents, index) =>
    firstDifference(documents, objects, (engine, object) => {
      if (skipped.includes(names[index])) return 'Kyverno refuses the policy';
      const { verdict } = engine('validate', { ...changeOf(object, oldLabels), params });
      if (verdict.allowed !== denied.has(`${names[index]} ${nameOf(object)}`)) return undefined;
      return isErrorSince118(verdict, documents, object) ? undefined : JSON.stringify(verdict);
    }),
  );
}

/**
 * Whether the import denies for a field that one of several containers lacks in the `deny` of a `foreach`. The CLI 1.17
 * skips such an element unless it is the last. Later versions deny, as test/cluster/kyverno/odd-requests.ts shows.
 */
function isErrorSince118(verdict, documents: readonly JsonObject[], object: JsonObject): boolean {
  const isMissingField = !verdict.allowed && JSON.stringify(verdict).includes('a field that the rule reads is missing');
  const deniesInLoop = documents[0].spec.rules.some(({ validate }) => validate.foreach?.[0].deny);
  const containerCount = JSON.stringify(object).match(/"image":/g)?.length ?? 0;
  return isMissingField && deniesInLoop && containerCount > 1;
}

async function comparePatches(
  names: readonly string[],
  source: Random,
  kyverno: string,
  oldLabels?: JsonObject,
): Promise<readonly Finding[]> {
  const policies = names.map((name) => mutatingPolicy(name, source));
  const objects = names.map((name) =>
    ['Pod', 'Pod', 'Pod', 'Deployment', 'CronJob'].map((kind, index) =>
      normalised(randomObject(kind, `${name}-${index}`, name, source)),
    ),
  );
  const { denied, patched, skipped } = await apply(kyverno, policies, objects.flat(), oldLabels);
  return policies.flatMap((policy, index) =>
    firstDifference([policy], objects[index] ?? [], (engine, object) => {
      if (skipped.includes(names[index])) return 'Kyverno refuses the policy';
      const outcome = engine('mutate', changeOf(object, oldLabels));
      if (outcome.verdict.allowed === denied.has(`${nameOf(policy)} ${nameOf(object)}`))
        return JSON.stringify(outcome.verdict);
      const wanted = patched.findLast((one) => nameOf(one) === nameOf(object)) ?? object;
      const changes = outcome.object ? diff(sorted(normalised(wanted)), sorted(normalised(outcome.object))) : [];
      if (changes.length > 0) return JSON.stringify(changes);
      return losesPatch([policy], changeOf(object, oldLabels), outcome) ? 'a prefilter would lose this' : undefined;
    }),
  );
}

/** Whether `posternNeedsPatch` is false for an object that the mutation changes or refuses. */
export function losesPatch(documents: readonly JsonObject[], situation, outcome): boolean {
  const asked = engineFor([...documents, WIDGETS, settings()], { asksNeedsPatch: true })('mutate', situation);
  const calls = !asked.verdict.allowed || asked.object?.metadata.generateName === 'needs-patch';

  const isChanged = outcome.object && diff(normalised(situation.object), normalised(outcome.object)).length > 0;
  return !calls && (!outcome.verdict.allowed || isChanged);
}

/** The CLI's old object is the new one, with some values merged in. */
function changeOf(object: JsonObject, oldLabels: JsonObject | undefined) {
  const metadata = { ...object.metadata, labels: { ...object.metadata.labels, ...oldLabels } };
  return oldLabels ? { object, oldObject: { ...object, metadata } } : { object };
}

export function firstDifference(
  documents: readonly JsonObject[],
  objects: readonly JsonObject[],
  compare: (engine: ReturnType<typeof engineFor>, object: JsonObject) => string | undefined,
): readonly Finding[] {
  const expression = JSON.stringify(
    documents.map(({ spec }) => spec),
    (key, value) => (key === 'context' ? undefined : value),
  );
  try {
    const engine = engineFor([...documents, WIDGETS, settings()]);
    const mild = withoutDenials(documents);
    return objects
      .flatMap((object) => {
        const difference = compare(engine, object) ?? wrongDenial(mild, object);
        return difference ? [{ expression, what: `${difference} for ${JSON.stringify(object)}` }] : [];
      })
      .slice(0, 1);
  } catch (error) {
    return [{ expression, what: String(error) }];
  }
}

/** Returns the engines for a trial of a validating policy, and for the same policy if it only audits. */
function withoutDenials(documents: readonly JsonObject[]) {
  const text = JSON.stringify([...documents, WIDGETS, settings()]);
  if (!/"(?:Enforce|Deny)"/.test(text) || /"(?:mutate|mutations)"/.test(text)) return [];

  const auditing = JSON.parse(text.replace(/"(?:Enforce|Deny)"/g, '"Audit"'));
  return [engineFor(JSON.parse(text), { isTrial: true }), engineFor(auditing)];
}

/** The cluster has no ConfigMap here. */
function wrongDenial(engines, object: JsonObject): string | undefined {
  const denies = engines.some((engine) => !engine('validate', { object }).verdict.allowed);
  return denies ? 'a trial or an audit denies' : undefined;
}

export function nameOf(object: Json): string {
  return stringAt(object, 'metadata', 'name');
}

/** Kyverno moves the items that it patches to the front of their list. */
export function sorted(object: JsonObject): JsonObject {
  const byName = (a: Json, b: Json): number => stringAt(a, 'name').localeCompare(stringAt(b, 'name'));
  return JSON.parse(
    JSON.stringify(object, (key, value: Json) =>
      isList(value) && /^(containers|volumes)$/.test(key) ? value.toSorted(byName) : value,
    ),
  );
}

interface Applied {
  /** `<policy> <object>` for each rule that fails or has an error. */
  readonly denied: ReadonlySet<string>;
  /** The policies that Kyverno finds invalid. */
  readonly skipped: readonly (string | undefined)[];
  readonly patched: readonly JsonObject[];
  /** By `<policy> <object>`, for each rule that fails: the properties of its result, among them audit annotations. */
  readonly annotations: ReadonlyMap<string, JsonObject>;
}

export async function apply(
  kyverno: string,
  documents: readonly JsonObject[],
  objects: readonly JsonObject[],
  oldLabels?: JsonObject,
  labelsByNamespace: Readonly<Record<string, JsonObject>> = {},
): Promise<Applied> {
  const cwd = temporaryFolder('kyverno');
  const file = async (name: string, content: readonly JsonObject[]): Promise<string> => {
    await writeFile(
      join(cwd, name),
      content.map((one) => stringify(one, { aliasDuplicateObjects: false })).join('---\n'),
    );
    return name;
  };
  try {
    const exceptions = documents.filter(({ kind }) => kind === 'PolicyException');
    const update = oldLabels && { 'request.operation': 'UPDATE', 'request.oldObject.metadata.labels': oldLabels };
    const globalValues = { settings: { data: CONFIG_MAP }, ...update };
    const namespaces = Object.entries(labelsByNamespace).map(([name, labels]) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels },
    }));
    const args = [
      [
        'apply',
        await file(
          'policies.yaml',
          documents.filter((one) => !exceptions.includes(one)),
        ),
      ],
      ['--resource', await file('objects.yaml', objects)],
      [
        '--values-file',
        await file('values.yaml', [
          { apiVersion: 'cli.kyverno.io/v1alpha1', kind: 'Values', globalValues, namespaces },
        ]),
      ],
      exceptions.length > 0 ? ['--exceptions', await file('exceptions.yaml', exceptions)] : [],
      ['--output', cwd, '--policy-report', '--output-format', 'json'],
    ];
    // The exit code says whether a rule is broken.
    const { stdout, stderr } = await promisify(execFile)(kyverno, args.flat(), { cwd, maxBuffer: 2 ** 28 }).catch(
      (error) => error,
    );
    const reports = String(stdout).match(/\{"kind":"\w*Report".*/g) ?? [];
    if (reports.length === 0) throw new Error(`kyverno made no report: ${String(stdout + stderr).slice(0, 1000)}`);
    const outputs = (await readdir(cwd)).filter((name) => name.endsWith('-mutated.yaml'));
    const texts = await Promise.all(outputs.map((name) => readFile(join(cwd, name), 'utf8')));
    const failures = reports
      .flatMap((line) => objectsAt(JSON.parse(line), 'results'))
      .filter(({ result }) => result === 'fail' || result === 'error');
    return {
      skipped: [...String(stdout).matchAll(/^\d+\. (p\d+)$/gm)].map(([, name]) => name),
      denied: new Set(
        failures.flatMap((one) => objectsAt(one, 'resources').map(({ name }) => `${one['policy']} ${name}`)),
      ),
      annotations: new Map(
        failures
          .filter(({ result }) => result === 'fail')
          .flatMap((one) =>
            objectsAt(one, 'resources').map(({ name }) => [
              `${one['policy']} ${name}`,
              objectAt(one, 'properties') ?? {},
            ]),
          ),
      ),
      patched: parseAllDocuments(texts.join(''))
        .map((one): Json => one.toJS())
        .filter(isObject),
    };
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
