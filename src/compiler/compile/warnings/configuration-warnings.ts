/**
 * Warns of `Object` literals that the API server will refuse when the policy runs: atomic parts, undeclared fields,
 * type names that differ from the path, and items of keyed lists that are map literals or have no key. A warning must be true of every kind
 * that the rules of the policy match.
 */

import { type Expr, parse, partsOf } from '#engine/cel';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import { type FieldPath, nearest, splitResource } from '#engine/kubernetes';
import { ANY_CUSTOM_RESOURCE, type ListShape, lookup, type MergeNode, type MergeSchema } from '#engine/merge';
import type { CompiledCustomResource, CompiledMutatingPolicy } from '#engine/policy';
import { syntaxOf } from '../expressions/parse-expression.ts';
import { listExactKinds } from '../kinds/exact-kinds.ts';
import { OWN_KIND } from '../kinds/matched-kinds.ts';
import { mutatedKinds, servedResources } from '../kinds/mutated-kinds.ts';
import type { PolicyDocument } from '../policy-document.ts';

interface Finding {
  readonly code:
    | 'atomic-part'
    | 'undeclared-field'
    | 'type-mismatch'
    | 'literal-item'
    | 'missing-key'
    | 'wrong-scalar'
    | 'unknown-definition';
  readonly message: string;
  readonly help?: string;
  /** The place in the expression. */
  readonly offset: number;
}

export function configurationWarnings(
  document: PolicyDocument,
  policy: CompiledMutatingPolicy,
  schema: MergeSchema,
  customResources: readonly CompiledCustomResource[],
): readonly Diagnostic[] {
  const [kind, ...others] = mutatedKinds([policy], customResources);
  const isUnknown = kind === ANY_CUSTOM_RESOURCE && others.length === 0;
  const roots = rootsOf(policy, schema, customResources);
  if (roots.length === 0 && !isUnknown) return [];
  return policy.mutations.flatMap(({ patchType, expression }, index) => {
    if (patchType !== 'ApplyConfiguration' || !expression || 'error' in expression) return [];
    const path = ['spec', 'mutations', index, 'applyConfiguration', 'expression'];
    const found = isUnknown ? withoutDefinition(expression.source) : findings(expression.source, roots);
    // ../patches/patch-warnings.ts warns of values of the wrong type.
    return found.filter(({ code }) => code !== 'wrong-scalar').map((finding) => diagnostic(document, path, finding));
  });
}

/** Returns the first fault of an ApplyConfiguration for which the policy fails whenever it runs, among `codes`. */
export function findCertainFault(
  policy: CompiledMutatingPolicy,
  schema: MergeSchema,
  customResources: readonly CompiledCustomResource[],
  codes: readonly Finding['code'][] = CERTAIN_CODES,
): Pick<Finding, 'message' | 'help'> | undefined {
  if (listExactKinds(policy.matchConstraints, servedResources(customResources)).length === 0) return undefined;

  const roots = rootsOf(policy, schema, customResources);
  // Under a condition or in a loop, the faulty part may never be built. An empty list is null, which is no fault.
  const isChoice = (node: Expr): boolean =>
    node.kind === 'comprehension' ||
    (node.kind === 'list' && node.elements.length === node.optional.length) ||
    (node.kind === 'call' && node.name === '_?_:_');
  const isUnconditional = (tree: Expr): boolean => tree.kind === 'struct' && !partsOf(tree).some(isChoice);

  return policy.mutations
    .flatMap(({ patchType, expression }) =>
      patchType === 'ApplyConfiguration' && expression ? [expression.source] : [],
    )
    .filter((source) => syntaxOf(source).some(isUnconditional))
    .flatMap((source) => findings(source, roots))
    .find(({ code }) => codes.includes(code));
}

/** ../patches/failing-patches.ts finds undeclared fields. */
const CERTAIN_CODES: readonly Finding['code'][] = ['atomic-part', 'type-mismatch'];

