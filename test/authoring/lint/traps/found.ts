import { findTraps } from '#authoring/lint';
import { loadManifests } from '#compiler/manifest';

/** The warnings with one code in some YAML, each as `<message>; <help>`. */
export function found(wanted, text) {
  return findTraps(loadManifests([{ name: 'policy.yaml', text }]).documents)
    .filter(({ code }) => code === wanted)
    .map(({ message, help }) => `${message}; ${help}`);
}

export const rule = (resources, operations, more = '') =>
  `{apiGroups: ["*"], apiVersions: [v1], operations: [${operations}], resources: [${resources}], ${more}}`;

export const condition = (expression) => `matchConditions: [{name: a, expression: ${JSON.stringify(expression)}}]\n`;
export const variable = (name, expression) =>
  `variables: [{name: ${name}, expression: ${JSON.stringify(expression)}}]\n`;
