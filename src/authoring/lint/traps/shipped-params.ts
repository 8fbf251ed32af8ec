/** A param of a shipped policy that is typed in a way which the policy does not understand, such as a list with commas, or that is empty. */
import { type PolicyDocument, readPath } from '#compiler/compile';
import { nearest } from '#engine/kubernetes';
import { type JsonObject, objectAt, stringAt } from '#engine/values';
import { type ParamFormat, SHIPPED_PARAMS, type ShippedParams, type ValueFormat } from './param-formats.ts';
import type { Trap, TrapFinding, TrapPolicy } from './trap.ts';

type Fault = Pick<TrapFinding, 'message' | 'help'>;

export const mistypedShippedParam: Trap = {
  code: 'shipped-param',
  find: (policy) => {
    const shipped = SHIPPED_PARAMS.get(policy.document.name);
    if (!shipped || !isCopy(policy.document)) return [];

    return policy.params.flatMap((document) =>
      Object.entries(objectAt(document.object, 'data') ?? {}).flatMap(([key, text]) => {
        const faults = typeof text === 'string' ? checkEntry(key, text, shipped, policy) : [];
        return faults.map((fault) => ({ document, place: ['data', key], ...fault }));
      }),
    );
  },
};

/** One finding for each param of a shipped policy that is empty, if that switches the policy off. */
export function emptyParamFindings(policy: TrapPolicy): readonly TrapFinding[] {
  const { name } = policy.document;
  const needs = SHIPPED_PARAMS.get(name)?.needs;
  if (!needs || !isCopy(policy.document)) return [];

  return policy.params
    .filter((document) => isEmpty(document.object, needs.keys))
    .map((document) => ({
      document,
      place: objectAt(document.object, 'data') ? ['data'] : ['metadata', 'name'],
      message: `the param of ${name} lists no ${needs.noun}, so the policy ${needs.effect}`,
      help: "fill it in as the policy's README says, or remove the policy",
    }));
}

/** Whether these params switch off the shipped policy of this name. */
export function areAllEmpty(name: string, params: readonly JsonObject[]): boolean {
  const needs = SHIPPED_PARAMS.get(name)?.needs;
  return needs !== undefined && params.length > 0 && params.every((param) => isEmpty(param, needs.keys));
}

function isEmpty(object: JsonObject, neededKeys: readonly string[] | undefined): boolean {
  if (neededKeys) return neededKeys.every((key) => stringAt(object, 'data', key).trim() === '');
  return Object.keys(objectAt(object, 'data') ?? {}).length === 0;
}

/** A team's own policy can have the name of a shipped one, but hardly the annotations from which the catalog is made. */
function isCopy({ object }: PolicyDocument): boolean {
  return stringAt(object, 'metadata', 'annotations', 'postern/kubernetes') !== '';
}

function checkEntry(
  key: string,
  text: string,
  { keys = {}, others }: ShippedParams,
  policy: TrapPolicy,
): readonly Fault[] {
  const format = Object.hasOwn(keys, key) ? keys[key] : others;
  if (format) return [...(others ? checkValue(key, others.key) : []), ...checkValues(text, format, policy)];

  // A copy can have been edited to read more keys.
  const meant = readsKey(key, policy) ? undefined : nearest(key, Object.keys(keys));
  return meant ? [{ message: `the policy does not read the key \`${key}\``, help: `write \`${meant}\`` }] : [];
}

/** Whether the policy reads a key. A field of the object, or a variable, that has the same name does not count. */
function readsKey(key: string, { query }: TrapPolicy): boolean {
  const paths = query.nodes.flatMap((node) => readPath(node) ?? []).filter((path) => path.endsWith(`.${key}`));
  const isNamesake = (path: string): boolean => /^(?:object|oldObject)\./.test(path) || path === `variables.${key}`;
  return query.selects(key) && (paths.length === 0 || !paths.every(isNamesake));
}

function checkValues(
  text: string,
  { value: format, isList, isTrimmed, urlVariable }: ParamFormat,
  policy: TrapPolicy,
): readonly Fault[] {
  // A copy can have been edited to split its lists in another way.
  if (isList && !policy.query.listStrings().includes('\n')) return [];

  if (urlVariable && policy.query.reads(`variables.${urlVariable}`))
    return checkValue(text.trim().replace(/^https?:\/\/|\/+$/g, ''), format);

  const values = (isList ? text.split('\n') : [text]).map((value) => (isTrimmed ? value.trim() : value));
  return values.filter((value) => !isList || value !== '').flatMap((value) => checkValue(value, format, isList));
}

function checkValue(value: string, format: ValueFormat, isInList = false): readonly Fault[] {
  if (format.accepts(value)) return [];
  return [{ message: `${JSON.stringify(value)} is not ${format.noun}`, help: adviseOn(value, format, isInList) }];
}

/** The usual slips, each as the step that undoes it. */
const CORRECTIONS: readonly ((value: string) => string)[] = [
  (value) => value.trim().replace(/^- +|,$/g, ''),
  (value) => value.replace(/^\w+:\/\//, ''),
  (value) => value.replace(/\*+$/, ''),
  (value) => value.replace(/\/+$/, ''),
  (value) => value.toLowerCase(),
];

function adviseOn(value: string, format: ValueFormat, isInList: boolean): string {
  let corrected = value;
  for (const correct of CORRECTIONS) {
    corrected = correct(corrected);
    if (corrected !== '' && format.accepts(corrected)) return `write \`${corrected}\``;
  }

  const hasSeveral = isInList && /[\s,;]/.test(corrected);
  return hasSeveral ? 'write one on each line, below `|`, and nothing else' : `write one such as \`${format.example}\``;
}
