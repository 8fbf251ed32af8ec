/**
 * The compiled form of policies: plain JSON data, all that a bundle holds. Defaults are filled in, and each expression has
 * its checked code, or the error of the API server's compiler.
 *
 * Each constant is the check of a part, and the type of the same name is made from it.
 */
import {
  EXACT_VERSIONS,
  type LabelSelector,
  type LabelSelectorRequirement,
  type MatchResources,
  type NamedRule,
  type ParamRef,
  type StoredNative,
} from '#engine/kubernetes';
import type { StoredSchema } from '#engine/merge';
import { isObject, type JsonObject } from '#engine/values';
import {
  boolean,
  either,
  listOf,
  mapOf,
  number,
  object,
  oneOf,
  optional,
  type Shape,
  shapeOf,
  string,
  type TypeOf,
  unchecked,
} from './shape.ts';

const strings = listOf(string);

const jsonObject: Shape<JsonObject> = (value, place) => (isObject(value) ? undefined : `${place} is not an object`);

export const labelSelector: Shape<LabelSelector> = shapeOf<LabelSelector>({
  matchLabels: optional(mapOf(string)),
  matchExpressions: optional(
    listOf(shapeOf<LabelSelectorRequirement>({ key: string, operator: string, values: optional(strings) })),
  ),
});

const namedRule = shapeOf<NamedRule>({
  operations: optional(strings),
  apiGroups: optional(strings),
  apiVersions: optional(strings),
  resources: optional(strings),
  resourceNames: optional(strings),
  scope: optional(string),
});

const matchResources = shapeOf<MatchResources>({
  matchPolicy: optional(oneOf('Exact', 'Equivalent')),
  namespaceSelector: optional(labelSelector),
  objectSelector: optional(labelSelector),
  resourceRules: optional(listOf(namedRule)),
  excludeResourceRules: optional(listOf(namedRule)),
});

const paramRef = shapeOf<ParamRef>({
  name: optional(string),
  namespace: optional(string),
  selector: optional(labelSelector),
  parameterNotFoundAction: optional(oneOf('Allow', 'Deny')),
});

const compiledExpression = either(
  object({
    source: string,
    /** `planProgram` of `#cel/runtime` checks it. */
    code: unchecked<unknown>(),
    /** The type of the result. */
    type: string,
  }),
  object({
    source: string,
    /** The API server's text of why the expression does not compile. */
    error: string,
  }),
);
export type CompiledExpression = TypeOf<typeof compiledExpression>;

/** A match condition or a variable. */
const namedExpression = object({ name: string, expression: compiledExpression });
export type CompiledVariable = TypeOf<typeof namedExpression>;

const compiledParamKind = object({
  apiVersion: string,
  kind: string,
  /** The resource of the kind. Without it the policy has a configuration error. */
  resource: optional(
    object({
      /** The plural name. */
      name: string,
      namespaced: boolean,
      /** Whether the API server reads its objects as a Go type. */
      native: boolean,
    }),
  ),
});
export type CompiledParamKind = TypeOf<typeof compiledParamKind>;

const bindingMembers = {
  name: string,
  paramRef: optional(paramRef),
  matchResources: optional(matchResources),
  /** A label selector as kubectl takes it: the binding applies only to these clusters. */
  clusterSelector: optional(string),
};
const compiledBinding = object(bindingMembers);
export type CompiledBinding = TypeOf<typeof compiledBinding>;

const compiledValidatingBinding = object({
  ...bindingMembers,
  validationActions: listOf(oneOf('Deny', 'Warn', 'Audit')),
});
export type CompiledValidatingBinding = TypeOf<typeof compiledValidatingBinding>;

const compiledLookup = object({
  apiVersion: string,
  resource: string,
  kind: string,
  namespaced: boolean,
  verb: oneOf('get', 'list'),
  /** Absent: any. */
  namespace: optional(string),
  name: optional(string),
  /** The paths that the policy can read. `*` is every item of a list or map, and `**` all that is below. */
  fields: listOf(strings),
});
export type CompiledLookup = TypeOf<typeof compiledLookup>;

const policyMembers = {
  name: string,
  /** Any text: the API server treats an unknown value in its own way. */
  failurePolicy: string,
  paramKind: optional(compiledParamKind),
  matchConstraints: optional(matchResources),
  matchConditions: listOf(namedExpression),
  variables: listOf(namedExpression),
  /** Set, if only as an empty list, when it calls `resource.*`. */
  lookups: optional(listOf(compiledLookup)),
};

const compiledValidation = object({
  expression: compiledExpression,
  message: optional(string),
  reason: optional(string),
  messageExpression: optional(compiledExpression),
});
export type CompiledValidation = TypeOf<typeof compiledValidation>;

const help = object({ url: optional(string), contact: optional(string) });
export type Help = TypeOf<typeof help>;

const policyClass = object({ severity: optional(string), category: optional(string) });
export type PolicyClass = TypeOf<typeof policyClass>;

const compiledValidatingPolicy = object({
  ...policyMembers,
  bindings: listOf(compiledValidatingBinding),
  /** It gets a native copy in the API servers that can run it. Stored bundles keep this older name. */
  backstop: optional(boolean),
  /** Where a user whom it denies gets help. It changes no verdict. */
  help: optional(help),
  /** For the reports that senders write. It changes no verdict. */
  class: optional(policyClass),
  validations: listOf(compiledValidation),
  auditAnnotations: listOf(object({ key: string, valueExpression: compiledExpression })),
});
export type CompiledValidatingPolicy = TypeOf<typeof compiledValidatingPolicy>;

