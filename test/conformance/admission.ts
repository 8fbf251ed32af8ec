/**
 * Runs admission vectors: policies, bindings and a request, with what the code of kube-apiserver made of them. Compared are
 * the results of both phases, the result of each compilation and the cost of each evaluation.
 */

import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import {
  type AdmissionRequest,
  compareQuantities,
  DEFAULT_VERSION,
  type ExactVersion,
  labelsOf,
  parseApiVersion,
  parseQuantity,
  parseSelector,
  selectorMatches,
  withDefaults,
} from '#engine/kubernetes';
import {
  type AccessAnswer,
  type AccessNeed,
  admit,
  type CompiledExpression,
  type CompiledPolicies,
  type DecisionRecord,
  type Fact,
  loadPolicies,
  type Outcome,
  type ParamNeed,
  type Phase,
  type PolicySet,
  type ServedResource,
} from '#engine/policy';
import {
  isObject,
  type JsonObject,
  memo,
  objectAt,
  own,
  parseJson,
  stringAt,
  stringifyJson,
  unbounded,
} from '#engine/values';
import { canonicalText, withoutEmpty } from './comparable-json.ts';
import { withoutApiDefaults } from './without-api-defaults.ts';

export interface Case {
  readonly id: string;
  readonly policies: readonly JsonObject[];
  readonly bindings: readonly JsonObject[];
  readonly params?: readonly JsonObject[];
  readonly crds?: readonly JsonObject[];
  readonly namespaces: readonly JsonObject[];
  readonly authorizer?: Authorizer;
  readonly equivalents?: readonly (readonly ServedResource[])[];
  /** The name that the API server generates after the mutating phase. */
  readonly generatedName?: string;
  /** Policies are evaluated in the order of the vector, not by name. */
  readonly keepOrder?: boolean;
  readonly request: AdmissionRequest;
  readonly expect: {
    readonly mutate: Expected | null;
    readonly validate: Expected | null;
    readonly compile?: readonly CompileNote[];
    readonly costs?: readonly CostNote[];
    /** The parts that differ from run to run in the API server: `mutate`, `validate`, `costs`. */
    readonly unstable?: readonly string[];
  };
}

/** The result of a phase. */
interface Expected {
  readonly allowed: boolean;
  readonly status?: JsonObject;
  readonly object?: JsonObject;
  readonly warnings: readonly string[];
  readonly rawWarnings?: readonly string[];
  readonly auditAnnotations: JsonObject;
  readonly passes?: number;
  /** The message of a panic. Then only `allowed` is compared. */
  readonly panic?: string;
}

interface CompileNote {
  readonly policy: string;
  readonly field: string;
  readonly ok: boolean;
  readonly type?: string;
  readonly errors?: readonly string[];
}

interface CostNote {
  readonly policy: string;
  readonly field: string;
  readonly cost: number;
  readonly error?: string;
}

interface Authorizer {
  readonly default?: string;
  readonly reason?: string;
  /** The first rule that matches decides. A member that a rule does not have matches anything. */
  readonly rules?: readonly (Readonly<Record<string, string>> & { readonly groups?: readonly string[] })[];
}

export interface Difference {
  readonly field: string;
  readonly expected: unknown;
  readonly actual: unknown;
}

/** Reads a file of vectors: one on each line. */
export function loadCases(text: string): Case[] {
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const value: unknown = parseJson(line);
      return value as Case;
    });
}

/** Gets the request and the outcome of each phase. */
export type Watch = (phase: Phase, request: AdmissionRequest, outcome: Outcome) => void;

