/**
 * A *variant* stands for the exceptions of one check that have the same images, values and match conditions. This file
 * builds the CEL for what a variant covers.
 *
 * marks.ts groups the exceptions into variants, and explains the *marks* that the CEL looks for in the string `e`. The
 * texts here must match its format, with the spaces. without-parts.ts inserts these conditions into a clause.
 *
 * For example, ` 4/proxy ` in `e` says that the checks with the number 4 are excepted for the container `proxy`. With
 * ` 4?1/proxy `, that holds only with the images, values or match conditions that have the number 1.
 */
import { CONTAINER_LISTS, type CompiledException, imageRegex, isPattern, regexOfName } from '#engine/policy';
import type { AllowedList } from '#engine/policy/matching/allowed-lists.ts';
import type { Case } from '../cases.ts';
import { EXCEPTED } from '../names.ts';
import { containersOf } from '../passes/share.ts';
import { and, exists, not, or } from '../tree/logic.ts';
import { call, constant, dyn, fieldOr, freshVariable, method, type Node, select, TRUE } from '../tree/node.ts';

/** The new or the old object, by the name of its Pod template. */
export type Root = 'pod' | 'old';

export interface ExceptionVariant {
  /** The start of its marks, without a container: `4` or `4?1`. */
  readonly mark: string;
  /** The containers that any of these exceptions names. */
  readonly containers: readonly string[];
  readonly images: readonly string[] | undefined;
  /** If set, its exceptions can differ in their images, and `images` has only those of the first. */
  readonly hasImagesInMarks: boolean;
  /** The capabilities and host ports that an excepted container may have. */
  readonly values: CompiledException['containerValues'];
  /** The lists that its `allow` has, such as `hostPaths` or `sysctls`. */
  readonly lists: readonly AllowedList[];
  readonly hasConditions: boolean;
  /** Builds the CEL of its match conditions, for the new or the old object. */
  holds(root: Root): Node;
  /** Whether it has images or match conditions, and one of the exceptions names no containers. */
  readonly isForAll: boolean;
}

/** Builds `e.contains(text)`. */
export const hasMark = (text: Node): Node => method('contains', EXCEPTED, text);

/** Whether a variant is only for some containers, by their names or their images. */
export const namesContainers = ({ containers, images }: ExceptionVariant): boolean =>
  containers.length > 0 || images !== undefined;

/** Builds the condition that the request has one of these exceptions that names neither containers nor images. */
export function holdsForAll(variants: readonly ExceptionVariant[], root: Root): Node {
  const forAll = variants.filter(({ isForAll, images }) => isForAll && !images);
  return or(...forAll.map(({ mark, holds }) => and(hasMark(constant(` ${mark} `)), holds(root))));
}

/** Builds the condition that the request has one of these exceptions that names some containers or images. */
export function holdsForSome({ mark, images, isForAll, holds }: ExceptionVariant, root: Root): Node {
  const marks = [` ${mark}/`, ...(isForAll && images ? [` ${mark} `] : [])];
  return and(or(...marks.map((text) => hasMark(constant(text)))), holds(root));
}

/** Builds the concatenation of all container lists of the new or the old Pod template. It never fails. */
export const allContainers = (root: Root): Node => containersOf(CONTAINER_LISTS.map((list) => ({ root, list })));

/**
 * Builds the condition that the request has such an exception and, if it has a Pod template, a container that the
 * exception covers. It is for a clause that cannot tell containers apart. The second part keeps an exception by image
 * from opening Pods without that image.
 */
export function hasExceptedContainer(variant: ExceptionVariant, { template, operation }: Case): Node {
  const container = freshVariable();
  const containers = allContainers(operation === 'DELETE' ? 'old' : 'pod');
  return and(
    holdsForSome(variant, 'pod'),
    template ? exists(containers, container, isExceptedContainer(container, variant)) : TRUE,
  );
}

/** Matches an image up to its tag or digest, which come after the last slash. */
const REPOSITORY = '(?s)^(.*/)?[^:@]*';

/**
 * Builds the condition that the variant covers the container `item`, as the engine's `exceptsContainer` decides it. The
 * match conditions are not part of it. For the mark `4` and plain names, it is `e.contains(' 4/' + item.name + ' ')`.
 */
export function isExceptedContainer(item: Node, variant: ExceptionVariant): Node {
  const { mark, containers, images, values, isForAll } = variant;
  const name = select(item, 'name');
  const image = fieldOr(item, ['image'], constant(''));
  const isMarked = (...parts: readonly Node[]): Node =>
    hasMark([constant(` ${mark}/`), ...parts, constant(' ')].reduce((left, right) => call('_+_', left, right)));
  if (variant.hasImagesInMarks)
    return and(isMarked(name, constant('='), method('find', image, constant(REPOSITORY))), hasOnly(item, values));

  const byPattern = (pattern: string): Node =>
    and(hasMark(constant(` ${mark}/${pattern} `)), method('matches', name, constant(`^${regexOfName(pattern)}$`)));
  const isNamed = or(
    ...(isForAll && images ? [hasMark(constant(` ${mark} `))] : []),
    ...(containers.length > 0 ? [isMarked(name), ...containers.filter(isPattern).map(byPattern)] : []),
  );
  const hasImage = images ? method('matches', image, constant(imageRegex(images))) : TRUE;
  return and(isNamed, hasImage, hasOnly(item, values));
}

/** Builds the condition that a container adds only these capabilities and uses only these host ports, where given. */
function hasOnly(container: Node, { capabilities, hostPorts }: ExceptionVariant['values'] = {}): Node {
  const item = freshVariable();
  const allAre = (path: readonly string[], value: Node, allowed: readonly (string | number)[]): Node =>
    not(exists(fieldOr(container, path, dyn(constant([]))), item, not(call('@in', value, constant(allowed)))));
  return and(
    capabilities ? allAre(['securityContext', 'capabilities', 'add'], item, capabilities) : TRUE,
    hostPorts ? allAre(['ports'], fieldOr(item, ['hostPort'], constant(0)), [0, ...hostPorts]) : TRUE,
  );
}