const compiledMutatingPolicy = object({
  ...policyMembers,
  bindings: listOf(compiledBinding),
  reinvocationPolicy: optional(oneOf('Never', 'IfNeeded')),
  mutations: listOf(
    object({
      patchType: oneOf('ApplyConfiguration', 'JSONPatch'),
      /** Absent when the mutation does not have the field that belongs to its `patchType`. */
      expression: optional(compiledExpression),
    }),
  ),
});
export type CompiledMutatingPolicy = TypeOf<typeof compiledMutatingPolicy>;

const compiledCustomResource = object({
  group: string,
  kind: string,
  /** The plural name. */
  resource: string,
  namespaced: boolean,
  /** Whether the versions differ only in `apiVersion` (conversion strategy None). */
  convertible: boolean,
  versions: listOf(
    object({
      name: string,
      /** The parts of the structural schema that have defaults. Absent when there are none. */
      defaults: optional(jsonObject),
      /** The subresources that the version serves: `status`, `scale`. */
      subresources: strings,
    }),
  ),
});
export type CompiledCustomResource = TypeOf<typeof compiledCustomResource>;

/** Absent lists do not restrict. The names of namespaces, objects and containers can be patterns with `*`. */
const compiledException = object({
  name: string,
  /** Validating policies. Empty for an exception that has only `mutations`. */
  policies: strings,
  /** Mutating policies. Such an exception has no checks, containers, images or values. */
  mutations: optional(strings),
  /** As `checkOf` names the validations of these policies. */
  checks: optional(strings),
  /** A validation is excepted only if it passes once these containers are left out of the object. */
  containers: optional(strings),
  /** The same for the containers with these images (`imageRegex`). With `containers`, both must match. */
  images: optional(strings),
  /** With `containers` or `images`: a container's values are left out only if it has no others than these. */
  containerValues: optional(object({ capabilities: optional(strings), hostPorts: optional(listOf(number)) })),
  /** It holds only for requests for which each of these is true. */
  matchConditions: optional(listOf(namedExpression)),
  clusters: optional(strings),
  clusterSelector: optional(string),
  namespaces: optional(strings),
  objects: optional(listOf(object({ kind: string, name: string }))),
  reason: string,
  owner: string,
  /** RFC 3339 in UTC: the first moment at which it does not hold. */
  expires: string,
});
export type CompiledException = TypeOf<typeof compiledException>;

const compiledAttestor = object({
  name: string,
  /** Globs of repositories. */
  images: strings,
  /** SubjectPublicKeyInfo in base64. Either this or `identities` is empty. */
  keys: strings,
  identities: listOf(
    object({
      issuer: optional(string),
      issuerRegExp: optional(string),
      subject: optional(string),
      subjectRegExp: optional(string),
      sourceRepository: optional(string),
    }),
  ),
  /** Sigstore's trusted_root.json; empty for a key without a log. */
  trustedRoot: jsonObject,
  transparencyLog: boolean,
  signatureRepository: optional(string),
  annotations: optional(mapOf(string)),
  onUnavailable: oneOf('Deny', 'Allow'),
  tokenHosts: optional(strings),
  redirectHosts: optional(strings),
});
export type CompiledAttestor = TypeOf<typeof compiledAttestor>;

const compiledPolicies = object({
  /** The version of this format. */
  version: oneOf(1),
  /** The minor version of Kubernetes whose compiler checked the expressions. */
  kubernetes: oneOf(...EXACT_VERSIONS),
  validating: listOf(compiledValidatingPolicy),
  mutating: listOf(compiledMutatingPolicy),
  /** The custom resources that are compiled along with the policies. */
  customResources: listOf(compiledCustomResource),
  /** How the kinds that can be mutated are merged. `link` of `#merge` checks the nodes. */
  mergeSchema: shapeOf<StoredSchema>({ types: listOf(unchecked()), kinds: mapOf(mapOf(number)) }),
  /** The Go types of the built-in kinds that can be mutated. `linkNative` of `#kubernetes` checks them. */
  nativeTypes: shapeOf<StoredNative>({ types: listOf(unchecked()), kinds: mapOf(mapOf(number)) }),
  /** Param objects that are compiled along with the policies. */
  params: listOf(jsonObject),
  /** Set, if only as an empty list, when a policy calls `images.*`. */
  attestors: optional(listOf(compiledAttestor)),
  /** All exceptions, for any cluster and time. The engine does not read them. */
  exceptions: optional(listOf(compiledException)),
  /** Those that hold for one cluster at one time. Only `viewOf` sets them. */
  activeExceptions: optional(listOf(compiledException)),
});
export type CompiledPolicies = TypeOf<typeof compiledPolicies>;

/** Checks data that was loaded. The error names the first wrong place: `policies.validating[0].name is not a string`. */
export function decodePolicies(data: unknown): CompiledPolicies | { readonly error: string } {
  const fault = compiledPolicies(data, 'policies');
  return fault === undefined ? (data as CompiledPolicies) : { error: fault };
}

export type CompiledPolicy = CompiledValidatingPolicy | CompiledMutatingPolicy;