/** The schemas of the kinds that the rules match; none if the schema of any of them is unknown. */
function rootsOf(
  policy: CompiledMutatingPolicy,
  schema: MergeSchema,
  customResources: readonly CompiledCustomResource[],
): readonly MergeNode[] {
  const entries = (policy.matchConstraints?.resourceRules ?? []).flatMap(({ resources }) => resources ?? []);
  if (entries.some((entry) => !OWN_KIND.has(splitResource(entry).subresource))) return [];
  const kinds = mutatedKinds([policy], customResources).filter(
    ({ kind }) => kind !== '' && kind !== ANY_CUSTOM_RESOURCE.kind,
  );
  const roots = kinds.map(({ apiVersion, kind }) => lookup(schema, apiVersion, kind));
  return roots.every((found) => found.kind === 'found') ? roots.map(({ node }) => node) : [];
}

function findings(source: string, roots: readonly MergeNode[]): readonly Finding[] {
  const parsed = parse(source);
  if (!('parsed' in parsed)) return [];
  const { expr, offsets } = parsed.parsed;
  const [first = [], ...others] = roots.map((root) => {
    const found: Finding[] = [];
    eachObject(expr, (literal) => walkStruct(literal, root, { path: 'Object', atomicChecked: true, offsets, found }));
    return found;
  });
  const same = (a: Finding, b: Finding): boolean => a.offset === b.offset && a.message === b.message;
  return first.filter((finding) => others.every((list) => list.some((other) => same(other, finding))));
}

/** Finds fields of a custom resource that cannot be merged, because its definition is not among the files. */
function withoutDefinition(source: string): readonly Finding[] {
  const parsed = parse(source);
  if (!('parsed' in parsed)) return [];
  const found: Finding[] = [];
  eachObject(parsed.parsed.expr, ({ fields }) => {
    const field = fields.find(({ name }) => !['apiVersion', 'kind', 'metadata'].includes(name));
    if (!field) return;
    found.push({
      code: 'unknown-definition',
      message: `\`${field.name}\` cannot be merged without the definition of the custom resource: no request is decided`,
      help: 'add its CustomResourceDefinition to the files, or use a mutation with the patchType JSONPatch',
      offset: parsed.parsed.offsets.get(field.id) ?? 0,
    });
  });
  return found;
}

function diagnostic(document: PolicyDocument, path: FieldPath, { code, message, help, offset }: Finding): Diagnostic {
  const text = document.text(path);
  const span = text ? spanAt(text, offset) : document.span(path);
  return { severity: 'warning', code, message, span, ...(help === undefined ? {} : { help }) };
}

type Struct = Extract<Expr, { kind: 'struct' }>;

/** Visits the outermost `Object` literals of an expression. */
function eachObject(expr: Expr, visit: (literal: Struct) => void): void {
  switch (expr.kind) {
    case 'struct':
      if (expr.type === 'Object') visit(expr);
      return;
    case 'call':
      if (expr.target) eachObject(expr.target, visit);
      for (const argument of expr.args) eachObject(argument, visit);
      return;
    default:
      return;
  }
}

interface Place {
  /** The path, which must also be the type name of a literal here. */
  readonly path: string;
  /** Whether the API server checks for atomic parts here: it does not inside the values of a map. */
  readonly atomicChecked: boolean;
  readonly offsets: ReadonlyMap<number, number>;
  readonly found: Finding[];
}

function walkStruct(literal: Struct, node: MergeNode, place: Place): void {
  if (literal.type !== place.path) {
    const message = `the type name here must be \`${place.path}\`, found \`${literal.type}\``;
    report(place, literal.id, 'type-mismatch', message);
    return;
  }
  if (!node.map) return;
  if (node.map.atomic && place.atomicChecked) {
    atomic(place, literal.id, 'structure');
    return;
  }
  for (const field of literal.fields) {
    if (place.path === 'Object' && (field.name === 'apiVersion' || field.name === 'kind')) continue;
    const declared = node.map.fields.get(field.name);
    const child = declared ?? node.map.other;
    const here = {
      ...place,
      path: `${place.path}.${field.name}`,
      atomicChecked: place.atomicChecked && declared !== undefined,
    };
    if (!child) undeclared(here, field.id, field.name, node);
    else if (!field.optional) walkValue(field.value, child, here);
  }
}

