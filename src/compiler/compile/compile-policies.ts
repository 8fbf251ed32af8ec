/**
 * Compiles manifests to policies: validates them, adds defaults, compiles expressions, and joins policies with
 * bindings.
 */

import type { Diagnostic } from '#engine/diagnostics';
import {
  DEFAULT_VERSION,
  type ExactVersion,
  exactVersion,
  linkNative,
  POLICY_GROUP,
  parseApiVersion,
} from '#engine/kubernetes';
import { builtinNative, nativeClosure } from '#engine/kubernetes/types/author.ts';
import { link } from '#engine/merge';
import { anyCustomResource, builtinSchema, closure, crdSchema } from '#engine/merge/schemas.ts';
import type {
  CompiledBinding,
  CompiledCustomResource,
  CompiledMutatingPolicy,
  CompiledPolicies,
  CompiledValidatingBinding,
  CompiledValidatingPolicy,
} from '#engine/policy';
import { allPolicies, clusterSelectorOf, decidingLike } from '#engine/policy';
import { groupBy, once, stringAt } from '#engine/values';
import { annotationErrors, wantsNativeCopy } from './annotations/fleet-annotations.ts';
import { readHelpAnnotations } from './annotations/help.ts';
import { type Attestors, compileAttestors } from './attestors/attestors.ts';
import { concernImages } from './attestors/image-calls.ts';
import {
  findRepeatedObjects,
  paramsWithoutNamespace,
  policyNameOf,
  unbound,
  withoutParams,
} from './cross-document-checks.ts';
import { DEFAULT_FAILURE_POLICY, withMatchDefaults } from './defaults.ts';
import { compileExceptions } from './exceptions/exceptions.ts';
import { type ExpressionCompiler, expressionCompiler } from './expressions/policy-expressions.ts';
import { bindingSchema } from './kinds/binding-schema.ts';
import { customResource, isDefinition } from './kinds/custom-resources.ts';
import { GATEWAY_RESOURCES } from './kinds/gateway-resources.ts';
import { matchedKinds } from './kinds/matched-kinds.ts';
import {
  mutatedKinds,
  renamedKinds,
  type ServedKind,
  servedResources,
  subresourceKinds,
} from './kinds/mutated-kinds.ts';
import { type ObjectTypes, objectTypes } from './kinds/object-types.ts';
import { adviseOnParamKind, paramErrors, paramObjects, resolveParamKind } from './kinds/param-kinds.ts';
import { callsResourceLibrary } from './lookups/library-calls.ts';
import { compileLookups } from './lookups/lookups.ts';
import { findPatchWarnings } from './patches/patch-warnings.ts';
import type { PolicyDocument } from './policy-document.ts';
import { type PolicySpec, specOf } from './spec.ts';
import { usedDocuments } from './used-documents.ts';
import { validateDocument } from './validation/index.ts';
import { versionWarnings } from './versions/lowest-version.ts';
import { configurationWarnings } from './warnings/configuration-warnings.ts';
import { impossibleNames } from './warnings/impossible-names.ts';
import { ruleWarnings } from './warnings/rule-warnings.ts';
import { findStringIncludes } from './warnings/string-includes.ts';
import { typeWarnings } from './warnings/type-warnings.ts';

export interface CompileOptions {
  /**
   * `false` compiles objects that the API would refuse, as the API server runs objects that are already stored. An
   * expression that does not compile is then part of the result instead of an error. Default: `true`.
   */
  readonly validate?: boolean;
  /** `false` leaves out the warnings of the type check for each matched kind, which takes most of the time. Default: `true`. */
  readonly checkTypes?: boolean;
  /** Whether policies and bindings keep the order of the documents. By default they are sorted by name. */
  readonly keepOrder?: boolean;
  /**
   * The minor version of Kubernetes that checks and decides, `1.36` by default. Policies that it could not evaluate itself get a
   * warning.
   */
  readonly kubernetes?: string;
}

export interface Compilation {
  /** Absent when there is an error. */
  readonly compiled?: CompiledPolicies;
  readonly diagnostics: readonly Diagnostic[];
}

