/**
 * Translates a ValidatingPolicy or a MutatingPolicy of `policies.kyverno.io`. These have the fields of the native
 * kinds, so their CEL is carried over as text. This adds what Kyverno does besides: autogen, exceptions, and the
 * binding. libraries.ts has rewritten the calls of Kyverno's own functions before.
 */

import { guessTemplatePath, WORKLOAD_KINDS } from '#engine/kubernetes';
import { type Json, objectsAt } from '#engine/values';
import { authoredConditions, authoredList } from '../../authored.ts';
import { type ImportInventory, readSpec } from '../../entry.ts';
import { withMutatingErrors, withValidatingErrors } from '../../errors/kyverno-errors.ts';
import type { Input, NoteDifference } from '../../input.ts';
import { type Matched, resourceRules } from '../../kinds.ts';
import { type KnownDifference, type PolicyDraft, withoutEmptyFields } from '../../native.ts';
import { celLogic, differencesForControllers, WORKLOADS, workloadResources } from '../autogen.ts';
import { celExceptionConditions, exceptionLists } from '../exceptions/exceptions.ts';
import { celReinvocation } from '../mutate/reinvocation.ts';
import { annotationsOf, bindingMatch, namespacesOf, STAYS } from '../policy-metadata.ts';
import { noteTemplateGaps } from '../template-gaps.ts';
import { celMutations, intoTemplate, isPortable } from './mutations.ts';

/** The fields of `spec` that these two kinds and ImageValidatingPolicy all have. */
export const SHARED = [
  'matchConstraints',
  'matchConditions',
  'variables',
  'failurePolicy',
  'evaluation',
  'autogen',
  'webhookConfiguration',
] as const;

type Shared = Record<(typeof SHARED)[number], Input>;

/** Translates a ValidatingPolicy to one draft, which with autogen matches workloads too. Throws `Unsupported`. */
export function fromValidatingPolicy(
  policy: Input,
  inventory: ImportInventory,
  note: NoteDifference,
): readonly PolicyDraft[] {
  const spec = readSpec(policy).fields([...SHARED, 'validations', 'auditAnnotations', 'validationActions']);
  const base = baseDraft(policy, spec);
  const workloads = autogenResources(spec, note);
  if (workloads.length > 0) noteTemplateGaps(readSpec(policy), note);

  const lists = exceptionLists(policy, inventory, note);
  const logic = celLogic({ ...spec, lists, conditions: spec.matchConditions }, workloads.length > 0);
  const rules = [...objectsAt(spec.matchConstraints.object(), 'resourceRules'), ...resourceRules(workloads, false)];

  const draft = {
    ...base,
    ...logic,
    spec: { ...base.spec, matchConstraints: { ...spec.matchConstraints.object(), resourceRules: rules } },
    conditions: [...(logic.conditions ?? []), ...celExceptionConditions(policy, inventory)],
    bindings: [{ validationActions: spec.validationActions.value ?? ['Deny'], matchResources: bindingMatch(policy) }],
  };
  return [withValidatingErrors(draft, readSpec(policy), note)];
}

/**
 * Translates a MutatingPolicy. With autogen it gives up to three drafts, because the path of the Pod differs: for Pods,
 * for CronJobs, and for other workloads. Throws `Unsupported`.
 */
