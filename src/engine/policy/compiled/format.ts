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
  type DataShape,
  declaredShape,
  eitherShape,
  listOfShape,
  mapOfShape,
  number,
  object,
  oneOfValues,
  optionalMember,
  string,
  type TypeOf,
  unchecked,
} from './shape.ts';

const strings = listOfShape(string);

const jsonObject: DataShape<JsonObject> = (value, place) => (isObject(value) ? undefined : `${place} is not an object`);

export const labelSelector: DataShape<LabelSelector> = declaredShape<LabelSelector>({
  matchLabels: optionalMember(mapOfShape(string)),
  matchExpressions: optionalMember(
    listOfShape(
      declaredShape<LabelSelectorRequirement>({ key: string, operator: string, values: optionalMember(strings) }),
    ),
  ),
});

const namedRule = declaredShape<NamedRule>({
  operations: optionalMember(strings),
  apiGroups: optionalMember(strings),
  apiVersions: optionalMember(strings),
  resources: optionalMember(strings),
  resourceNames: optionalMember(strings),
  scope: optionalMember(string),
});

const matchResources = declaredShape<MatchResources>({
  matchPolicy: optionalMember(oneOfValues('Exact', 'Equivalent')),
  namespaceSelector: optionalMember(labelSelector),
  objectSelector: optionalMember(labelSelector),
  resourceRules: optionalMember(listOfShape(namedRule)),
  excludeResourceRules: optionalMember(listOfShape(namedRule)),
});

const paramRef = declaredShape<ParamRef>({
  name: optionalMember(string),
  namespace: optionalMember(string),
  selector: optionalMember(labelSelector),
  parameterNotFoundAction: optionalMember(oneOfValues('Allow', 'Deny')),
});

