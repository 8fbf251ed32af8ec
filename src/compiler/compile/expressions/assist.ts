/** What an editor shows inside of expressions: the type at a place, and what can be written there. */
import { type CelType, checkExpression, type Env, parse, partsOf, types, typeText } from '#engine/cel';
import type { Source } from '#engine/diagnostics';
import { DEFAULT_VERSION, type FieldPath, fieldText, linkNative } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { customResource, isDefinition } from '../kinds/custom-resources.ts';
import { matchedKinds } from '../kinds/matched-kinds.ts';
import { servedResources } from '../kinds/mutated-kinds.ts';
import { type ObjectTypes, objectTypes } from '../kinds/object-types.ts';
import { isPolicyDocument, type PolicyDocument } from '../policy-document.ts';
import { specOf } from '../spec.ts';
import { typedEnvironment } from '../warnings/type-warnings.ts';
import type { VariableDeclaration } from './compile-expression.ts';
import { declaredFields, VARIABLES } from './declared-types.ts';
import { offsetToRange } from './place.ts';
import { listWrittenExpressions } from './written-expressions.ts';

export interface Hover {
  /** The type of what is at the place: `int`, `apps/v1 Deployment.spec`. */
  readonly type: string;
  /** UTF-16 offsets in the file. */
  readonly start: number;
  readonly end: number;
  readonly policy: string;
  /** The path of the expression: `spec.validations[0].expression`. */
  readonly field: string;
}

export interface Suggestion {
  readonly name: string;
  readonly kind: 'field' | 'function' | 'variable';
  /** A type, or the signature of a function. */
  readonly detail: string;
}

export interface Assist {
  /** `file` is the name of a source, `offset` a UTF-16 offset in its text. */
  hover(file: string, offset: number): Hover | undefined;
  complete(file: string, offset: number): readonly Suggestion[];
}

/** An expression that a place is in. */
interface Spot {
  readonly text: Source;
  /** The offset in the expression. */
  readonly at: number;
  readonly env: Env;
  readonly variables: readonly VariableDeclaration[];
  readonly policy: string;
  readonly path: FieldPath;
}

/** Give all documents of a folder together: definitions of custom resources say what fields objects have. */
export function assistFor(documents: readonly PolicyDocument[]): Assist {
  const definitions = documents.filter(isDefinition);
  const objects = objectTypes(linkNative(builtinNative(DEFAULT_VERSION)), definitions);
  const served = servedResources(definitions.flatMap((one) => customResource(one) ?? []));

  const spotAt = (file: string, offset: number): Spot | undefined => {
    for (const document of documents) {
      if (!isPolicyDocument(document)) continue;
      if (document.span([]).source.name !== file) continue;
      const { matchConstraints, paramKind } = specOf<'ValidatingAdmissionPolicy'>(document);
      const [kind] = matchedKinds(matchConstraints, served).kinds;
      const object = (kind && objects.typeOf(kind)) ?? types.DYN;
      const params =
        paramKind && objects.typeOf({ apiVersion: paramKind.apiVersion ?? '', kind: paramKind.kind ?? '' });
      const variables: VariableDeclaration[] = [];
      for (const written of listWrittenExpressions(document)) {
        const env = typedEnvironment(written, { object, params, kubernetes: DEFAULT_VERSION }, variables, objects);
        const text = document.text(written.path);
        const at = text && offsetIn(text, offset);
        if (text && at !== undefined) return { text, at, env, variables, policy: document.name, path: written.path };
        if (written.variable === undefined) continue;
        const type = typeOf(written.source, env);
        variables.push({ name: written.variable, ...(type ? { type } : {}) });
      }
    }
    return undefined;
  };

  return {
    hover: (file, offset) => {
      const spot = spotAt(file, offset);
      if (!spot) return undefined;
      const { text, at, env, policy, path } = spot;
      const parsed = parse(text.text, env.dialect);
      const result = 'parsed' in parsed ? checkExpression(parsed.parsed, lenient(env)) : parsed;
      if (!('checked' in result)) return undefined;
      const { expr, offsets, types: found } = result.checked;
      const [part] = partsOf(expr)
        .flatMap((one) => {
          const place = offsets.has(one.id) ? offsetToRange(text.text, offsets.get(one.id)) : undefined;
          const type = found.get(one.id);
          return place && type && place.start <= at && at < place.end ? [{ ...place, type }] : [];
        })
        .sort((a, b) => a.end - a.start - (b.end - b.start));
      if (!part) return undefined;
      const [start, end] = [part.start, part.end].map((one) => text.parent?.offset(one) ?? one);
      return { type: typeText(part.type), start: start ?? 0, end: end ?? 0, policy, field: fieldText(path) };
    },
    complete: (file, offset) => {
      const spot = spotAt(file, offset);
      return spot ? suggestions(spot, objects) : [];
    },
  };
}