export function fromMutatingPolicy(
  policy: Input,
  inventory: ImportInventory,
  note: NoteDifference,
): readonly PolicyDraft[] {
  const spec = readSpec(policy).fields([
    ...SHARED,
    'mutations',
    'reinvocationPolicy',
    'targetMatchConstraints',
    'targetMatchConditions',
    'auditAnnotations',
  ]);
  for (const target of [spec.targetMatchConstraints, spec.targetMatchConditions])
    if (!target.isEmpty) target.refuse(STAYS.existing);
  if (!spec.auditAnnotations.isEmpty)
    spec.auditAnnotations.refuse('a MutatingAdmissionPolicy has no audit annotations: remove them, and import again');

  const base = baseDraft(policy, spec);
  const reinvocationPolicy = celReinvocation(spec.mutations, spec.variables, note);
  if (spec.reinvocationPolicy.value === 'Never' && reinvocationPolicy !== 'Never')
    note(
      "it gets `reinvocationPolicy: IfNeeded` like Kyverno's webhook, so that it still reaches the sidecars of other webhooks",
    );

  const draft = (suffix: string, matchConstraints: Json, path: readonly string[]): PolicyDraft => {
    const rewrite = intoTemplate(path);
    const variables = [...exceptionLists(policy, inventory, note), ...authoredList(spec.variables, rewrite)];
    return withMutatingErrors({
      ...base,
      name: base.name + suffix,
      spec: { ...base.spec, reinvocationPolicy, matchConstraints },
      conditions: [
        ...authoredConditions(spec.matchConditions, variables, rewrite),
        ...celExceptionConditions(policy, inventory),
      ],
      variables,
      mutations: celMutations(spec.mutations, path, note),
    });
  };
  const forPods = draft('', spec.matchConstraints.value, []);
  const workloads = autogenResources(spec, note);
  if (workloads.length > 0 && !isPortable(spec.mutations)) {
    note('it patches the Pods of workloads, but not their templates');
    return [forPods];
  }
  if (workloads.length > 0) noteTemplateGaps(readSpec(policy), note);
  const forWorkloads = (suffix: string, kind: string): readonly PolicyDraft[] => {
    const resources = workloads.filter(
      (workload) => String(guessTemplatePath(workload.kind)) === String(guessTemplatePath(kind)),
    );
    const namespaceSelector = spec.matchConstraints.at('namespaceSelector').value;
    return resources.length === 0
      ? []
      : [
          draft(
            suffix,
            withoutEmptyFields({ resourceRules: resourceRules(resources, false), namespaceSelector }),
            guessTemplatePath(kind),
          ),
        ];
  };
  return [forPods, ...forWorkloads('-workloads', 'Deployment'), ...forWorkloads('-cronjobs', 'CronJob')];
}

/**
 * Starts a draft with its name, annotations, failure policy and binding. Refuses a policy that does not run at
 * admission, or whose `mode` is not `Kubernetes`.
 */
export function baseDraft(policy: Input, spec: Shared): PolicyDraft {
  const { admission, mode } = spec.evaluation.fields(
    ['admission', 'mode'],
    ['background', 'mutateExisting', 'skipBackgroundRequests'],
  );
  if (!admission.fields(['enabled']).enabled.boolean(true)) admission.refuse(STAYS.scans);

  mode.choice(['Kubernetes'], 'Kubernetes');
  spec.webhookConfiguration.fields([], ['timeoutSeconds']);
  return {
    name: [...namespacesOf(policy), policy.manifest.name].join('-'),
    annotations: annotationsOf(policy),
    spec: { failurePolicy: spec.failurePolicy.value },
    bindings: [{ matchResources: bindingMatch(policy) }],
    differences: customControllers(spec),
  };
}

/** Since 1.19, autogen also finds the Pod templates in custom resources that a policy names. */
function customControllers({ autogen }: Shared): readonly KnownDifference[] {
  const known = ['none', ...WORKLOAD_KINDS.map(({ resource }) => resource)];
  const controllers = autogen.at('podControllers', 'controllers').strings();
  return differencesForControllers(controllers.filter((name) => !known.includes(name)));
}

/**
 * Returns the workloads that autogen adds, or none. It needs exactly one rule, for Pods, and no object selector or
 * exclusion (Kyverno 1.19, pkg/cel/autogen/support.go).
 */
function autogenResources({ autogen, matchConstraints }: Shared, note: NoteDifference): readonly Matched[] {
  const { podControllers } = autogen.fields(
    ['podControllers'],
    ['validatingAdmissionPolicy', 'mutatingAdmissionPolicy'],
  );
  const { controllers } = podControllers.fields(['controllers']);
  const { resourceRules: rules, ...others } = matchConstraints.fields(
    ['resourceRules', 'excludeResourceRules', 'objectSelector'],
    ['matchPolicy', 'namespaceSelector'],
  );
  const [rule, second] = rules.items();
  if (!rule || second || Object.values(others).some((input) => !input.isEmpty)) return [];

  const target = ['apiGroups', 'apiVersions', 'resources', 'resourceNames'].map((field) => rule.at(field).strings());
  if (target.join('/') !== '/v1/pods/') return [];

  // Only ReplicationController is in the core group, and it is not added.
  const workloads = workloadResources(WORKLOADS, rule.at('operations').strings()).filter(
    ({ group, resource }) => group !== '' && (!controllers.isGiven || controllers.strings().includes(resource)),
  );
  if (workloads.length > 0 && !matchConstraints.at('namespaceSelector').isEmpty)
    note('it follows Kyverno 1.19, whose autogen works beside a `namespaceSelector`. Earlier versions judge only Pods');
  return workloads;
}
