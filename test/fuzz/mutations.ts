/**
 * Random mutations of objects, and validations of what comes out. A mutation takes its values from another object of the same kind, or
 * reads them from the request, so that most are allowed, and go through the merge schema, the types and the defaults of the kind.
 */

import { RESERVED } from '#engine/cel/syntax/tokens.ts';
import type { JsonObject } from '#engine/values';
import type { Random } from '../support/random.ts';

/** An object and what it is, in the fields of an AdmissionRequest. */
export interface Target {
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string };
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  readonly name?: string;
  readonly namespace?: string;
  readonly object: JsonObject;
}

/** The share of values that a mutation reads from the request's objects. */
const READS = 0.06;

/** The policies, bindings and request of a case. */
export function randomMutation(random: Random, targets: readonly Target[], hasWildcards = true): JsonObject {
  const target = random.pick(targets);
  const old = random.chance(0.3) ? { ...random.pick(targets).object, metadata: target.object.metadata ?? {} } : null;
  const texts = new MutationTexts(random, target.object, old);
  const mutations = Array.from({ length: 1 + random.int(2) }, () => {
    const { kind: _, apiVersion: __, metadata = {}, ...rest } = random.pick(targets).object;
    const donor = random.chance(0.15) ? { ...rest, metadata } : rest;
    return random.chance(0.6)
      ? { patchType: 'ApplyConfiguration', applyConfiguration: { expression: texts.apply(donor) } }
      : { patchType: 'JSONPatch', jsonPatch: { expression: texts.patch(donor) } };
  });
  const validations = Array.from({ length: 3 }, () => ({
    expression: texts.comparison(),
    messageExpression: texts.message(),
  }));
  const specs = [
    ...mutations.map((mutation) => ({
      reinvocationPolicy: random.pick(['Never', 'IfNeeded']),
      mutations: [mutation],
    })),
    { validations },
  ];
  return withPolicies(specs, 'Deny', target, old, hasWildcards);
}

/** Returns a case with a bound policy for each spec, and a request for the target: an update if `old` is given. */
export function withPolicies(specs, action, target, old, hasWildcards = true): JsonObject {
  const { group, resource } = hasWildcards ? { group: '*', resource: '*' } : target.resource;
  const rule = { apiGroups: [group], apiVersions: ['*'], operations: ['*'], resources: [resource] };
  const api = 'admissionregistration.k8s.io/v1';
  const kindOf = (spec: JsonObject): string => ('validations' in spec ? 'Validating' : 'Mutating');
  return {
    policies: specs.map((spec, index) => ({
      apiVersion: api,
      kind: `${kindOf(spec)}AdmissionPolicy`,
      metadata: { name: `p${index}` },
      spec: { failurePolicy: 'Fail', matchConstraints: { resourceRules: [rule] }, ...spec },
    })),
    bindings: specs.map((spec, index) => ({
      apiVersion: api,
      kind: `${kindOf(spec)}AdmissionPolicyBinding`,
      metadata: { name: `b${index}` },
      spec: { policyName: `p${index}`, ...('validations' in spec ? { validationActions: [action] } : {}) },
    })),
    request: {
      uid: '00000000-0000-4000-8000-000000000000',
      ...target,
      oldObject: old,
      requestKind: target.kind,
      requestResource: target.resource,
      operation: old ? 'UPDATE' : 'CREATE',
      userInfo: { username: 'jane', groups: ['system:authenticated'] },
      dryRun: false,
      options: { kind: old ? 'UpdateOptions' : 'CreateOptions', apiVersion: 'meta.k8s.io/v1' },
    },
  };
}

/** A place in a value, and what is there. */
interface Place {
  readonly keys: readonly string[];
  readonly value: unknown;
}

class MutationTexts {
  readonly #random: Random;
  readonly #places: readonly Place[];
  /** Expressions that read a part of the request's objects. */
  readonly #reads: readonly string[];