/** The differences from the API server; none when the vector passes. */
export function runCase(
  one: Case,
  kubernetes: ExactVersion = DEFAULT_VERSION,
  watch: Watch = () => {},
): readonly Difference[] {
  const differences: Difference[] = [];
  const compare = (field: string, expected: unknown, actual: unknown): void => {
    if (canonicalText(expected) !== canonicalText(actual)) differences.push({ field, expected, actual });
  };
  const { compiled, diagnostics, set } = policiesOf(one, kubernetes);
  if (!compiled) return [{ field: 'compile', expected: 'compiled policies', actual: diagnostics }];
  compare('compile', (one.expect.compile ?? []).map(compileText).sort(), compileTexts(compiled).sort());
  if ('error' in set) return [{ field: 'load', expected: 'a policy set', actual: set.error }];

  const records: DecisionRecord[] = [];
  const { mutate, validate, costs = [], unstable = [] } = one.expect;
  const run = (phase: Phase, request: AdmissionRequest, expected: Expected): Outcome => {
    const outcome = decide(set, phase, request, one, compiled);
    watch(phase, request, outcome);
    records.push(...outcome.records);
    comparePhase(phase, expected, outcome, unstable.includes(phase), compare);
    const difference = expected.panic === undefined && objectDifference(phase, expected.object, outcome.object);
    if (difference) differences.push(difference);
    return outcome;
  };
  let { request } = one;
  if (mutate) {
    const { object, passes } = run('mutate', request, mutate);
    compare('mutate.passes', mutate.passes, passes);
    if (mutate.allowed && object) request = { ...request, object };
  }
  if (validate) run('validate', withGeneratedName(request, one.generatedName), validate);
  if (!unstable.includes('costs') && !mutate?.panic) {
    const evaluations = records.filter(({ kind }) => kind === 'expression');
    compare('costs', costs.map(costText), evaluations.map(costOf).map(costText));
  }
  return differences;
}

/** Compiling takes most of a case's time, and cases in a row often have the same policies. */
const lastPolicies = memo(2);

function policiesOf(
  { policies, bindings, crds = [], keepOrder = false, equivalents = [] }: Case,
  kubernetes: ExactVersion,
) {
  const objects = [...policies, ...bindings, ...crds];

  return lastPolicies(stringifyJson([objects, keepOrder, equivalents, kubernetes]), () => {
    const documents = objects.flatMap((object) => manifestOf(object).documents);
    const { compiled, diagnostics } = compilePolicies(documents, { validate: false, keepOrder, kubernetes });
    const set = compiled && loadPolicies(withoutApiDefaults(compiled), { equivalents, isWholeCluster: true });
    return { compiled, diagnostics, set };
  });
}

function comparePhase(
  phase: Phase,
  expected: Expected,
  { verdict }: Outcome,
  unstable: boolean,
  compare: (field: string, expected: unknown, actual: unknown) => void,
): void {
  compare(`${phase}.allowed`, expected.allowed, verdict.allowed);
  if (expected.panic !== undefined) return;
  compare(`${phase}.status`, statusText(expected.status, unstable), statusText(verdict.status, unstable));
  compare(`${phase}.warnings`, expected.warnings, verdict.warnings);
  compare(`${phase}.rawWarnings`, expected.rawWarnings ?? expected.warnings, verdict.rawWarnings);
  compare(`${phase}.auditAnnotations`, expected.auditAnnotations, verdict.auditAnnotations);
}

/**
 * A status without the Go values that its message quotes, since some are printed as addresses. In an unstable one the errors
 * are in random order, and are sorted.
 */
