/**
 * A policy can have one binding for Pods and another for their workloads, as most shipped ones do. A workload is
 * denied exactly where its Pods are only if both have the same selectors, clusters and params. Bindings are told
 * apart by their rules, because teams rename and copy them.
 */
import type { PolicyDocument } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { type LabelSelector, type LabelSelectorRequirement, type NamedRule, WORKLOAD_KINDS } from '#engine/kubernetes';
import { CLUSTERS_ANNOTATION } from '#engine/policy';
import { groupsOf, type JsonObject, objectAt, objectsAt, stringAt, stringsAt } from '#engine/values';
import { requirementsOf } from '#engine/webhook';

const WORKLOAD_RESOURCES: readonly string[] = [...WORKLOAD_KINDS.map(({ resource }) => resource), 'podtemplates'];

/** Some shipped policies split the updates of workloads once more, by this label. */
const HELM_LABEL = 'app.kubernetes.io/managed-by';

export interface SplitBinding {
  readonly name: string;
  readonly policy: string;
  readonly denies: boolean;
  /** `both` if its rules do not separate them. */
  readonly side: 'pods' | 'workloads' | 'both';
  /** The operator by which it selects what Helm manages, if it does. */
  readonly helm: string | undefined;
  /** Where it applies: for each field that decides that, its value as JSON. */
  readonly scope: Readonly<Record<string, string>>;
}

const isForWorkloads = ({ resources = [] }: NamedRule): boolean =>
  resources.every((resource) => WORKLOAD_RESOURCES.includes(resource));

const isForPods = ({ resources = [], resourceNames }: NamedRule): boolean =>
  !resourceNames && resources.includes('pods') && resources.every((resource) => /^pods(?:\/|$)/.test(resource));

/** `binding` is a ValidatingAdmissionPolicyBinding as it was written. */
export function splitBindingOf(binding: JsonObject): SplitBinding {
  const match = objectAt(binding, 'spec', 'matchResources');
  const [included, excluded] = ['resourceRules', 'excludeResourceRules'].map(
    (field) => objectsAt(match ?? {}, field) as readonly NamedRule[],
  );
  const selectorAt = (field: string): readonly LabelSelectorRequirement[] =>
    requirementsOf(objectAt(match ?? {}, field) as LabelSelector | undefined);

  const isHelm = ({ key, values }: LabelSelectorRequirement): boolean => key === HELM_LABEL && `${values}` === 'Helm';
  const side = sideOf(included ?? [], excluded ?? []);
  const objectSelector = selectorAt('objectSelector').filter((label) => side !== 'workloads' || !isHelm(label));
  // k8s: `parameterNotFoundAction: Deny` also denies in a binding that only warns, so the shipped two differ in it.
  const { parameterNotFoundAction: _, ...paramRef } = objectAt(binding, 'spec', 'paramRef') ?? {};
  const scope = {
    namespaceSelector: selectorAt('namespaceSelector'),
    objectSelector,
    paramRef: Object.entries(paramRef).sort(),
    [CLUSTERS_ANNOTATION]: stringAt(binding, 'metadata', 'annotations', CLUSTERS_ANNOTATION),
  };

  return {
    name: stringAt(binding, 'metadata', 'name'),
    policy: stringAt(binding, 'spec', 'policyName'),
    denies: stringsAt(binding, 'spec', 'validationActions').includes('Deny'),
    side,
    helm: selectorAt('objectSelector').find(isHelm)?.operator,
    scope: Object.fromEntries(Object.entries(scope).map(([field, value]) => [field, JSON.stringify(value)])),
  };
}

function sideOf(included: readonly NamedRule[], excluded: readonly NamedRule[]): SplitBinding['side'] {
  if (included.length > 0 && included.every(isForWorkloads)) return 'workloads';
  if (included.length > 0) return included.every(isForPods) ? 'pods' : 'both';
  if (excluded.some(isForPods)) return 'workloads';
  return excluded.some(isForWorkloads) ? 'pods' : 'both';
}

/** The fields in which two bindings apply to different requests. */
export function differingFields(first: SplitBinding, second: SplitBinding): readonly string[] {
  return Object.keys(first.scope).filter((field) => first.scope[field] !== second.scope[field]);
}

/** The bindings for workloads that apply exactly where this one for Pods does. */
export function partnersOf(forPods: SplitBinding, all: readonly SplitBinding[]): readonly SplitBinding[] {
  return all.filter(
    (other) =>
      other.side === 'workloads' && other.policy === forPods.policy && differingFields(forPods, other).length === 0,
  );
}

/** Whether these partners get every workload, whether Helm manages it or not. */
export function coverAllWorkloads(partners: readonly SplitBinding[]): boolean {
  return ['In', 'NotIn'].every((operator) => partners.some(({ helm = operator }) => helm === operator));
}

/** A binding for Pods and one for workloads that should apply to the same requests, and do not. */
export interface BindingMismatch {
  readonly forPods: SplitBinding;
  readonly forWorkloads: SplitBinding;
}

/** Bindings that deny workloads where no binding denies their Pods. */
export function strayDenials(all: readonly SplitBinding[]): readonly BindingMismatch[] {
  return all.flatMap((forWorkloads) => {
    const siblings = all.filter(({ policy, side }) => policy === forWorkloads.policy && side !== 'workloads');
    const forPods = siblings.find(({ side, denies }) => side === 'pods' && denies);
    const hasPartner = siblings.some((other) => other.denies && differingFields(other, forWorkloads).length === 0);

    const isStray = forWorkloads.side === 'workloads' && forWorkloads.denies && !hasPartner;
    return isStray && forPods ? [{ forPods, forWorkloads }] : [];
  });
}

/** Warnings of `lint`, one for each binding for workloads that differs. */
export function differingBindings(documents: readonly PolicyDocument[]): readonly Diagnostic[] {
  const written = documents.filter(({ kind }) => kind === 'ValidatingAdmissionPolicyBinding');
  const all = written.map(({ object }) => splitBindingOf(object));

  const withoutPartner = all.flatMap((forPods) => {
    const isAlone = forPods.side === 'pods' && forPods.denies && partnersOf(forPods, all).length === 0;
    const forWorkloads = isAlone && all.find(({ policy, side }) => policy === forPods.policy && side === 'workloads');
    return forWorkloads ? [{ forPods, forWorkloads }] : [];
  });

  const mismatches = groupsOf([...strayDenials(all), ...withoutPartner], ({ forWorkloads }) => forWorkloads.name);
  return mismatches.flatMap(([mismatch]) =>
    written
      .filter(({ name }) => name === mismatch.forWorkloads.name)
      .map(({ span }) => ({
        severity: 'warning',
        code: 'workloads-differ',
        message: `${mismatchText(mismatch)}, so workloads are not judged exactly where their Pods are`,
        help: 'give both the same, or copy both for each group of namespaces or clusters',
        span: span(['metadata', 'name']),
      })),
  );
}

export function mismatchText({ forPods, forWorkloads }: BindingMismatch): string {
  const fields = differingFields(forPods, forWorkloads).map((field) => `\`${field}\``);
  return `the bindings \`${forPods.name}\` and \`${forWorkloads.name}\` differ in ${fields.join(' and ')}`;
}
