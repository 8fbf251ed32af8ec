/**
 * Gives each added kind bindings of its own, and keeps the kind out of all others.
 *
 * A binding without `resourceRules` matches whatever its policy does. It would deny the kind at once, and lose its place
 * in the prefilter, so it gets an exclusion. Each binding that matches Deployments then gets a *twin*: a copy with the
 * same actions, selectors, clusters and params, but only for the kind.
 */
import { Document, visit } from 'yaml';
import { withLineEndsOf } from '#authoring/files';
import { SAFE_STRINGS } from '#compiler/manifest';
import { areOnlyForKinds } from '#compiler/prefilter';
import type { NamedRule } from '#engine/kubernetes';
import { editAt, goJson, type JsonObject, objectAt, stringAt, stringsAt } from '#engine/values';
import { BINDING } from '../copy-files.ts';
import { documentText } from '../workload-bindings.ts';
import {
  bindingRules,
  type FileDocument,
  joinFile,
  splitFile,
  withExclusion,
  withoutExclusion,
} from './binding-file.ts';
import { ruleCovers, ruleForKind, splitKind } from './custom-kind.ts';
import { DEPLOYMENTS, type PolicyKinds } from './kind-rule.ts';

const TWIN_COMMENT = '# For a custom workload. Give it the same selectors and params as the binding for Deployments.';

/** Excludes the kinds from each binding of the policy in a file, except their own. Throws `InputError`. */
export function excludingKinds(file: string, text: string, policy: PolicyKinds): string {
  const documents = splitFile(text).map((document) =>
    policy.kinds.reduce(
      (result, kind) =>
        needsExclusion(result.object, kind, policy) ? withExclusion(file, result, exclusionOf(kind)) : result,
      document,
    ),
  );
  return joinFile(text, documents);
}

/** Whether a binding of the policy matches a kind, although it is not that kind's own. */
export function needsExclusion(binding: JsonObject, kind: string, policy: PolicyKinds): boolean {
  return (
    isBindingOf(policy, binding) && !isOnlyFor(policy.kinds, binding) && operationsOn(kind, binding, policy).length > 0
  );
}

/** Adds twins for those of `kinds` that have no binding in a copy's file yet, and excludes all kinds from the rest. */
export function withKindBindings(file: string, text: string, policy: PolicyKinds, kinds: readonly string[]): string {
  const documents = splitFile(excludingKinds(file, text, policy));
  const lacking = kinds.filter((kind) => bindingsForKind(documents, kind).length === 0);

  const twins = lacking.flatMap((kind) => twinsFor(documents, kind, policy));
  return joinFile(text, [...documents, ...twins.map((twin) => writeTwin(twin, text))]);
}

/**
 * Builds the twins that the bindings for Deployments in a further file lack. `existing` has all bindings of the project.
 * A twin exists if a binding has its name, or its `spec`.
 */
export function missingTwins(
  bindings: readonly JsonObject[],
  existing: readonly JsonObject[],
  kind: string,
  policy: PolicyKinds,
): readonly { readonly model: string; readonly twin: JsonObject }[] {
  const exists = (twin: JsonObject): boolean =>
    existing.some(
      (other) => nameOf(other) === nameOf(twin) || goJson(other['spec'] ?? null) === goJson(twin['spec'] ?? null),
    );

  return bindings
    .filter((model) => isBindingOf(policy, model) && operationsOn(DEPLOYMENTS, model, policy).length > 0)
    .map((model) => ({
      model: nameOf(model),
      twin: twinOf(model, `${nameOf(model)}-${suffixOf(kind, policy)}`, kind, operationsOn(DEPLOYMENTS, model, policy)),
    }))
    .filter(({ twin }) => !exists(twin));
}

/** Appends twins to the text of a YAML file, which can be empty. */
export function withTwins(text: string, twins: readonly JsonObject[]): string {
  return joinFile(text, [...splitFile(text), ...twins.map((twin) => writeTwin(twin, text))]);
}

export function hasKindBinding(text: string, kind: string): boolean {
  return bindingsForKind(splitFile(text), kind).length > 0;
}

/** Returns a copy's file as if no kind had been added. */
export function withoutKindBindings(text: string, policy: PolicyKinds): string {
  if (policy.kinds.length === 0) return text;

  const documents = splitFile(text)
    .filter(({ object }) => !isOnlyFor(policy.kinds, object))
    .map((document) =>
      policy.kinds.reduce((result, kind) => withoutExclusion(BINDING, result, exclusionOf(kind)), document),
    );
  return joinFile(text, documents);
}