function walkValue(value: Expr, node: MergeNode, place: Place): void {
  switch (value.kind) {
    case 'struct':
      walkStruct(value, node, place);
      return;
    case 'const':
      checkScalar(value, node, place);
      return;
    case 'list':
      walkList(value.elements, value.id, node, place);
      return;
    case 'map':
      if (node.map?.atomic && place.atomicChecked) atomic(place, value.id, 'map');
      else walkEntries(value, node, place);
      return;
    case 'call':
      if (value.name === '_?_:_') for (const branch of value.args.slice(1)) walkValue(branch, node, place);
      else if (value.name === '_+_' && isAtomicList(node) && place.atomicChecked) atomic(place, value.id, 'list');
      else if (value.name === '_+_') for (const part of value.args) walkValue(part, node, place);
      return;
    case 'comprehension':
      // `map` appends its items to a list
      if (!isAtomicList(node)) walkValue(value.step, node, place);
      return;
    default:
      return;
  }
}

/** The class of scalar that the merge takes a constant for, by its JavaScript type. */
const SCALAR_CLASSES: Readonly<Record<string, MergeNode['scalar']>> = {
  string: 'string',
  bigint: 'numeric',
  number: 'numeric',
  boolean: 'boolean',
};

function checkScalar({ id, value }: Extract<Expr, { kind: 'const' }>, { scalar }: MergeNode, place: Place): void {
  const written = SCALAR_CLASSES[typeof value];
  if (!written || !scalar || scalar === 'untyped' || scalar === written) return;
  report(place, id, 'wrong-scalar', `${fieldPath(place)} takes a ${scalar} value, and not a ${written} one`);
}

/** A map literal can stand for a structure: `Object{spec: {'nodeSelector': …}}`. */
function walkEntries({ entries }: Extract<Expr, { kind: 'map' }>, node: MergeNode, place: Place): void {
  for (const { key, value, optional } of entries) {
    const name = key.kind === 'const' ? String(key.value) : '';
    const field = node.map?.fields.get(name);
    if (field && !optional) walkValue(value, field, { ...place, path: `${place.path}.${name}` });
  }
}

function walkList(elements: readonly Expr[], id: number, node: MergeNode, place: Place): void {
  if (!node.list) return;
  if (isAtomicList(node) && place.atomicChecked) {
    atomic(place, id, 'list');
    return;
  }
  const keyed = Array.isArray(node.list.keys);
  for (const element of elements) {
    if (element.kind === 'struct') {
      if (element.type === place.path) checkKeys(element, node.list, place);
      walkStruct(element, node.list.item, place);
    } else if (element.kind === 'map' && keyed) {
      const help = `write ${place.path}{…}`;
      report(place, element.id, 'literal-item', `the items of ${fieldPath(place)} cannot be map literals`, help);
    }
  }
}

/** An item is merged with the one that has the same keys. A text that is absent is an empty one. */
function checkKeys(item: Struct, { keys, item: { map } }: ListShape, place: Place): void {
  if (!Array.isArray(keys)) return;
  const written = new Set(item.fields.map(({ name }) => name));
  const missing = keys.filter((key: string) => !written.has(key) && !map?.keyDefaults.get(key));
  if (missing.length === 0) return;
  const names = missing.map((key) => `\`${key}\``).join(' and ');
  const message = `an item of ${fieldPath(place)} without ${names} is a new one: it changes no item of the object`;
  report(place, item.id, 'missing-key', message, `write ${names} of the item that it must change`);
}

function isAtomicList({ list }: MergeNode): boolean {
  return list?.keys === 'atomic';
}

function atomic(place: Place, id: number, what: 'list' | 'map' | 'structure'): void {
  const message = `${fieldPath(place)} is an atomic ${what}: ApplyConfiguration cannot set it`;
  report(place, id, 'atomic-part', message, 'use a mutation with the patchType JSONPatch');
}

function undeclared(place: Place, id: number, name: string, { map }: MergeNode): void {
  const near = nearest(name, [...(map?.fields.keys() ?? [])]);
  const help = near === undefined ? undefined : `did you mean \`${near}\`?`;
  report(place, id, 'undeclared-field', `${fieldPath(place)} is not declared in the schema`, help);
}

function fieldPath({ path }: Place): string {
  return `\`${path.slice('Object'.length)}\``;
}

function report({ offsets, found }: Place, id: number, code: Finding['code'], message: string, help?: string): void {
  found.push({ code, message, offset: offsets.get(id) ?? 0, ...(help === undefined ? {} : { help }) });
}
