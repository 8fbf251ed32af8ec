/** The fields of policies and bindings, with their types. */

export type ManifestFieldType =
  | 'string'
  | 'boolean'
  | 'integer'
  /** Not checked. */
  | 'any'
  | { readonly list: ManifestFieldType }
  /** A map with any keys. */
  | { readonly values: ManifestFieldType }
  | { readonly fields: Readonly<Record<string, ManifestFieldType>> };

const strings: ManifestFieldType = { list: 'string' };
const stringMap: ManifestFieldType = { values: 'string' };
const object = (fields: Readonly<Record<string, ManifestFieldType>>): ManifestFieldType => ({ fields });
const listOf = (list: ManifestFieldType): ManifestFieldType => ({ list });

const metadata = object({
  name: 'string',
  generateName: 'string',
  namespace: 'string',
  uid: 'string',
  resourceVersion: 'string',
  generation: 'integer',
  creationTimestamp: 'any',
  deletionTimestamp: 'any',
  deletionGracePeriodSeconds: 'integer',
  labels: stringMap,
  annotations: stringMap,
  ownerReferences: 'any',
  finalizers: strings,
  managedFields: 'any',
  selfLink: 'string',
});

const labelSelector = object({
  matchLabels: stringMap,
  matchExpressions: listOf(object({ key: 'string', operator: 'string', values: strings })),
});

const rules = listOf(
  object({
    operations: strings,
    apiGroups: strings,
    apiVersions: strings,
    resources: strings,
    resourceNames: strings,
    scope: 'string',
  }),
);

const matchResources = object({
  matchPolicy: 'string',
  namespaceSelector: labelSelector,
  objectSelector: labelSelector,
  resourceRules: rules,
  excludeResourceRules: rules,
});

const named = listOf(object({ name: 'string', expression: 'string' }));
const expression = object({ expression: 'string' });

const policy: Readonly<Record<string, ManifestFieldType>> = {
  failurePolicy: 'string',
  paramKind: object({ apiVersion: 'string', kind: 'string' }),
  matchConstraints: matchResources,
  matchConditions: named,
  variables: named,
};

const binding: Readonly<Record<string, ManifestFieldType>> = {
  policyName: 'string',
  paramRef: object({
    name: 'string',
    namespace: 'string',
    selector: labelSelector,
    parameterNotFoundAction: 'string',
  }),
  matchResources,
};

function kind(spec: Readonly<Record<string, ManifestFieldType>>): ManifestFieldType {
  return object({ apiVersion: 'string', kind: 'string', metadata, spec: object(spec), status: 'any' });
}

export const POLICY_KINDS: Readonly<Record<string, ManifestFieldType>> = {
  ValidatingAdmissionPolicy: kind({
    ...policy,
    validations: listOf(
      object({ expression: 'string', message: 'string', messageExpression: 'string', reason: 'string' }),
    ),
    auditAnnotations: listOf(object({ key: 'string', valueExpression: 'string' })),
  }),
  ValidatingAdmissionPolicyBinding: kind({ ...binding, validationActions: strings }),
  MutatingAdmissionPolicy: kind({
    ...policy,
    reinvocationPolicy: 'string',
    mutations: listOf(object({ patchType: 'string', applyConfiguration: expression, jsonPatch: expression })),
  }),
  MutatingAdmissionPolicyBinding: kind(binding),
};

export const POLICY_VERSIONS: readonly string[] = ['v1', 'v1beta1', 'v1alpha1'];

function webhookConfiguration(more: Readonly<Record<string, ManifestFieldType>>): ManifestFieldType {
  const webhook = object({
    name: 'string',
    clientConfig: object({
      url: 'string',
      service: object({ namespace: 'string', name: 'string', path: 'string', port: 'integer' }),
      caBundle: 'string',
    }),
    rules: listOf(
      object({ operations: strings, apiGroups: strings, apiVersions: strings, resources: strings, scope: 'string' }),
    ),
    failurePolicy: 'string',
    matchPolicy: 'string',
    namespaceSelector: labelSelector,
    objectSelector: labelSelector,
    sideEffects: 'string',
    timeoutSeconds: 'integer',
    admissionReviewVersions: strings,
    matchConditions: named,
    ...more,
  });
  return object({ apiVersion: 'string', kind: 'string', metadata, webhooks: listOf(webhook) });
}

/** The fields of webhook configurations in v1. */
export const WEBHOOK_KINDS: Readonly<Record<string, ManifestFieldType>> = {
  ValidatingWebhookConfiguration: webhookConfiguration({}),
  MutatingWebhookConfiguration: webhookConfiguration({ reinvocationPolicy: 'string' }),
};