export function compilePolicies(given: readonly PolicyDocument[], options: CompileOptions = {}): Compilation {
  const { validate = true, keepOrder = false, checkTypes = true } = options;
  const documents = validate ? usedDocuments(given) : given;
  const kubernetes = exactVersion(options.kubernetes ?? DEFAULT_VERSION);
  const diagnostics: Diagnostic[] = [];
  const definitions = documents.filter(isDefinition);
  const customResources = definitions.flatMap((definition) => customResource(definition) ?? []);
  const inOrder = keepOrder
    ? documents
    : [...documents].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
  const byKind = groupBy(
    inOrder.filter(({ apiVersion }) => apiVersion === `${POLICY_GROUP}/v1`),
    ({ kind }) => kind,
  );
  const ofKind = (kind: string): readonly PolicyDocument[] => byKind.get(kind) ?? [];
  const bindings = {
    validating: groupBy(ofKind('ValidatingAdmissionPolicyBinding'), policyNameOf),
    mutating: groupBy(ofKind('MutatingAdmissionPolicyBinding'), policyNameOf),
  };

  if (validate) for (const document of documents) diagnostics.push(...validateDocument(document));
  const goTypes = once(() => linkNative(builtinNative(kubernetes)));
  const context: Context = {
    validate,
    diagnostics,
    customResources,
    kubernetes,
    served: servedResources(customResources),
    checkTypes,
    types: once(() => objectTypes(goTypes(), definitions)),
  };
  const validating = ofKind('ValidatingAdmissionPolicy').map((policy) =>
    compileValidating(policy, bindings.validating, context),
  );
  const mutating = ofKind('MutatingAdmissionPolicy').map((policy) =>
    compileMutating(policy, bindings.mutating, context),
  );
  // The playground loads the compilers of exceptions and attestors at their first call.
  const { exceptions, diagnostics: ofExceptions } = inOrder.some(({ apiVersion }) =>
    apiVersion.startsWith('postern.dev/'),
  )
    ? compileExceptions(inOrder, { validating, mutating }, kubernetes, given.filter(isDefinition))
    : { exceptions: [], diagnostics: [] };
  const ofImages: Attestors = concernImages(inOrder) ? compileAttestors(inOrder) : { diagnostics: [] };
  const { attestors, diagnostics: ofAttestors } = ofImages;
  diagnostics.push(...ofExceptions, ...ofAttestors, ...documents.flatMap(annotationErrors));
  if (validate) {
    diagnostics.push(...unbound(ofKind, validating, mutating), ...findRepeatedObjects(documents));
    for (const kind of ['ValidatingAdmissionPolicy', 'MutatingAdmissionPolicy'])
      diagnostics.push(...withoutParams(ofKind(kind), ofKind(`${kind}Binding`)));
    diagnostics.push(...paramErrors(documents, allPolicies({ validating, mutating }), goTypes));
    diagnostics.push(...paramsWithoutNamespace(documents, allPolicies({ validating, mutating })));
    for (const binding of ['ValidatingAdmissionPolicyBinding', 'MutatingAdmissionPolicyBinding'].flatMap(ofKind)) {
      const { matchResources } = specOf<'MutatingAdmissionPolicyBinding'>(binding);
      diagnostics.push(...ruleWarnings(binding, matchResources, ['spec', 'matchResources'], context.served));
    }
    for (const [kind, policies] of [
      ['ValidatingAdmissionPolicy', validating],
      ['MutatingAdmissionPolicy', mutating],
    ] as const) {
      ofKind(kind).forEach((document, index) => {
        const policy = policies[index];
        if (policy) diagnostics.push(...versionWarnings(document, policy, options.kubernetes, goTypes));
      });
    }
  }
  if (diagnostics.some(({ severity }) => severity === 'error')) return { diagnostics };
  const customKinds = given.filter(isDefinition).map(({ object }) => stringAt(object, 'spec', 'names', 'kind'));
  if (validate)
    diagnostics.push(...documents.flatMap((one) => impossibleNames(one, { validating, mutating }, customKinds)));

  const builtin = builtinSchema(kubernetes);
  const custom = definitions.map((definition) => {
    const imported = crdSchema(definition.object, builtin);
    if ('schema' in imported) return imported.schema;
    for (const message of imported.errors) {
      diagnostics.push({ severity: 'warning', code: 'crd-schema', message, span: definition.span(['spec']) });
    }
    return undefined;
  });
  const kinds = mutatedKinds(mutating, customResources);
  const schemas = [
    ...custom.filter((schema) => schema !== undefined),
    builtin,
    ...(kinds.length > 0 ? [...bindingSchema(builtin), anyCustomResource(builtin)] : []),
  ];
  const compiled: CompiledPolicies = {
    version: 1,
    kubernetes,
    validating,
    mutating,
    ...(mutating.some(({ backstop }) => backstop) && { testedMutations: [] }),
    customResources,
    mergeSchema: closure(schemas, kinds),
    nativeTypes: nativeClosure(builtinNative(kubernetes), [
      ...kinds,
      ...subresourceKinds(mutating, kubernetes),
      ...renamedKinds(mutating),
    ]),
    params: paramObjects(documents, allPolicies({ validating, mutating }), customResources),
    ...(attestors ? { attestors } : {}),
    ...(exceptions.length > 0 ? { exceptions } : {}),
  };
  if (validate && mutating.length > 0) {
    const schema = link(compiled.mergeSchema);
    ofKind('MutatingAdmissionPolicy').forEach((document, index) => {
      const policy = mutating[index];
      if (policy) diagnostics.push(...configurationWarnings(document, policy, schema, customResources));
    });
  }
  return { compiled: decidingLike(compiled, options.kubernetes), diagnostics };
}

