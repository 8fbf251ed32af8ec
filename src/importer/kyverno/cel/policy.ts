/** `policies.kyverno.io` ValidatingPolicy and MutatingPolicy: the fields of the native kinds, and some of their own. */

import { type Json, objectsAt } from '#engine/values';
import { authoredConditions, authoredList } from '../../authored.ts';
import { type Inventory, specOf } from '../../entry.ts';
import type { Input, Note } from '../../input.ts';
import { type Matched, resourceRules } from '../../kinds.ts';
import type { Draft } from '../../native.ts';
import { celLogic, templatePath, WORKLOADS, workloadResources } from '../autogen.ts';
import { celExceptionConditions, exceptionLists } from '../exceptions/exceptions.ts';
import { celReinvocation } from '../mutate/reinvocation.ts';
import { annotationsOf, bindingMatch, namespacesOf, STAYS } from '../policy-metadata.ts';
import { noteTemplateGaps } from '../template-gaps.ts';
import { celMutations, intoTemplate, isPortable } from './mutations.ts';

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

export function fromValidatingPolicy(policy: Input, inventory: Inventory, note: Note): readonly Draft[] {
  const spec = specOf(policy).fields([...SHARED, 'validations', 'auditAnnotations', 'validationActions']);
  const base = baseDraft(policy, spec);
  const workloads = autogenResources(spec);
  if (workloads.length > 0) noteTemplateGaps(specOf(policy), note);
  const lists = exceptionLists(policy, inventory, note);
  const logic = celLogic({ ...spec, lists, conditions: spec.matchConditions }, workloads.length > 0);
  const rules = [...objectsAt(spec.matchConstraints.object(), 'resourceRules'), ...resourceRules(workloads, false)];
  return [
    {
      ...base,
      ...logic,
      spec: { ...base.spec, matchConstraints: { ...spec.matchConstraints.object(), resourceRules: rules } },
      conditions: [...(logic.conditions ?? []), ...celExceptionConditions(policy, inventory)],
      bindings: [{ validationActions: spec.validationActions.value ?? ['Deny'], matchResources: bindingMatch(policy) }],
    },
  ];
}

export function fromMutatingPolicy(policy: Input, inventory: Inventory, note: Note): readonly Draft[] {
  const spec = specOf(policy).fields([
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

  const draft = (suffix: string, matchConstraints: Json, path: readonly string[]): Draft => {
    const rewrite = intoTemplate(path);
    const variables = [...exceptionLists(policy, inventory, note), ...authoredList(spec.variables, rewrite)];
    return {
      ...base,
      name: base.name + suffix,
      spec: { ...base.spec, reinvocationPolicy, matchConstraints },
      conditions: [
        ...authoredConditions(spec.matchConditions, variables, rewrite),
        ...celExceptionConditions(policy, inventory),
      ],
      variables,
      mutations: celMutations(spec.mutations, path, note),
    };
  };
  const forPods = draft('', spec.matchConstraints.value, []);
  const workloads = autogenResources(spec);
  if (workloads.length > 0 && !isPortable(spec.mutations)) {
    note('it patches the Pods of workloads, but not their templates');
    return [forPods];
  }
  if (workloads.length > 0) noteTemplateGaps(specOf(policy), note);
  const forWorkloads = (suffix: string, kind: string): readonly Draft[] => {
    const resources = workloads.filter((one) => String(templatePath(one.kind)) === String(templatePath(kind)));
    return resources.length === 0
      ? []
      : [draft(suffix, { resourceRules: resourceRules(resources, false) }, templatePath(kind))];
  };
  return [forPods, ...forWorkloads('-workloads', 'Deployment'), ...forWorkloads('-cronjobs', 'CronJob')];
}

export function baseDraft(policy: Input, spec: Shared): Draft {
  const { admission, mode } = spec.evaluation.fields(['admission', 'mode'], ['background', 'mutateExisting']);
  if (!admission.fields(['enabled']).enabled.boolean(true)) admission.refuse(STAYS.scans);
  mode.choice(['Kubernetes'], 'Kubernetes');
  spec.webhookConfiguration.fields([], ['timeoutSeconds']);
  return {
    name: [...namespacesOf(policy), policy.manifest.name].join('-'),
    annotations: annotationsOf(policy),
    spec: { failurePolicy: spec.failurePolicy.value },
    bindings: [{ matchResources: bindingMatch(policy) }],
  };
}

/** Autogen needs one rule, for Pods, and no selector. */
function autogenResources({ autogen, matchConstraints }: Shared): readonly Matched[] {
  const { podControllers } = autogen.fields(
    ['podControllers'],
    ['validatingAdmissionPolicy', 'mutatingAdmissionPolicy'],
  );
  const { controllers } = podControllers.fields(['controllers']);
  const { resourceRules: rules, ...others } = matchConstraints.fields(
    ['resourceRules', 'excludeResourceRules', 'namespaceSelector', 'objectSelector'],
    ['matchPolicy'],
  );
  const [rule, second] = rules.items();
  if (!rule || second || Object.values(others).some((one) => !one.isEmpty)) return [];
  if (
    ['apiGroups', 'apiVersions', 'resources', 'resourceNames'].map((field) => rule.at(field).strings()).join('/') !==
    '/v1/pods/'
  )
    return [];
  return workloadResources(WORKLOADS, rule.at('operations').strings()).filter(
    ({ group, resource }) => group !== '' && (!controllers.isGiven || controllers.strings().includes(resource)),
  );
}
