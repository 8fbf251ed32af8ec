/** Small documents of Kyverno and Gatekeeper, from YAML in flow style. */
import { parse } from 'yaml';
import type { JsonObject } from '#engine/values';

export function yaml(fields: string): JsonObject {
  return parse(`{${fields}}`);
}

export function document(apiVersion: string, kind: string, spec: string, name = 'p'): JsonObject {
  return { apiVersion, kind, metadata: { name }, spec: yaml(spec) };
}

export function clusterPolicy(rule: string, spec = ''): JsonObject {
  const rules = [{ name: 'r', match: { any: [{ resources: { kinds: ['Pod'] } }] }, ...yaml(rule) }];
  return {
    ...document('kyverno.io/v1', 'ClusterPolicy', ''),
    spec: { validationFailureAction: 'Enforce', rules, ...yaml(spec) },
  };
}

export function pod(metadata = '', spec = ''): JsonObject {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a', namespace: 'shop', ...yaml(metadata) },
    spec: { containers: [{ name: 'a', image: 'a:1', resources: {} }], ...yaml(spec) },
  };
}

export function deployment(labels: string): JsonObject {
  const template = { metadata: { labels: yaml(labels) }, spec: pod()['spec'] ?? null };
  return {
    ...pod(),
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    spec: { selector: { matchLabels: yaml(labels) }, template },
  };
}

export const NEEDS_TEAM = 'validate: {message: no team, pattern: {metadata: {labels: {team: "?*"}}}}';

export const TEMPLATE = document(
  'templates.gatekeeper.sh/v1',
  'ConstraintTemplate',
  `crd: {spec: {names: {kind: Strict}, validation: {openAPIV3Schema: {properties: {strict: {default: true}}}}}},
  targets: [{code: [{engine: K8sNativeValidation, source: {validations: [{expression: "!variables.params.strict"}]}}]}]`,
);

export function constraint(match = '', rest = 'parameters: {}'): JsonObject {
  return document(
    'constraints.gatekeeper.sh/v1beta1',
    'Strict',
    `match: {kinds: [{apiGroups: [""], kinds: [Pod]}], ${match}}, ${rest}`,
  );
}

export function mutator(kind: string, location: string, parameters: string): JsonObject {
  const target = kind === 'AssignMetadata' ? '' : 'applyTo: [{groups: [""], versions: [v1], kinds: [Pod]}]';
  return document(
    'mutations.gatekeeper.sh/v1',
    kind,
    `location: '${location}', parameters: {${parameters}}, ${target}`,
  );
}

/** Kyverno's ConfigMap. Without fields it exempts nothing, like Kyverno's CLI. */
export function settings(fields = ''): JsonObject {
  const data = { resourceFilters: '', ...yaml(fields) };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'kyverno', namespace: 'kyverno' }, data };
}
