/**
 * Carries over the mutations of a MutatingPolicy, for a Pod or for the Pod template of a workload. A `path` is that of
 * the template, such as `['spec', 'template']`, and is empty for a Pod.
 */

import { authored, type Rewrite, replaceInCode } from '../../authored.ts';
import type { Input, NoteDifference } from '../../input.ts';
import { call, mapOf } from '../../ir/expr.ts';
import { concat } from '../../ir/logic.ts';
import { DYN, type IrExpr } from '../../ir/types.ts';
import type { DraftMutation } from '../../native.ts';

/**
 * Makes the rewrite that moves reads of a Pod to the template: `object.spec` becomes `object.spec.template.spec`, and
 * the type `Object` becomes `Object.spec.template`. Of `metadata`, only labels and annotations move.
 */
export function intoTemplate(path: readonly string[]): Rewrite {
  const podField =
    /(?<![\w.])(?:(?:object|oldObject)(?=\.\??(?:spec|metadata\.\??(?:labels|annotations))\b)|Object\b)/g;
  return (cel) => replaceInCode(cel, podField, (name) => [name, ...path].join('.'));
}

/**
 * Whether all mutations can move into a template. Kyverno's autogen does not move the paths of a JSON Patch into the
 * template.
 */
export function isPortable(mutations: Input): boolean {
  return mutations.items().every((item) => item.at('patchType').value === 'ApplyConfiguration');
}

/**
 * Reads the mutations. For a template, each is wrapped as in `Object{spec: Object.spec{template: <mutation>}}`. A JSON
 * Patch also repeats the earlier ones that only create empty parents. Throws `Unsupported`.
 */
export function celMutations(list: Input, path: readonly string[], note: NoteDifference): readonly DraftMutation[] {
  const changes = list.items().map((item): DraftMutation => {
    const patchType = item.at('patchType').choice(['JSONPatch', 'ApplyConfiguration']);
    const field = patchType === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration';
    const text = item.fields([field], ['patchType'])[field].fields(['expression']).expression.string();
    const wrap = (inner: IrExpr, key: string, depth: number): IrExpr =>
      mapOf([[key, inner]], ['Object', ...path.slice(0, depth)].join('.'));
    return { patchType, expression: path.reduceRight(wrap, authored(intoTemplate(path)(text))) };
  });
  // The API server drops an empty map or list after each mutation; Kyverno keeps it for the next one.
  return changes.map((change, index) => {
    if (change.patchType !== 'JSONPatch' || createsParents(change)) return change;

    const setup = changes.slice(0, index).filter(createsParents);
    if (setup.length === 0) return change;

    note('the API server drops empty maps and lists between mutations, so later mutations create them again');
    // The `name` of an author's expression is its text. One without a test of presence would empty the field again.
    if (setup.some(({ expression }) => !/has\(|\.\?/.test(expression.name)))
      list.refuse('a mutation that empties a field must be joined with the one that fills it');

    const parts = setup.map(({ expression }) => call('dyn', DYN, expression));
    return { ...change, expression: concat(...parts, change.expression) };
  });
}

/** Whether each operation of a JSON Patch has an empty map or list as its value, judged by its text. */
function createsParents({ patchType, expression: { name } }: DraftMutation): boolean {
  const count = (pattern: RegExp): number => name.match(pattern)?.length ?? 0;
  const empty = count(/\bvalue:\s*(?:dyn\()?(?:\{\s*\}|\[\s*\])/g);
  return patchType === 'JSONPatch' && empty > 0 && empty === count(/\bJSONPatch\s*\{/g);
}