function typeOf(source: string, env: Env): CelType | undefined {
  const parsed = parse(source, env.dialect);
  const result = 'parsed' in parsed ? checkExpression(parsed.parsed, env) : parsed;
  return 'checked' in result ? result.checked.type : undefined;
}

/** The environment in which unknown fields have any type, so that the rest of an expression can be checked. */
function lenient(env: Env): Env {
  const { find, field } = env.structs;
  return { ...env, structs: { find, field: (type, name) => field(type, name) ?? types.DYN } };
}

/** The offset in a text that stands at an offset of the file; `undefined` when the place is outside of it. */
function offsetIn({ text, parent }: Source, offset: number): number | undefined {
  if (!parent || offset < parent.offset(0) || offset > parent.offset(text.length)) return undefined;
  let [low, high] = [0, text.length];
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if (parent.offset(middle) <= offset) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** Stands for the name that is being written. */
const CURSOR = 'cursor__';

function suggestions({ text, at, env, variables }: Spot, objects: ObjectTypes): readonly Suggestion[] {
  const before = text.text.slice(0, at).replace(/\w*$/, '');
  const isMember = /\.\??\s*$/.test(before);
  const operand = isMember ? operandType(before, text.text.slice(at).replace(/^\w*/, ''), env) : undefined;
  const functions = [...env.functions].flatMap(([name, overloads]): Suggestion[] => {
    if (!/^[a-zA-Z][\w.]*$/.test(name)) return [];
    const fitting = overloads.find(
      ({ signature: { member, params } }) => member === isMember && (!isMember || accepts(params[0], operand)),
    );
    if (!fitting) return [];
    const { params, result } = fitting.signature;
    const shown = (isMember ? params.slice(1) : params).map(typeText).join(', ');
    return [{ name, kind: 'function', detail: `(${shown}) -> ${typeText(result)}` }];
  });
  if (!isMember) {
    const names = [...env.variables].map(
      ([name, type]): Suggestion => ({ name, kind: 'variable', detail: typeText(type) }),
    );
    return [...names, ...functions];
  }
  return [...fieldsOf(operand, variables, env, objects), ...functions];
}

function accepts(target: CelType | undefined, operand: CelType | undefined): boolean {
  if (!target || !operand || operand.kind === 'dyn') return true;
  return target.kind === operand.kind || target.kind === 'dyn' || target.kind === 'param';
}

function fieldsOf(
  type: CelType | undefined,
  variables: readonly VariableDeclaration[],
  env: Env,
  objects: ObjectTypes,
): readonly Suggestion[] {
  if (!type) return [];
  const detail = (field: CelType | null | undefined): string => (field ? typeText(field) : 'dyn');
  if (type.name === VARIABLES.name)
    return variables.map(({ name, type: of }) => ({ name, kind: 'field', detail: detail(of) }));
  const fields = objects.fieldsOf(type.name);
  if (fields)
    return [...fields].map(([name, of]) => ({ name, kind: 'field', detail: detail(of(`${type.name}.${name}`)) }));
  return declaredFields(type.name).map((name) => ({
    name,
    kind: 'field',
    detail: detail(env.structs.field(type.name, name)),
  }));
}

/** The type of what stands before the dot. What follows may be unfinished. */
function operandType(before: string, after: string, env: Env): CelType | undefined {
  for (const rest of [after, closing(before)]) {
    const parsed = parse(`${before}${CURSOR}${rest}`, env.dialect);
    if (!('parsed' in parsed)) continue;
    const result = checkExpression(parsed.parsed, lenient(env));
    if (!('checked' in result)) continue;
    const select = partsOf(result.checked.expr).find((part) => part.kind === 'select' && part.field === CURSOR);
    if (select?.kind === 'select') return result.checked.types.get(select.operand.id);
  }
  return undefined;
}

/** The brackets that end what was begun. */
function closing(text: string): string {
  const open: string[] = [];
  for (const [character] of text.replace(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/g, '').matchAll(/[()[\]{}]/g)) {
    const index = '([{'.indexOf(character);
    if (index >= 0) open.unshift(')]}'.charAt(index));
    else open.shift();
  }
  return open.join('');
}