const compiledExpression = eitherShape(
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
  resource: optionalMember(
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
  paramRef: optionalMember(paramRef),
  matchResources: optionalMember(matchResources),
  /** A label selector as kubectl takes it: the binding applies only to these clusters. */
  clusterSelector: optionalMember(string),
};
const compiledBinding = object(bindingMembers);
export type CompiledBinding = TypeOf<typeof compiledBinding>;

const compiledValidatingBinding = object({
  ...bindingMembers,
  validationActions: listOfShape(oneOfValues('Deny', 'Warn', 'Audit')),
});
export type CompiledValidatingBinding = TypeOf<typeof compiledValidatingBinding>;

const compiledLookup = object({
  apiVersion: string,
  resource: string,
  kind: string,
  namespaced: boolean,
  verb: oneOfValues('get', 'list'),
  /** Absent: any. */
  namespace: optionalMember(string),
  name: optionalMember(string),
  /** The paths that the policy can read. `*` is every item of a list or map, and `**` all that is below. */
  fields: listOfShape(strings),
});
export type CompiledLookup = TypeOf<typeof compiledLookup>;

const policyMembers = {
  name: string,
  /** Any text: the API server treats an unknown value in its own way. */
  failurePolicy: string,
  paramKind: optionalMember(compiledParamKind),
  matchConstraints: optionalMember(matchResources),
  matchConditions: listOfShape(namedExpression),
  variables: listOfShape(namedExpression),
  /** Set, if only as an empty list, when it calls `resource.*`. */
  lookups: optionalMember(listOfShape(compiledLookup)),
};

const compiledValidation = object({
  expression: compiledExpression,
  message: optionalMember(string),
  reason: optionalMember(string),
  messageExpression: optionalMember(compiledExpression),
});
export type CompiledValidation = TypeOf<typeof compiledValidation>;

const help = object({ url: optionalMember(string), contact: optionalMember(string) });
export type Help = TypeOf<typeof help>;

const policyClass = object({ severity: optionalMember(string), category: optionalMember(string) });
export type PolicyClass = TypeOf<typeof policyClass>;

const compiledValidatingPolicy = object({
  ...policyMembers,
  bindings: listOfShape(compiledValidatingBinding),
  /** It gets a native copy in the API servers that can run it. Stored bundles keep this older name. */
  backstop: optionalMember(boolean),
  /** Where a user whom it denies gets help. It changes no verdict. */
  help: optionalMember(help),
  /** For the reports that senders write. It changes no verdict. */
  class: optionalMember(policyClass),
  validations: listOfShape(compiledValidation),
  auditAnnotations: listOfShape(object({ key: string, valueExpression: compiledExpression })),
});
export type CompiledValidatingPolicy = TypeOf<typeof compiledValidatingPolicy>;

const compiledMutatingPolicy = object({
  ...policyMembers,
  bindings: listOfShape(compiledBinding),
  /** It asks for a native copy. A stored bundle has this beside `compiled` (runtime/bundle/mutation-marks.ts). */
  backstop: optionalMember(boolean),
  reinvocationPolicy: optionalMember(oneOfValues('Never', 'IfNeeded')),
  mutations: listOfShape(
    object({
      patchType: oneOfValues('ApplyConfiguration', 'JSONPatch'),
      /** Absent when the mutation does not have the field that belongs to its `patchType`. */
      expression: optionalMember(compiledExpression),
    }),
  ),
});
export type CompiledMutatingPolicy = TypeOf<typeof compiledMutatingPolicy>;

/**
 * What a mutation does with an object that it has patched, the worst for a native copy first:
 *
 * - `patches-again`: it changes the object again.
 * - `depends-on-map-order`: it would have made another patch if the keys of a map had another order.
 * - `still-matches`: it leaves the object alone, but a prefilter would still call for it.
 * - `done`: a match condition or `posternNeedsPatch` is false.
 */
export const PATCH_RESULTS = ['patches-again', 'depends-on-map-order', 'still-matches', 'done'] as const;
export type PatchResult = (typeof PATCH_RESULTS)[number];

const testedMutation = object({ name: string, result: oneOfValues(...PATCH_RESULTS) });

const compiledCustomResource = object({
  group: string,
  kind: string,
  /** The plural name. */
  resource: string,
  namespaced: boolean,
  /** Whether the versions differ only in `apiVersion` (conversion strategy None). */
  convertible: boolean,
  versions: listOfShape(
    object({
      name: string,
      /** The parts of the structural schema that have defaults. Absent when there are none. */
      defaults: optionalMember(jsonObject),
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
  mutations: optionalMember(strings),
  /** As `checkOf` names the validations of these policies. */
  checks: optionalMember(strings),
  /** A validation is excepted only if it passes once these containers are left out of the object. */
  containers: optionalMember(strings),
  /** The same for the containers with these images (`imageRegex`). With `containers`, both must match. */
  images: optionalMember(strings),
  /** With `containers` or `images`: a container's values are left out only if it has no others than these. */
  containerValues: optionalMember(
    object({ capabilities: optionalMember(strings), hostPorts: optionalMember(listOfShape(number)) }),
  ),
  /** It holds only for requests for which each of these is true. */
  matchConditions: optionalMember(listOfShape(namedExpression)),
  clusters: optionalMember(strings),
  clusterSelector: optionalMember(string),
  namespaces: optionalMember(strings),
  objects: optionalMember(listOfShape(object({ kind: string, name: string }))),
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
  identities: listOfShape(
    object({
      issuer: optionalMember(string),
      issuerRegExp: optionalMember(string),
      subject: optionalMember(string),
      subjectRegExp: optionalMember(string),
      sourceRepository: optionalMember(string),
    }),
  ),
  /** Sigstore's trusted_root.json; empty for a key without a log. */
  trustedRoot: jsonObject,
  transparencyLog: boolean,
  signatureRepository: optionalMember(string),
  annotations: optionalMember(mapOfShape(string)),
  onUnavailable: oneOfValues('Deny', 'Allow'),
  tokenHosts: optionalMember(strings),
  redirectHosts: optionalMember(strings),
});
export type CompiledAttestor = TypeOf<typeof compiledAttestor>;

const compiledPolicies = object({
  /** The version of this format. */
  version: oneOfValues(1),
  /** The minor version of Kubernetes whose compiler checked the expressions. */
  kubernetes: oneOfValues(...EXACT_VERSIONS),
  validating: listOfShape(compiledValidatingPolicy),
  mutating: listOfShape(compiledMutatingPolicy),
  /**
   * Set if a mutation asks for a native copy: those of them that have patched an object of the project's tests. A stored
   * bundle has this beside `compiled`, and one of an older command lacks it.
   */
  testedMutations: optionalMember(listOfShape(testedMutation)),
  /** The custom resources that are compiled along with the policies. */
  customResources: listOfShape(compiledCustomResource),
  /** How the kinds that can be mutated are merged. `link` of `#merge` checks the nodes. */
  mergeSchema: declaredShape<StoredSchema>({ types: listOfShape(unchecked()), kinds: mapOfShape(mapOfShape(number)) }),
  /** The Go types of the built-in kinds that can be mutated. `linkNative` of `#kubernetes` checks them. */
  nativeTypes: declaredShape<StoredNative>({ types: listOfShape(unchecked()), kinds: mapOfShape(mapOfShape(number)) }),
  /** Param objects that are compiled along with the policies. */
  params: listOfShape(jsonObject),
  /** Set, if only as an empty list, when a policy calls `images.*`. */
  attestors: optionalMember(listOfShape(compiledAttestor)),
  /** All exceptions, for any cluster and time. The engine does not read them. */
  exceptions: optionalMember(listOfShape(compiledException)),
  /** Those that hold for one cluster at one time. Only `viewOf` sets them. */
  activeExceptions: optionalMember(listOfShape(compiledException)),
});
export type CompiledPolicies = TypeOf<typeof compiledPolicies>;

/** Checks data that was loaded. The error names the first wrong place: `policies.validating[0].name is not a string`. */
export function decodePolicies(data: unknown): CompiledPolicies | { readonly error: string } {
  const fault = compiledPolicies(data, 'policies');
  return fault === undefined ? (data as CompiledPolicies) : { error: fault };
}

export type CompiledPolicy = CompiledValidatingPolicy | CompiledMutatingPolicy;
