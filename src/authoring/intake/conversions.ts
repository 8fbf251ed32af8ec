/**
 * What changes in an object when the API server converts it to its internal type and back, as it does before admission.
 *
 * API server: pkg/apis/<group>/<version>/conversion.go.
 */
import { TEMPLATE_KINDS, withOneAccount } from '#engine/kubernetes';
import {
  editAt,
  editItems,
  encodeBase64,
  encodeUtf8,
  isList,
  type JsonObject,
  listAt,
  objectAt,
  own,
  stringAt,
  withMember,
} from '#engine/values';

/** By `<apiVersion>/<kind>`. */
const TEMPLATES = new Map(TEMPLATE_KINDS.map((row) => [`${row.apiVersion}/${row.kind}`, row.templatePath]));

type Change = (object: JsonObject, manifest: JsonObject) => JsonObject;

const CONVERSIONS: Readonly<Record<string, Change>> = {
  'v1/Node': (node) => editAt(node, ['spec'], convertPodCidrs),
  'v1/Pod': (pod) => editAt(pod, ['spec'], convertGracePeriod),
  'v1/Secret': convertSecret,
  'apps/v1/DaemonSet': (object) => editAt(convertTemplateGeneration(object), ['spec', 'updateStrategy'], zeroRolling),
  'apps/v1/Deployment': (object) => editAt(object, ['spec', 'strategy'], zeroRolling),
  'apps/v1/StatefulSet': (object) =>
    editAt(object, ['spec'], (spec) =>
      editAt(editItems(spec, 'volumeClaimTemplates', nameClaim), ['updateStrategy', 'rollingUpdate'], (update) => ({
        partition: 0,
        ...update,
      })),
    ),
  'autoscaling/v1/HorizontalPodAutoscaler': (object) =>
    editAt(object, ['spec'], (spec) => ({ targetCPUUtilizationPercentage: 80, ...spec })),
  'autoscaling/v2/HorizontalPodAutoscaler': (object, manifest) =>
    editAt(object, ['spec', 'behavior'], (behavior) =>
      dropEmptyPolicies(behavior, objectAt(manifest, 'spec', 'behavior') ?? {}),
    ),
};

/** `name` is `<apiVersion>/<kind>`. The object has its defaults; `manifest` is what it was made of. */
export function converted(name: string, object: JsonObject, manifest: JsonObject): JsonObject {
  const template = TEMPLATES.get(name);
  const own = template ? editAt(object, [...template, 'spec'], withOneAccount) : object;
  return CONVERSIONS[name]?.(own, manifest) ?? own;
}

function convertGracePeriod(spec: JsonObject): JsonObject {
  return Number(own(spec, 'terminationGracePeriodSeconds')) < 0 ? { ...spec, terminationGracePeriodSeconds: 1 } : spec;
}

/** The internal type has only the list. Where both are given and differ, the single one counts. */
function convertPodCidrs(spec: JsonObject): JsonObject {
  const cidr = stringAt(spec, 'podCIDR');
  const given = listAt(spec, 'podCIDRs');
  const all = cidr === '' || cidr === given[0] ? given : [cidr];
  return all[0] === undefined ? spec : { ...spec, podCIDR: all[0], podCIDRs: all };
}

/** k8s: an empty list of policies is not replaced by the default ones. */
function dropEmptyPolicies(behavior: JsonObject, manifest: JsonObject): JsonObject {
  const isEmpty = (name: string): boolean => {
    const policies = own(objectAt(manifest, name) ?? {}, 'policies');
    return isList(policies) && policies.length === 0;
  };
  return ['scaleUp', 'scaleDown']
    .filter(isEmpty)
    .reduce((all, name) => editAt(all, [name], (rules) => withMember(rules, 'policies', undefined)), behavior);
}

function convertSecret(secret: JsonObject): JsonObject {
  const { stringData, ...rest } = secret;
  if (stringData === undefined) return secret;
  const encoded = Object.entries(objectAt(secret, 'stringData') ?? {}).map(
    ([key, text]) => [key, encodeBase64(encodeUtf8(String(text)))] as const,
  );
  return encoded.length === 0
    ? rest
    : { ...rest, data: { ...objectAt(secret, 'data'), ...Object.fromEntries(encoded) } };
}

const GENERATION = 'deprecated.daemonset.template.generation';

function convertTemplateGeneration(object: JsonObject): JsonObject {
  const number = /^-?\d+$/.exec(stringAt(object, 'metadata', 'annotations', GENERATION))?.[0] ?? '0';
  return editAt(object, ['metadata'], (metadata) => ({
    ...metadata,
    annotations: { ...objectAt(metadata, 'annotations'), [GENERATION]: number },
  }));
}

/** The internal type has no absent numbers. */
function zeroRolling(strategy: JsonObject): JsonObject {
  return editAt(strategy, ['rollingUpdate'], (update) => ({ maxUnavailable: 0, maxSurge: 0, ...update }));
}

function nameClaim(claim: JsonObject): JsonObject {
  return { ...claim, apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
}