  constructor(random: Random, object: JsonObject, old: JsonObject | null) {
    this.#random = random;
    this.#places = placesIn(object);
    this.#reads = [
      ...this.#places.map(({ keys }) => `object${selection(keys)}`),
      ...placesIn(old).map(({ keys }) => `oldObject${selection(keys)}`),
    ];
  }

  /** A part of a value as an ApplyConfiguration. */
  apply(value: JsonObject): string {
    return this.#literal(value, [], 'Object');
  }

  /** Objects have the type that their path gives. Now and then a value is read from the request, most often from the same place. */
  #literal(value: unknown, keys: readonly string[], type: string | undefined): string {
    const { pick, chance } = this.#random;
    if (keys.length > 0 && chance(READS)) {
      const here = this.#reads.filter((text) => text.endsWith(selection(keys)));
      return pick(here.length > 0 && chance(0.8) ? here : this.#reads);
    }
    if (Array.isArray(value)) {
      return `[${value.map((item, index) => this.#literal(item, [...keys, String(index)], type)).join(', ')}]`;
    }
    if (typeof value !== 'object' || value === null) return JSON.stringify(value);
    const fields = Object.entries(value).filter(() => chance(0.8));
    const isStruct = type !== undefined && fields.every(([name]) => isIdentifier(name));
    const parts = fields.map(([name, field]) => {
      const text = this.#literal(field, [...keys, name], type && isIdentifier(name) ? `${type}.${name}` : undefined);
      return `${isStruct ? name : JSON.stringify(name)}: ${text}`;
    });
    return `${isStruct ? type : ''}{${parts.join(', ')}}`;
  }

  /** A comparison of parts of the request's objects, with one another or with their values. */
  comparison(): string {
    const { pick } = this.#random;
    const [one, other] = [pick(this.#reads), pick(this.#reads)];
    const { keys, value } = pick(this.#places);
    return pick([
      `object${selection(keys)} == ${JSON.stringify(value)}`,
      `object${selection(keys)} != oldObject${selection(keys)}`,
      `${one} == ${other}`,
      `string(${one}) in ${other}`,
      `string(${one}) in object${selection(keys.slice(0, -1))}`,
      `${one} < ${other}`,
      `has(${one})`,
      `size(${one}) > size(${other})`,
    ]);
  }

  /** A text about a part of the request's objects. */
  message(): string {
    const { pick } = this.#random;
    const part = pick(this.#reads);
    return pick([
      `string(${part})`,
      `string(type(${part}))`,
      `"%s".format([${part}])`,
      `string(size(${part}))`,
      `string(${part} + ${pick(this.#reads)})`,
    ]);
  }

  /** One to three operations, on places of the object and of the donor. JSON is CEL too. */
  patch(donor: JsonObject): string {
    const { pick, chance, int } = this.#random;
    const there = [...placesIn(donor), { keys: ['metadata', 'labels'], value: { added: 'yes' } }];
    const pointers = this.#places.map(({ keys }) => pointer(keys));
    const operations = Array.from({ length: 1 + int(3) }, () => {
      const path = pick(pointers);
      const added = pick(there);
      const value = chance(READS) ? pick(this.#reads) : JSON.stringify(added.value);
      const same = there.find(({ keys }) => pointer(keys) === path);
      const { op, ...fields } = pick<Readonly<Record<string, string>>>([
        { op: 'add', path: pointer(added.keys), value },
        { op: 'add', path: pointer(added.keys), value },
        { op: 'replace', path, value: same ? JSON.stringify(same.value) : value },
        { op: 'remove', path },
        { op: pick(['copy', 'move']), from: pick(pointers), path },
      ]);
      const parts = Object.entries(fields).map(([name, field]) => `${name}: ${field}`);
      return `JSONPatch{${[`op: "${op}"`, ...parts].join(', ')}}`;
    });
    return `[${operations.join(', ')}]`;
  }
}

function isIdentifier(name: string): boolean {
  return /^[A-Za-z_]\w*$/.test(name) && !RESERVED.has(name) && name !== 'in';
}

/** All places in a value. */
export function placesIn(value: unknown, keys: readonly string[] = []): readonly Place[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, part]) => {
    const place = [...keys, key];
    return [{ keys: place, value: part }, ...placesIn(part, place)];
  });
}

/** A JSON Pointer as a literal of CEL. */
function pointer(keys: readonly string[]): string {
  return JSON.stringify(keys.map((key) => `/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`).join(''));
}

/** How CEL selects a place. */
export function selection(keys: readonly string[]): string {
  return keys
    .map((key) => (isIdentifier(key) ? `.${key}` : `[${/^\d+$/.test(key) ? key : JSON.stringify(key)}]`))
    .join('');
}
