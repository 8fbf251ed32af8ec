/**
 * Translates calls of functions. The guard of a call has two parts: the types of the arguments, from the function's
 * signature, and whatever else it needs to succeed, from domains.ts.
 *
 * A *guard* is the condition under which an expression succeeds (`ok` in values.ts). For a string `s`, that of
 * `quantity(s)` is `isQuantity(s)`. translate.ts comes here for each call that it has no special rule for.
 */
import { lowestVersionOfExpression } from '#compiler/compile';
import { wholeLanguage } from '#compiler/compile/versions/language-features.ts';
import { type CelType, types } from '#engine/cel';
import { CelError } from '#engine/cel/runtime.ts';
import type { ConstantEvaluator } from '../constants.ts';
import { listShape, type Shape, scalarShape, unionOfShapes } from '../shapes.ts';
import { and, or } from '../tree/logic.ts';
import { dyn, FALSE, ident, mapArgs, type Node, node, TRUE, unknown } from '../tree/node.ts';
import { hasLiteral } from '../tree/text.ts';
import { domainOf } from './domains.ts';
import { every, isOfType, listSegmentsOf } from './lists.ts';
import { isJson } from './materialize.ts';
import {
  ALWAYS_FAILS,
  type ComputedValue,
  computedValue,
  guarded,
  Inexpressible,
  sure,
  symbolicConstant,
  type Translated,
} from './values.ts';

/**
 * Translates the call `written` with these arguments. A call with constant arguments is evaluated. Throws `Inexpressible`
 * if no guard is known, or if the cluster's version lacks the function.
 */
export function translateCall(written: Node, args: readonly ComputedValue[], evaluator: ConstantEvaluator): Translated {
  const { kind, name, overload } = written;
  const plain = node({ kind, name, args: args.map((argument) => argument.node) });

  // An operator picks its overload at run time, whatever the checker chose.
  const candidates = (wholeLanguage().functions.get(name) ?? [])
    .filter(({ id }) => overload === undefined || id === overload || name.endsWith('_'))
    .filter(({ signature }) => signature.params.length === args.length && signature.member === (kind === 'method'))
    .map(({ id, signature }) => ({
      id,
      signature,
      guard: and(...args.map((value, index) => hasParameterType(value, signature.params[index] as CelType))),
    }))
    .filter(({ guard }) => guard.value !== false);
  if (candidates.length === 0) return ALWAYS_FAILS;

  const value = evaluator.call(plain);
  if (value instanceof CelError) return ALWAYS_FAILS;
  if (value !== undefined && hasLiteral(value)) return sure(symbolicConstant(value));

  // The call succeeds where some overload has both the right types and its domain.
  const withDomains = candidates.map(({ id, signature, guard }) => ({
    signature,
    guard,
    domain: domainOf(id, name, args, evaluator.minor),
  }));
  const usable = withDomains.flatMap(({ guard, domain, signature }) =>
    domain ? [{ ok: and(guard, evaluator.folded(domain)), shape: resultShape(signature.result, args) }] : [],
  );

  const reason = `no guard tells when \`${name.replaceAll('_', '')}\` fails`;
  if (usable.length === 0) throw new Inexpressible(reason);
  // Where the arguments can also choose an overload without a domain, the result is not known for those.
  const withoutDomain = withDomains.flatMap(({ guard, domain }) => (domain ? [] : and(guard, unknown(reason))));
  const ok = withPlace(or(...usable.map((overload) => overload.ok), ...withoutDomain), written.place);

  const { minor } = lowestVersionOfExpression(node({ kind, name, args: args.map(() => ident('object')) }).text);
  if (minor > evaluator.minor) throw new Inexpressible(`\`${name}\` needs Kubernetes 1.${minor}`);

  // A conversion to the type that the value already has, such as `string(s)`, is dropped.
  const [first] = args;
  if (first?.shape.types.join() === name && name !== 'type') return sure(first);

  const isScalar = ({ types: [type, other] }: Shape): boolean => !other && type !== 'list' && type !== 'map';
  const result = node({
    kind,
    name,
    args: args.map((argument) => (isScalar(argument.shape) ? argument.node : dyn(argument.node))),
  });
  return guarded(ok, sure(computedValue(result, unionOfShapes(usable.map(({ shape }) => shape)))));
}

/** Gives the unknown parts of a guard the place of its call, for `lint`. */
function withPlace(guard: Node, place: Node['place']): Node {
  if (!guard.hasUnknown) return guard;
  return guard.kind === 'unknown'
    ? unknown(guard.name, guard.place ?? place)
    : mapArgs(guard, (part) => withPlace(part, place));
}

/** Builds the condition that an argument has the type of a parameter. For a list, that includes its items. */
function hasParameterType(value: ComputedValue, type: CelType): Node {
  if (type.kind === 'dyn' || type.kind === 'param') return TRUE;
  const [item] = type.params;
  if (type.kind !== 'list' || !item) return isOfType(value, types.runtimeName(type));
  if (!isJson(value.shape.item())) throw new Inexpressible('it has a list of values of a library');
  const itemsFit = every(listSegmentsOf(value), (segment) =>
    segment.item.kind === 'computed' ? hasParameterType(segment.item, item) : FALSE,
  );
  return and(isOfType(value, 'list'), itemsFit);
}

/**
 * Derives the shape of a call's result from its declared type. A type parameter stands for an item of the arguments.
 */
function resultShape(type: CelType, args: readonly ComputedValue[]): Shape {
  const item = type.params.at(-1);
  if (type.kind === 'param') return unionOfShapes(args.map(({ shape }) => shape.item()));
  if (type.kind === 'double')
    return {
      ...scalarShape('double'),
      mayBeInfinite: args.length > 1 || args.some(({ shape }) => shape.mayBeInfinite === true),
    };
  return item && type.kind === 'list' ? listShape(() => resultShape(item, args)) : scalarShape(types.runtimeName(type));
}
