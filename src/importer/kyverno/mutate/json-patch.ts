/**
 * Translates `patchesJson6902` to patch steps (../../ir/patch.ts).
 *
 * Unlike the API server, Kyverno creates missing parents on `add`, and ignores a missing path on `remove`. So an `add`
 * of `/metadata/labels/a` gets a step before it that adds `/metadata/labels` if that is absent, and a `remove` gets a
 * guard.
 */

import { readYaml } from '#compiler/manifest';
import { unescapeToken } from '#engine/jsonpatch';
import { isList, isObject, type Json } from '#engine/values';
import { Input, refuse } from '../../input.ts';
import { listOf, literal, mapOf, NULL, same } from '../../ir/expr.ts';
import { childOf, ensure, itemTarget, type PatchStep, type PatchTarget, patchStep, runsOver } from '../../ir/patch.ts';
import { stringOf } from '../../ir/strings.ts';
import type { IrExpr } from '../../ir/types.ts';
import { alwaysPresent, valueOrElse } from '../../ir/value.ts';
import type { VariableScope } from '../variables/scope.ts';
import { translateTemplate, type VariableTemplate } from '../variables/variables.ts';

/**
 * Translates the YAML text in `input`, whose paths begin at `root`. Only `add`, `replace` and `remove` have a
 * translation. Throws `Unsupported`.
 */
export function jsonPatchSteps(input: Input, root: PatchTarget, scope: VariableScope): readonly PatchStep[] {
  const template = translateTemplate(input.string(), scope);
  const steps: PatchStep[] = [];
  const earlierEdits: Edit[] = [];

  for (const item of new Input(input.manifest, input.path, parsePatch(template.text)).items()) {
    const fields = item.fields(['op', 'path', 'value']);
    const op = fields.op.choice(['add', 'replace', 'remove']);
    // For `add`, Kyverno takes the index -1 as the end of the list.
    const path = fields.path
      .string()
      .replace(QUOTED, '')
      .replace(/\/-1$/, op === 'add' ? '/-' : '$&');
    if (!path.startsWith('/') || /\/-\d|\/-\//.test(path)) item.refuse(`the path \`${path}\` has no translation`);

    // The place of each prefix of the path.
    const keys = path
      .split('/')
      .slice(1)
      .map((token) => pathKey(token, template));
    const targets = keys.map((_, index) =>
      keys.slice(0, index + 1).reduce((parent, key) => descend(parent, key, scope), root),
    );
    const target = targets.at(-1) ?? root;

    const isInChanged = item.within(() => dependsOn({ op, path }, earlierEdits));
    const parents = op === 'add' && !isInChanged ? targets.slice(0, -1) : [];
    const setup = parents.map((parent, index) => ensure(parent, isIndex(keys[index + 1] ?? NULL) ? [] : {}));
    steps.push(...setup.filter((step) => !steps.some(({ operations }) => same(operations, step.operations))));

    steps.push(
      op === 'remove'
        ? patchStep(op, target.pointer, undefined, target.present)
        : patchStep(op, target.pointer, patchValue(fields.value.value, template)),
    );
    earlierEdits.push({ op, path });
  }

  return steps;
}

interface Edit {
  readonly op: string;
  readonly path: string;
}

/**
 * Whether an operation works inside what an earlier one wrote, and so needs no parents created. Guards read the
 * unpatched object, so it refuses an operation whose guards an earlier one would make wrong.
 */
function dependsOn({ op, path }: Edit, earlier: readonly Edit[]): boolean {
  const isBelow = (inner: string, outer: string): boolean => `${inner}/`.startsWith(`${outer}/`);
  const parentOf = (pointer: string): string => pointer.replace(/\/[^/]*$/, '');
  // Adding or removing an item changes its whole list. A variable (`__variable0__`) may be an index.
  const reach = (edit: Edit): string =>
    edit.op !== 'replace' && /\/(\d+|-|__\w+__)$/.test(edit.path) ? parentOf(edit.path) : edit.path;

  // Removing a later item of a list does not move this one.
  const indexIn = (pointer: string): number => Number(/\/(\d+)$/.exec(pointer)?.[1]);
  const isLaterItem = (other: Edit): boolean =>
    other.op === 'remove' && parentOf(other.path) === parentOf(path) && indexIn(other.path) > indexIn(path);
  const last = earlier
    .filter((other) => op !== 'remove' || !isLaterItem(other))
    .findLast((edit) => isBelow(path, reach(edit)) || (op === 'remove' && isBelow(edit.path, path)));
  if (!last || (op === 'add' && parentOf(path) === parentOf(last.path))) return false;
  if (op === 'replace' || (op === 'add' && last.op !== 'remove' && parentOf(path) === last.path)) return true;
  return refuse('this operation depends on the result of an earlier one: give it a rule of its own');
}

/**
 * A prefix that marks a variable in quotes. Kyverno substitutes before it parses the YAML, so such a variable is a
 * string, where one without quotes keeps its type.
 */
const QUOTED = '\u0000';

/** Parses a patch whose variables are placeholders, and marks those in quotes. */
function parsePatch(text: string): Json {
  const { documents, diagnostics } = readYaml({ name: '', text });
  if (diagnostics[0]) refuse(`the patch is not YAML: ${diagnostics[0].message}`);

  // Each placeholder occurs once. It is a string if a quote or the header of a block scalar comes before it.
  const isQuoted = (placeholder: string): boolean => new RegExp(`(?:["']|[|>]-\\s+)${placeholder}`).test(text);
  const mark = (json: Json): Json => {
    if (isList(json)) return json.map(mark);
    if (isObject(json)) return Object.fromEntries(Object.entries(json).map(([key, item]) => [key, mark(item)]));
    return typeof json === 'string' && /^__\w+__$/.test(json) && isQuoted(json) ? QUOTED + json : json;
  };
  return mark(documents[0]?.value ?? null);
}

/** Builds the value of an operation, with its placeholders filled. */
function patchValue(json: Json, template: VariableTemplate): IrExpr {
  if (isList(json)) return listOf(json.map((item) => patchValue(item, template)));
  if (isObject(json))
    return mapOf(Object.entries(json).map(([key, item]) => [template.string(key), patchValue(item, template)]));
  if (typeof json !== 'string') return literal(json);
  const expr = json.startsWith(QUOTED) ? template.string(json.slice(1)) : valueOrElse(template.value(json), null);
  return expr.type.kind === 'virtual' ? refuse('this variable can only be read by field') : expr;
}

function pathKey(token: string, template: VariableTemplate): IrExpr {
  return /^\d+$/.test(token) ? literal(Number(token)) : template.value(unescapeToken(token)).expr;
}

function isIndex(key: IrExpr): boolean {
  return key.type.kind === 'number' || key.value === '-';
}

/**
 * Returns the place of a key or an index below `parent`. The index of a `foreach` over this very list gives that loop's
 * item.
 */
function descend(parent: PatchTarget, key: IrExpr, scope: VariableScope): PatchTarget {
  if (key.type.kind !== 'number' || parent.expr.type.kind === 'map') return childOf(parent, stringOf(key));
  const turn = scope.loops.find(({ item, index }) => same(index, key) && runsOver(item, parent));
  return itemTarget(parent, key, turn && alwaysPresent(turn.item));
}