function statusText(status: unknown, unstable: boolean): unknown {
  if (!status) return status;
  const comparable = canonicalText(status)
    .replace(/(expected [a-z ()]+), got (?:\\"|[^"\\]|\\[^n"])*/g, '$1, got')
    .replace(/in scheme (?:\\\\\\"|[^,}])*/g, 'in scheme');
  return unstable ? comparable.split(/\\n|type mismatch: |"/).sort() : comparable;
}

/** Decides a phase; facts that the engine needs are taken from the vector. */
function decide(
  set: PolicySet,
  phase: Phase,
  request: AdmissionRequest,
  one: Case,
  compiled: CompiledPolicies,
): Outcome {
  const namespaces = new Map<string, Fact<JsonObject>>();
  const params = new Map<string, Fact<readonly JsonObject[]>>();
  const access = new Map<string, Fact<AccessAnswer>>();
  const { namespace = '' } = request;
  if (namespace !== '') namespaces.set(namespace, { kind: 'absent' });
  for (const stored of one.namespaces) {
    namespaces.set(stringAt(stored, 'metadata', 'name'), { kind: 'found', value: stored });
  }
  for (let round = 0; round < 10; round++) {
    const answer = admit(set, phase, request, { namespaces, params, access }, unbounded());
    if (answer.kind === 'outcome') return answer;
    if (answer.kind === 'undecided') throw new Error(answer.message);
    for (const name of answer.namespaces) namespaces.set(name, { kind: 'absent' });
    for (const need of answer.params) {
      params.set(need.key, { kind: 'found', value: paramsFor(need, one.params ?? [], compiled) });
    }
    for (const need of answer.access) access.set(need.key, { kind: 'found', value: accessFor(need, one.authorizer) });
  }
  throw new Error('the engine still needs facts after 10 rounds');
}

/** The request for the validating phase. */
function withGeneratedName(request: AdmissionRequest, generatedName: string | undefined): AdmissionRequest {
  const { object } = request;
  if (!generatedName || !object || request.operation !== 'CREATE' || request.name) return request;
  const metadata = objectAt(object, 'metadata');
  if (stringAt(metadata, 'name') !== '' || stringAt(metadata, 'generateName') === '') return request;
  return { ...request, object: { ...object, metadata: { ...metadata, name: generatedName } } };
}

function paramsFor(need: ParamNeed, params: readonly JsonObject[], compiled: CompiledPolicies): readonly JsonObject[] {
  const { group, version } = parseApiVersion(need.apiVersion) ?? { group: '', version: '' };
  const custom = compiled.customResources.find((row) => row.group === group && row.kind === need.kind);
  const defaults = custom?.versions.find(({ name }) => name === version)?.defaults;
  const selector = need.selector && parseSelector(need.selector);
  return params.flatMap((param) => {
    if (parseApiVersion(stringAt(param, 'apiVersion'))?.group !== group || stringAt(param, 'kind') !== need.kind) {
      return [];
    }
    if (need.namespace !== undefined && stringAt(param, 'metadata', 'namespace') !== need.namespace) return [];
    if (need.name !== undefined && stringAt(param, 'metadata', 'name') !== need.name) return [];
    if (selector && 'requirements' in selector && !selectorMatches(selector, labelsOf(param))) return [];
    const converted = custom ? { ...param, apiVersion: need.apiVersion } : param;
    return [defaults ? withDefaults(converted, defaults) : converted];
  });
}

function accessFor(need: AccessNeed, authorizer: Authorizer = {}): AccessAnswer {
  const question = questionOf(need);
  const rule = authorizer.rules?.find(({ groups = [], decision: _, reason: __, error: ___, ...members }) => {
    const inGroups = groups.every((group) => need.user.groups?.includes(group));
    const matches = ([name, text]: readonly [string, string]): boolean =>
      question[name] === (name.endsWith('Selector') ? comparableSelector(text) : text);
    return inGroups && Object.entries(members).every(matches);
  });
  const { decision, reason = '', error } = rule ?? { ...authorizer, decision: authorizer.default, error: undefined };
  const known = (['Allow', 'Deny'] as const).find((name) => name.toLowerCase() === decision?.toLowerCase());
  return { decision: known ?? 'NoOpinion', reason, ...(error ? { error } : {}) };
}

function questionOf({ user, verb, path, resource }: AccessNeed): Readonly<Record<string, string>> {
  const subject = { user: user.username ?? '', verb };
  if (!resource) return { ...subject, path: path ?? '' };
  return {
    ...subject,
    apiGroup: resource.group,
    apiVersion: resource.version,
    resource: resource.resource,
    subresource: resource.subresource,
    namespace: resource.namespace,
    name: resource.name,
    fieldSelector: comparableSelector(resource.fieldSelector ?? ''),
    labelSelector: comparableSelector(resource.labelSelector ?? ''),
  };
}

/** A selector with sorted requirements and without spaces. */
function comparableSelector(selector: string): string {
  return selector
    .split(',')
    .map((part) => part.trim().replace(/\s*==?\s*/, '='))
    .sort()
    .join(',');
}

function compileTexts(compiled: CompiledPolicies): string[] {
  return [...compiled.validating, ...compiled.mutating].flatMap((policy) => {
    const texts = (field: string, expressions: readonly (CompiledExpression | undefined)[]): readonly string[] =>
      expressions.flatMap((expression, index) => {
        if (!expression) return [];
        const note = { policy: policy.name, field: field.replace('#', String(index)) };
        return 'error' in expression
          ? compileText({ ...note, ok: false, errors: [expression.error] })
          : compileText({ ...note, ok: true, type: expression.type });
      });
    const common = [
      ...texts(
        'spec.variables[#].expression',
        policy.variables.map(({ expression }) => expression),
      ),
      ...texts(
        'spec.matchConditions[#].expression',
        policy.matchConditions.map(({ expression }) => expression),
      ),
    ];
    if ('mutations' in policy) {
      const ofType = (type: string): readonly (CompiledExpression | undefined)[] =>
        policy.mutations.map(({ patchType, expression }) => (patchType === type ? expression : undefined));
      return [
        ...common,
        ...texts('spec.mutations[#].applyConfiguration.expression', ofType('ApplyConfiguration')),
        ...texts('spec.mutations[#].jsonPatch.expression', ofType('JSONPatch')),
      ];
    }
    return [
      ...common,
      ...texts(
        'spec.validations[#].expression',
        policy.validations.map(({ expression }) => expression),
      ),
      ...texts(
        'spec.validations[#].messageExpression',
        policy.validations.map(({ messageExpression }) => messageExpression),
      ),
      ...texts(
        'spec.auditAnnotations[#].valueExpression',
        policy.auditAnnotations.map(({ valueExpression }) => valueExpression),
      ),
    ];
  });
}

function compileText({ policy, field, ok, type, errors }: CompileNote): string {
  return `${policy} ${field} ${ok} ${ok ? type : (errors ?? []).join('; ')}`;
}

function costOf({ policy, field = '', cost = 0, message }: DecisionRecord): CostNote {
  return { policy, field, cost, ...(message === undefined ? {} : { error: message }) };
}

function costText({ policy, field, cost, error }: CostNote): string {
  // A cost beyond 2^53 is read as a boxed number.
  return `${policy} ${field} ${Number(stringifyJson(cost ?? null))} ${error ?? ''}`;
}

/** Objects of built-in kinds are compared without empty values, and their quantities by number. */
function objectDifference(
  phase: Phase,
  expected: JsonObject | undefined,
  actual: JsonObject | undefined,
): Difference | undefined {
  if (!expected) return undefined;
  const { group = '' } = parseApiVersion(stringAt(expected, 'apiVersion')) ?? {};
  const builtin = !group.includes('.') || group.endsWith('.k8s.io');
  return builtin
    ? firstDifference(withoutEmpty(expected), withoutEmpty(actual), true, `${phase}.object`)
    : firstDifference(expected, actual, false, `${phase}.object`);
}

function firstDifference(
  expected: unknown,
  actual: unknown,
  quantities: boolean,
  field: string,
): Difference | undefined {
  if (isObject(expected) && isObject(actual)) {
    for (const key of new Set([...Object.keys(expected), ...Object.keys(actual)])) {
      const difference = firstDifference(own(expected, key), own(actual, key), quantities, `${field}.${key}`);
      if (difference) return difference;
    }
    return undefined;
  }
  if (Array.isArray(expected) && Array.isArray(actual) && expected.length === actual.length) {
    for (const [index, item] of expected.entries()) {
      const difference = firstDifference(item, actual[index], quantities, `${field}[${index}]`);
      if (difference) return difference;
    }
    return undefined;
  }
  const isSame = canonicalText(expected) === canonicalText(actual) || (quantities && isSameQuantity(expected, actual));
  return isSame ? undefined : { field, expected, actual };
}

function isSameQuantity(expected: unknown, actual: unknown): boolean {
  if (typeof expected !== 'string' || (typeof actual !== 'string' && typeof actual !== 'number')) return false;
  const a = parseQuantity(expected);
  const b = parseQuantity(String(actual));
  return !('error' in a) && !('error' in b) && compareQuantities(a, b) === 0;
}