/** Bindings by the name of their policy. */
type Bindings = ReadonlyMap<string, readonly PolicyDocument[]>;

interface Context {
  readonly validate: boolean;
  readonly diagnostics: Diagnostic[];
  readonly customResources: readonly CompiledCustomResource[];
  readonly kubernetes: ExactVersion;
  readonly served: readonly ServedKind[];
  readonly checkTypes: boolean;
  /** Made when they are first needed: that takes some time. */
  types(): ObjectTypes;
}

function compileValidating(document: PolicyDocument, bindings: Bindings, context: Context): CompiledValidatingPolicy {
  const spec = specOf<'ValidatingAdmissionPolicy'>(document);
  const compiler = expressionCompiler(document, spec.paramKind !== undefined, context.validate, context.kubernetes);
  const base = compileBase(document, spec, compiler, context);
  const compiled: CompiledValidatingPolicy = {
    ...base,
    ...(wantsNativeCopy(document) ? { backstop: true } : {}),
    ...readHelpAnnotations(document),
    bindings: bindingsOf(document, spec, bindings).map(compileValidatingBinding),
    validations: (spec.validations ?? []).map(({ expression, message, messageExpression, reason }, index) => ({
      expression: compiler.compile(expression ?? '', 'validation', ['spec', 'validations', index, 'expression']),
      ...(message === undefined ? {} : { message }),
      ...(reason === undefined ? {} : { reason }),
      ...(messageExpression === undefined || messageExpression === ''
        ? {}
        : {
            messageExpression: compiler.compile(messageExpression, 'message', [
              'spec',
              'validations',
              index,
              'messageExpression',
            ]),
          }),
    })),
    auditAnnotations: (spec.auditAnnotations ?? []).map(({ key, valueExpression }, index) => ({
      key: key ?? '',
      valueExpression: compiler.compile(valueExpression ?? '', 'auditAnnotation', [
        'spec',
        'auditAnnotations',
        index,
        'valueExpression',
      ]),
    })),
  };
  if (context.validate) context.diagnostics.push(...expressionDiagnostics(document, spec, compiler, context));
  return compiled;
}

function compileMutating(document: PolicyDocument, bindings: Bindings, context: Context): CompiledMutatingPolicy {
  const spec = specOf<'MutatingAdmissionPolicy'>(document);
  const compiler = expressionCompiler(document, spec.paramKind !== undefined, context.validate, context.kubernetes);
  const base = compileBase(document, spec, compiler, context);
  const compiled: CompiledMutatingPolicy = {
    ...base,
    ...(wantsNativeCopy(document) ? { backstop: true } : {}),
    ...(spec.reinvocationPolicy === undefined ? {} : { reinvocationPolicy: spec.reinvocationPolicy }),
    bindings: bindingsOf(document, spec, bindings).map(compileBinding),
    mutations: (spec.mutations ?? []).map(({ patchType, applyConfiguration, jsonPatch }, index) => {
      const path = ['spec', 'mutations', index];
      if (patchType === 'JSONPatch' && jsonPatch) {
        return {
          patchType,
          expression: compiler.compile(jsonPatch.expression ?? '', 'jsonPatch', [...path, 'jsonPatch', 'expression']),
        };
      }
      if (patchType === 'ApplyConfiguration' && applyConfiguration) {
        const at = [...path, 'applyConfiguration', 'expression'];
        return {
          patchType,
          expression: compiler.compile(applyConfiguration.expression ?? '', 'applyConfiguration', at),
        };
      }
      return { patchType: patchType ?? '' };
    }),
  };
  if (context.validate) context.diagnostics.push(...expressionDiagnostics(document, spec, compiler, context));
  return compiled;
}

