/**
 * Warns of rules that autogen can make fail. With autogen, a rule for Pods reads the Pod template of a workload, which
 * lacks some fields that every Pod has.
 */
import { type Json, objectsAt, stringifyJson, valueAt } from '#engine/values';
import type { Input, NoteDifference } from '../input.ts';

/** The API server and its admission plugins set these in each new Pod, and in no template. */
const ONLY_IN_PODS: readonly string[] = [
  ...['name', 'generateName', 'uid', 'ownerReferences'].map((field) => `metadata.${field}`),
  ...[
    'serviceAccountName',
    'serviceAccount',
    'priority',
    'preemptionPolicy',
    'tolerations',
    'volumes',
    'enableServiceLinks',
  ].map((field) => `spec.${field}`),
];

/** Matches a message in the JSON of a rule. It is not searched, because an error in a message changes no verdict. */
const MESSAGE = /"message(?:Expression)?":"(?:[^"\\]|\\.)*"/g;

/**
 * Notes each such field that a rule reads without `has(…)` in CEL, or without a default after `||` in JMESPath, or
 * that its pattern demands. A variable for the namespace still reads that of the workload, but a pattern does not.
 */
export function noteTemplateGaps(rule: Input, note: NoteDifference): void {
  const text = stringifyJson(rule.value).replace(MESSAGE, '');
  for (const field of ONLY_IN_PODS) {
    const isRead = new RegExp(`\\bobject\\.${field}\\b(?![\\w.[\\]*]*\\s*\\|\\|)`).test(text);
    if (isRead && !text.includes(`has(object.${field})`))
      note(
        `it reads \`${field}\`, which the Pod template of a workload can lack. As in Kyverno, the rule can then fail for a compliant workload: give the field a default, or turn autogen off`,
      );
  }

  const patterns = [valueAt(rule.value, 'validate', 'pattern'), ...objectsAt(rule.value, 'validate', 'anyPattern')];
  for (const field of [...ONLY_IN_PODS, 'metadata.namespace']) {
    if (patterns.some((pattern) => demands(pattern, field)))
      note(
        `its pattern asks for \`${field}\`, which the Pod template of a workload can lack. As in Kyverno, the rule can then fail for a compliant workload: turn autogen off`,
      );
  }
}

/** Whether a pattern has a field without an anchor. `=(name)` would make it optional, but `=(metadata)` does not. */
function demands(pattern: Json | undefined, field: string): boolean {
  const [parent = '', name = ''] = field.split('.');
  return [parent, `=(${parent})`].some((key) => valueAt(pattern, key, name) !== undefined);
}