/**
 * Carries the kinds of a copy's file from `before` an edit to `after` it. Twins are made anew, so that they follow the
 * edit. But if the bindings of a kind were no twins before, the user has chosen them, and they stay as they are.
 */
export function keepingKindBindings(before: string, after: string, policy: PolicyKinds): string {
  if (policy.kinds.length === 0) return after;

  const earlier = splitFile(before);
  const following = policy.kinds.filter((kind) => hasTwins(earlier, kind, policy));
  const kept = earlier.filter(({ object }) => isOnlyFor(policy.kinds, object) && !isOnlyFor(following, object));

  const text = joinFile(after, [...splitFile(withoutKindBindings(after, policy)), ...kept]);
  return withKindBindings(BINDING, text, policy, following);
}

/** Applies an edit that knows nothing of added kinds to a `binding.yaml`. */
export function editBesideKinds(text: string, policy: PolicyKinds, edit: (plain: string) => string): string {
  const plain = withoutKindBindings(text, policy);
  const edited = edit(plain);
  return edited === plain ? text : keepingKindBindings(text, edited, policy);
}

/** Says for each added kind what a `binding.yaml` does to it, in lines to append to the copy's outcome. */
export function kindNotes(text: string, policy: PolicyKinds): string {
  const documents = splitFile(text);

  const lines = policy.kinds.map((kind) => {
    const own = bindingsForKind(documents, kind);
    const command = `\`postern add ${policy.name} --kind ${kind}\``;
    if (own.length === 0) return `${kind} have no binding in ${BINDING}; ${command} adds one`;

    const differs = `. Their bindings differ from those for Deployments; to make them alike, delete ${own.map(nameOf).join(' and ')}, and run ${command}`;
    return `${kind} ${describeActions(own, kind, policy)}${hasTwins(documents, kind, policy) ? '' : differs}`;
  });
  return lines.map((line) => `\n  ${line}`).join('');
}

function describeActions(bindings: readonly JsonObject[], kind: string, policy: PolicyKinds): string {
  const denying = bindings.filter((binding) => stringsAt(binding, 'spec', 'validationActions').includes('Deny'));
  if (denying.length === 0) return 'only get a warning';
  if (denying.length === bindings.length) return 'are denied';

  const denied = denying.flatMap((binding) => operationsOn(kind, binding, policy));
  if (!denied.includes('UPDATE')) return 'are denied when they are created, but updates only get a warning';
  return `are denied by ${denying.map(nameOf).join(' and ')}, and otherwise only get a warning`;
}

/** Whether the bindings of a kind are those that `twinsFor` would make, whatever their names. */
function hasTwins(documents: readonly FileDocument[], kind: string, policy: PolicyKinds): boolean {
  const unnamed = (bindings: readonly JsonObject[]): string =>
    goJson(bindings.map((binding) => editAt(binding, ['metadata'], (metadata) => ({ ...metadata, name: '' }))));
  return unnamed(bindingsForKind(documents, kind)) === unnamed(twinsFor(documents, kind, policy));
}

/** Builds the bindings for a kind. If no binding matches Deployments, those for Pods get twins that only warn. */
function twinsFor(documents: readonly FileDocument[], kind: string, policy: PolicyKinds): readonly JsonObject[] {
  const bindings = documents.map(({ object }) => object).filter((object) => isBindingOf(policy, object));
  const forDeployments = bindings.filter((binding) => operationsOn(DEPLOYMENTS, binding, policy).length > 0);
  const forPods = bindings.filter((binding) => operationsOn('pods', binding, policy).length > 0);

  if (forDeployments.length === 0)
    return forPods.map((model) =>
      twinOf(onlyWarning(model), `${nameOf(model)}-${suffixOf(kind, policy)}`, kind, policy.operations),
    );

  const names = forDeployments.map(nameOf);
  return forDeployments.map((model) => {
    // The twin keeps its name when `--enforce` moves Deployments from the binding `a` to `a-workloads`.
    const short = nameOf(model).replace(/-workloads$/, '');
    const name = `${names.includes(short) ? nameOf(model) : short}-${suffixOf(kind, policy)}`;
    return twinOf(model, name, kind, operationsOn(DEPLOYMENTS, model, policy));
  });
}

