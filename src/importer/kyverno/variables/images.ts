/**
 * Translates Kyverno's variable `images`, which has the parts of each container's image (Kyverno pkg/utils/image, with
 * the default registry docker.io).
 *
 * No such map is built in CEL. Its types are virtual (../../ir/types.ts), so a read like `images.containers.web.tag`
 * becomes string operations on the `image` of the container `web`.
 */

import { CONTAINER_LISTS } from '#engine/policy';
import { refuse } from '../../input.ts';
import { arg, literal, method, same, select, stringLiteralOf, typed } from '../../ir/expr.ts';
import { buildComparison, choose, concat, implies, sizeExpr } from '../../ir/logic.ts';
import { filtered } from '../../ir/loops.ts';
import { runsOver } from '../../ir/patch.ts';
import { like } from '../../ir/strings.ts';
import { BOOL, type IrExpr, listType, type OptionalValue, PLAIN, type Type } from '../../ir/types.ts';
import { ABSENT, alwaysPresent, itemAt, optionalFieldOf, virtual } from '../../ir/value.ts';
import { podIn, type RuleView } from '../autogen.ts';

/** The type of one entry. Its expression is the container, and a read of a field gives that part of its image. */
const IMAGE: Type = {
  kind: 'virtual',
  select: (container, key) => imagePart(select(container, 'image', PLAIN), stringLiteralOf(key)),
};

/**
 * Builds the type of `images.<list>`. Its expression is the list of containers, and it reads as a map by their names.
 */
function imagesType(list: OptionalValue): Type {
  const containers = typed(list.expr, listType(IMAGE));
  const byName = (name: IrExpr): OptionalValue => {
    const owner = arg(name, 0);
    // `element.name` in a loop over this very list needs no search.
    if (runsOver(owner, list) && same(name, select(owner, 'name'))) return alwaysPresent(typed(owner, IMAGE));
    return itemAt(
      alwaysPresent(filtered(containers, (container) => buildComparison(select(container, 'name', PLAIN), '==', name))),
      literal(0),
    );
  };
  return {
    kind: 'virtual',
    values: (of) => typed(of, containers.type),
    select: (of, name) =>
      same(of, containers) ? byName(name) : refuse('an image is only found by name in one list of containers'),
  };
}

/** Builds the value of `images`. Refuses a rule for other kinds than Pods and workloads. */
export function imagesOf(view: RuleView): OptionalValue {
  const spec = optionalFieldOf(alwaysPresent(podIn(view)), 'spec');
  return virtual((name) => {
    if (!CONTAINER_LISTS.includes(name)) return ABSENT;
    const { expr, present } = optionalFieldOf(spec, name);
    return { expr: typed(expr, imagesType({ expr, present })), present };
  });
}

/** Matches the registry at the start of an image: a first part with a dot, a port or a capital, or `localhost`. */
const REGISTRY = '^([^/]*[.:A-Z][^/]*|localhost)/';

/**
 * Builds one part of `[registry/]path[:tag][@digest]`. The tag is `latest` by default, and absent for an image with
 * only a digest.
 */
function imagePart(image: IrExpr, part: string | undefined): OptionalValue {
  const piece = (text: IrExpr, separator: string, index: number): IrExpr =>
    select(method(text, 'split', listType(PLAIN), separator), index);
  const withoutDigest = piece(image, '@', 0);
  const nameAndTag = method(withoutDigest, 'find', PLAIN, '[^/]*$');
  const hasTag = like(nameAndTag, '*:*');
  const hasDigest = like(image, '*@*');
  const registry = choose(method(image, 'matches', BOOL, REGISTRY), piece(image, '/', 0), literal('docker.io'));
  const path = piece(
    method(withoutDigest, 'substring', PLAIN, sizeExpr(method(image, 'find', PLAIN, REGISTRY))),
    ':',
    0,
  );
  const tag = choose(hasTag, piece(nameAndTag, ':', 1), literal('latest'));
  const digest = piece(image, '@', 1);

  const parts = new Map<string | undefined, OptionalValue>([
    ['registry', alwaysPresent(registry)],
    ['path', alwaysPresent(path)],
    ['name', alwaysPresent(piece(nameAndTag, ':', 0))],
    ['tag', { expr: tag, present: implies(hasDigest, hasTag) }],
    ['digest', { expr: digest, present: hasDigest }],
    ['reference', alwaysPresent(concat(registry, '/', path, choose(hasDigest, concat('@', digest), concat(':', tag))))],
  ]);
  return parts.get(part) ?? refuse(`the part \`${part}\` of an image has no translation`);
}
