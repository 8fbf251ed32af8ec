/** Short forms for the values that the files of src/compiler/webhook pass to each other. */
import { boundIn } from '#compiler/webhook/entries.ts';
import { viewOf } from '#engine/policy';
import { compile, exception } from '../../support/fixtures/manifests.ts';

export const SETTINGS = { excluded: ['kube-system'], failClosed: true };
export const NAME = 'kubernetes.io/metadata.name';
export const NO_CHECKS = { namespace: [], access: [] };

/** By default for CREATE in the core group. `resources` are separated by spaces. */
export const rule = (resources, more = {}) => ({
  operations: ['CREATE'],
  apiGroups: [''],
  apiVersions: ['v1'],
  resources: resources.split(' '),
  scope: '*',
  ...more,
});

export const is = (key, ...values) => ({ key, operator: 'In', values });
export const isNot = (key, ...values) => ({ key, operator: 'NotIn', values });
export const has = (key) => ({ key, operator: 'Exists' });
export const lacks = (key) => ({ key, operator: 'DoesNotExist' });

export const term = (ofRule, more = {}) => ({ rule: ofRule, namespaces: [], objects: [], conditions: [], ...more });

export const mayDo = (verb) => `authorizer.group('').resource('pods').check('${verb}').allowed()`;

/** The last argument of `policy`, `mutation` and `patching`, from short fields. */
export function where({ rules, match, namespaces, objects, conditions, actions, bindingRules, ...spec } = {}) {
  const matchResources = {
    namespaceSelector: namespaces && { matchExpressions: namespaces },
    objectSelector: objects && { matchExpressions: objects },
    resourceRules: bindingRules,
  };
  return {
    spec: {
      matchConstraints: { resourceRules: rules ?? [rule('configmaps')], ...match },
      matchConditions: conditions?.map((expression, index) => ({ name: `c${index}`, expression })),
      ...spec,
    },
    binding: { matchResources, ...(actions && { validationActions: actions }) },
  };
}

/** Adds a further binding to the manifests of a policy. */
export function withBinding([ofPolicy, first, ...others], name, { binding }) {
  return [ofPolicy, first, ...others, { ...first, metadata: { name }, spec: { ...first.spec, ...binding } }];
}

/** The bindings of both phases. */
export function boundOf(manifests, settings = {}) {
  const compiled = compile(manifests);
  return ['validate', 'mutate'].flatMap((phase) => boundIn(compiled, phase, { ...SETTINGS, ...settings }));
}

/** Compiles manifests, with their exceptions in force. */
export const viewFrom = (manifests) => viewOf(compile(manifests), { now: 0 });

export const exceptionFor = (name, spec) => exception(name, { namespaces: ['shop'], expires: '2099-01-01', ...spec });

/** A validating entry for ConfigMaps that fails closed. */
export const entry = ({ webhook, ...more } = {}) => ({
  phase: 'validate',
  name: '',
  checks: NO_CHECKS,
  terms: [term(rule('configmaps'))],
  webhook: {
    name: 'validation.policy.admission.k8s.io',
    rules: [rule('configmaps')],
    failurePolicy: 'Fail',
    timeoutSeconds: 5,
    ...webhook,
  },
  ...more,
});

/** Like `a b`: the bindings of a plan. */
export const namesIn = ({ bound }) => bound.map(({ binding }) => binding.name).join(' ');

export const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));