/** The resource, or the whole kind if an earlier kind has the same resource in another group. */
function suffixOf(kind: string, { kinds }: PolicyKinds): string {
  const { resource } = splitKind(kind);
  return kinds.find((other) => splitKind(other).resource === resource) === kind ? resource : kind;
}

function twinOf(model: JsonObject, name: string, kind: string, operations: readonly string[]): JsonObject {
  const { resourceRules: _, excludeResourceRules: __, ...selectors } = objectAt(model, 'spec', 'matchResources') ?? {};

  // A rule that names Deployments, such as one that exempts `legacy`, names objects of the kind too.
  const namedRules = (field: 'resourceRules' | 'excludeResourceRules'): readonly JsonObject[] =>
    bindingRules(model, field).flatMap((rule) => {
      const covered = operations.filter((operation) => ruleCovers(rule, DEPLOYMENTS, operation));
      return hasNames(rule) && covered.length > 0
        ? [{ ...ruleForKind(kind, covered), resourceNames: rule.resourceNames ?? [] }]
        : [];
    });
  const included = bindingRules(model, 'resourceRules');
  const forAllNames = operations.filter(
    (operation) =>
      included.length === 0 || included.some((rule) => !hasNames(rule) && ruleCovers(rule, DEPLOYMENTS, operation)),
  );
  const resourceRules = [
    ...(forAllNames.length > 0 ? [ruleForKind(kind, forAllNames)] : []),
    ...namedRules('resourceRules'),
  ];
  const excludeResourceRules = namedRules('excludeResourceRules');

  const matchResources = {
    ...selectors,
    resourceRules,
    ...(excludeResourceRules.length > 0 && { excludeResourceRules }),
  };
  return {
    ...model,
    metadata: { ...objectAt(model, 'metadata'), name },
    spec: { ...objectAt(model, 'spec'), matchResources },
  };
}

/** Also drops the rules, which are for Pods. k8s: a missing param denies with `Deny`, whatever the actions are. */
function onlyWarning(binding: JsonObject): JsonObject {
  const warning = editAt(binding, ['spec'], (spec) => {
    const paramRef = objectAt(spec, 'paramRef');
    const lenient = paramRef && { paramRef: { ...paramRef, parameterNotFoundAction: 'Allow' } };
    return { ...spec, validationActions: ['Warn', 'Audit'], ...lenient };
  });
  return editAt(warning, ['spec', 'matchResources'], (match) => ({ ...match, resourceRules: [] }));
}

function writeTwin(twin: JsonObject, fileText: string): FileDocument {
  const document = new Document(twin, { ...SAFE_STRINGS, aliasDuplicateObjects: false });
  visit(document, {
    Seq(_, list) {
      list.flow = list.toJSON().every((item: unknown) => typeof item === 'string');
    },
  });
  return { text: withLineEndsOf(fileText, `---\n${TWIN_COMMENT}\n${documentText(document)}`), object: twin };
}

/** Lists the policy's operations for which a binding matches some objects of a kind. */
function operationsOn(kind: string, binding: JsonObject, { operations }: PolicyKinds): readonly string[] {
  const included = bindingRules(binding, 'resourceRules');
  const excluded = bindingRules(binding, 'excludeResourceRules').filter((rule) => !hasNames(rule));

  return operations.filter((operation) => {
    const covers = (rule: NamedRule): boolean => ruleCovers(rule, kind, operation);
    return (included.length === 0 || included.some(covers)) && !excluded.some(covers);
  });
}

function bindingsForKind(documents: readonly FileDocument[], kind: string): readonly JsonObject[] {
  return documents.map(({ object }) => object).filter((object) => isOnlyFor([kind], object));
}

function isOnlyFor(kinds: readonly string[], binding: JsonObject): boolean {
  return areOnlyForKinds(bindingRules(binding, 'resourceRules'), kinds);
}

function isBindingOf({ name }: PolicyKinds, object: JsonObject): boolean {
  return object['kind'] === 'ValidatingAdmissionPolicyBinding' && stringAt(object, 'spec', 'policyName') === name;
}

function exclusionOf(kind: string): JsonObject {
  return ruleForKind(kind, ['CREATE', 'UPDATE']);
}

function hasNames({ resourceNames = [] }: NamedRule): boolean {
  return resourceNames.length > 0;
}

function nameOf(binding: JsonObject): string {
  return stringAt(binding, 'metadata', 'name');
}