/** The errors of the expressions, and the warnings that the types of the matched kinds give. */
function expressionDiagnostics(
  document: PolicyDocument,
  { matchConstraints, paramKind }: PolicySpec,
  { diagnostics, valid }: ExpressionCompiler,
  { kubernetes, served, checkTypes, types }: Context,
): readonly Diagnostic[] {
  const params = paramKind && { apiVersion: paramKind.apiVersion ?? '', kind: paramKind.kind ?? '' };
  const policy = {
    document,
    expressions: valid,
    kubernetes,
    ...matchedKinds(matchConstraints, served),
    ...(params ? { paramKind: params } : {}),
  };
  return [
    ...diagnostics,
    ...ruleWarnings(document, matchConstraints, ['spec', 'matchConstraints'], served),
    ...(checkTypes ? typeWarnings(policy, types()) : []),
    ...(checkTypes && document.kind === 'MutatingAdmissionPolicy' ? findPatchWarnings(policy, types()) : []),
    // The search only saves time.
    ...(checkTypes && valid.some(({ source }) => source.includes('includes'))
      ? findStringIncludes(policy, types())
      : []),
  ];
}

function compileBase(
  document: PolicyDocument,
  spec: PolicySpec,
  compiler: ExpressionCompiler,
  { customResources, validate, diagnostics, types }: Context,
): Omit<CompiledValidatingPolicy, 'bindings' | 'validations' | 'auditAnnotations'> {
  const variables = compiler.variables(
    (spec.variables ?? []).map(({ name, expression }) => ({ name: name ?? '', expression: expression ?? '' })),
  );
  const paramKind = spec.paramKind && resolveParamKind(spec.paramKind, customResources);
  if (validate && paramKind && !paramKind.resource) {
    diagnostics.push({
      severity: 'warning',
      code: 'unknown-param-kind',
      message: `unknown paramKind \`${paramKind.kind}\` in \`${paramKind.apiVersion}\`: the policy always fails, and its failurePolicy decides`,
      field: 'spec.paramKind',
      span: document.span(['spec', 'paramKind']),
      help: adviseOnParamKind(paramKind, customResources),
    });
  }
  const lookedUp = callsResourceLibrary(document)
    ? compileLookups(document, [...customResources, ...GATEWAY_RESOURCES], types)
    : undefined;
  diagnostics.push(...(lookedUp?.diagnostics ?? []));
  return {
    name: document.name,
    ...(lookedUp ? { lookups: lookedUp.lookups } : {}),
    failurePolicy: spec.failurePolicy ?? DEFAULT_FAILURE_POLICY,
    ...(paramKind ? { paramKind } : {}),
    ...(spec.matchConstraints ? { matchConstraints: withMatchDefaults(spec.matchConstraints) } : {}),
    variables,
    matchConditions: (spec.matchConditions ?? []).map(({ name, expression }, index) => ({
      name: name ?? '',
      expression: compiler.compile(expression ?? '', 'matchCondition', [
        'spec',
        'matchConditions',
        index,
        'expression',
      ]),
    })),
  };
}

function compileValidatingBinding(document: PolicyDocument): CompiledValidatingBinding {
  const spec = specOf<'ValidatingAdmissionPolicyBinding'>(document);
  return { ...compileBinding(document), validationActions: spec.validationActions ?? [] };
}

function compileBinding(document: PolicyDocument): CompiledBinding {
  const spec = specOf<'MutatingAdmissionPolicyBinding'>(document);
  const clusterSelector = clusterSelectorOf(document.object);
  return {
    name: document.name,
    ...(clusterSelector === undefined ? {} : { clusterSelector }),
    ...(spec.paramRef ? { paramRef: spec.paramRef } : {}),
    ...(spec.matchResources ? { matchResources: withMatchDefaults(spec.matchResources) } : {}),
  };
}

/** The bindings of a policy. k8s: a policy whose paramKind has an invalid `apiVersion` is ignored. */
function bindingsOf(policy: PolicyDocument, { paramKind }: PolicySpec, bindings: Bindings): readonly PolicyDocument[] {
  if (paramKind && !parseApiVersion(paramKind.apiVersion ?? '')) return [];
  return bindings.get(policy.name) ?? [];
}
