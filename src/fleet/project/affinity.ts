/** k8s: the fields of an `Affinity`. A slip in one must show in the plan: in the cluster, it would stop Flux from applying the webhooks too. */
import * as v from 'valibot';

const STRINGS = v.exactOptional(v.array(v.string()));
const WEIGHT = v.pipe(
  v.number(),
  v.check((weight) => Number.isInteger(weight) && weight >= 1 && weight <= 100, 'a whole number from 1 to 100'),
);
const OPERATORS = ['In', 'NotIn', 'Exists', 'DoesNotExist'] as const;

const NODE_REQUIREMENTS = v.exactOptional(
  v.array(v.strictObject({ key: v.string(), operator: v.picklist([...OPERATORS, 'Gt', 'Lt']), values: STRINGS })),
);
const NODE_TERM = v.strictObject({ matchExpressions: NODE_REQUIREMENTS, matchFields: NODE_REQUIREMENTS });
const NODE_RULES = v.strictObject({
  requiredDuringSchedulingIgnoredDuringExecution: v.exactOptional(
    v.strictObject({ nodeSelectorTerms: v.array(NODE_TERM) }),
  ),
  preferredDuringSchedulingIgnoredDuringExecution: v.exactOptional(
    v.array(v.strictObject({ weight: WEIGHT, preference: NODE_TERM })),
  ),
});

const SELECTOR = v.strictObject({
  matchLabels: v.exactOptional(v.record(v.string(), v.string())),
  matchExpressions: v.exactOptional(
    v.array(v.strictObject({ key: v.string(), operator: v.picklist(OPERATORS), values: STRINGS })),
  ),
});
const POD_TERM = v.strictObject({
  topologyKey: v.string(),
  labelSelector: v.exactOptional(SELECTOR),
  namespaceSelector: v.exactOptional(SELECTOR),
  namespaces: STRINGS,
  matchLabelKeys: STRINGS,
  mismatchLabelKeys: STRINGS,
});
const POD_RULES = v.strictObject({
  requiredDuringSchedulingIgnoredDuringExecution: v.exactOptional(v.array(POD_TERM)),
  preferredDuringSchedulingIgnoredDuringExecution: v.exactOptional(
    v.array(v.strictObject({ weight: WEIGHT, podAffinityTerm: POD_TERM })),
  ),
});

export const AFFINITY = v.strictObject({
  nodeAffinity: v.exactOptional(NODE_RULES),
  podAffinity: v.exactOptional(POD_RULES),
  podAntiAffinity: v.exactOptional(POD_RULES),
});
