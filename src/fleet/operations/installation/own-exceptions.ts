/**
 * Drafts the Exception that admits one of postern's own objects with just its content. By its name alone, an exception
 * would also admit what a team writes under that name.
 */

import { createHash } from 'node:crypto';
import { referenceOf, referenceText } from '#cluster-client';
import { literalText, READABLE, singleQuoted } from '#compiler/cel-text';
import type { Diagnostic } from '#engine/diagnostics';
import { DEPLOYER_LABELS } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import {
  DAY_MS,
  isList,
  isObject,
  type Json,
  type JsonObject,
  objectAt,
  stringAt,
  stringifyJson,
} from '#engine/values';
import type { OwnDenial } from './own-denials.ts';

type Denial = Pick<OwnDenial, 'policies' | 'validated'>;

/** The code of the warning that has an exception. */
export const OWN_OBJECT_DENIED = 'own-object-denied';

/** An exception is needed only until its object is stored. This leaves time for a review, and for a paused cluster. */
const EXCEPTION_MS = 30 * DAY_MS;

/** Writes CEL literals that need no escapes inside a JSON string. */
const IN_JSON = { ...READABLE, string: singleQuoted };

/** The fields of a GitRepository or a Kustomization that Flux's definitions can fill in. */
const FLUX_DEFAULTS = ['force', 'mode', 'optional', 'provider', 'timeout'];

/**
 * Builds the warning with the exception for an object. That also covers the `unchecked` policies, which could deny the
 * object next. `now` is in milliseconds since the epoch.
 */
export function warnOfDenial(
  { policies, validated }: Denial,
  now: number,
  unchecked: readonly string[] = [],
): Diagnostic {
  const exception = draftException({ policies: [...policies, ...unchecked], validated }, now);
  const file = `${stringAt(exception, 'metadata', 'name')}.yaml`;
  const causes = [
    ...(policies.length > 0 ? [`is denied by ${policies.join(', ')}`] : []),
    ...(unchecked.length > 0 ? [`may be denied by ${unchecked.join(', ')}`] : []),
  ];

  return {
    severity: 'warning',
    code: OWN_OBJECT_DENIED,
    message: `postern cannot write its ${referenceText(referenceOf(validated))}, which ${causes.join(', and ')}`,
    help: `save this exception among your policies as ${file}, and sync: ${stringifyJson(exception)}`,
  };
}

function draftException({ policies, validated }: Denial, now: number): JsonObject {
  const { kind, name, namespace } = referenceOf(validated);
  const scope = {
    policies,
    objects: [{ kind, name }],
    ...(namespace !== undefined && { namespaces: [namespace] }),
    matchConditions: [{ name: 'same-content', expression: writeContentCondition(validated) }],
  };
  // An exception from other policies gets another name, so that it does not replace this one.
  const digest = createHash('sha256').update(stringifyJson(scope)).digest('hex').slice(0, 8);

  return {
    apiVersion: 'postern.dev/v1',
    kind: 'Exception',
    metadata: { name: `${name}-${digest}` },
    spec: {
      ...scope,
      reason: 'postern needs this object.',
      owner: 'postern',
      expires: new Date(now + EXCEPTION_MS).toISOString().slice(0, 10),
    },
  };
}

/** Names the policies for which a view has a drafted exception for this object. */
export function listExceptedPolicies(
  { activeExceptions = [] }: CompiledPolicies,
  validated: JsonObject,
): readonly string[] {
  const { kind, name, namespace = '' } = referenceOf(validated);
  const condition = writeContentCondition(validated);

  return activeExceptions
    .filter(({ objects }) => objects?.some((object) => object.kind === kind && object.name === name))
    .filter(({ namespaces, checks }) => !checks && (!namespaces || namespaces.includes(namespace)))
    .filter(({ matchConditions }) => matchConditions?.every(({ expression }) => expression.source === condition))
    .flatMap(({ policies }) => policies);
}

/**
 * Writes the CEL that is true for an object with the same content, and no other labels than those of a deployer. Of a
 * Secret's data it has only the keys.
 */
export function writeContentCondition(object: JsonObject): string {
  const { apiVersion, kind, metadata: _metadata, status: _status, ...content } = object;
  const labels = [...Object.keys(objectAt(object, 'metadata', 'labels') ?? {}), ...DEPLOYER_LABELS];

  const compareField = (path: string, value: Json): string => {
    if (kind === 'Secret' && isObject(value)) return limitKeys(path, Object.keys(value));
    if (String(apiVersion).includes('.toolkit.fluxcd.io/')) return compareWithFluxDefaults(path, value);
    return `${path} == ${literalText(value, IN_JSON)}`;
  };

  return [
    'object != null',
    ...Object.entries(content).map(
      ([field, value]) => `has(object.${field}) && ${compareField(`object.${field}`, value)}`,
    ),
    ...(kind === 'ClusterRole' ? ['!has(object.aggregationRule)'] : []),
    limitKeys('object.metadata.?labels.orValue({})', labels),
  ].join(' && ');
}

/** Compares a value part by part, so that each map in it may also have the fields of `FLUX_DEFAULTS`. */
function compareWithFluxDefaults(path: string, value: Json): string {
  if (isList(value)) {
    const items = value.map((item, index) => compareWithFluxDefaults(`${path}[${index}]`, item));
    return [`size(${path}) == ${value.length}`, ...items].join(' && ');
  }
  if (!isObject(value)) return `${path} == ${literalText(value, IN_JSON)}`;

  const fields = Object.entries(value).map(
    ([key, field]) => `has(${path}.${key}) && ${compareWithFluxDefaults(`${path}.${key}`, field)}`,
  );
  return [limitKeys(path, [...Object.keys(value), ...FLUX_DEFAULTS]), ...fields].join(' && ');
}

function limitKeys(map: string, keys: readonly string[]): string {
  return `${map}.all(key, key in ${literalText(keys, IN_JSON)})`;
}
