/**
 * Builds the conditions that a field of a Pod meets its control, or that an exclusion of `podSecurity` excuses it
 * (Kyverno pkg/pss/evaluate.go).
 *
 * Kyverno lists the violations of a Pod, each with its field and values. An exclusion with `images` then removes those
 * of the containers with these images, and one without removes those of the Pod's own fields.
 */

import type { Input } from '../../input.ts';
import { EMPTY, FALSE, literal, method, node, select, TRUE } from '../../ir/expr.ts';
import { and, choose, compare, concat, implies, not, or, sizeOf } from '../../ir/logic.ts';
import { every, filtered } from '../../ir/loops.ts';
import { likeAny } from '../../ir/strings.ts';
import { BOOL, type Expr, NUMBER, PLAIN, type Value } from '../../ir/types.ts';
import { fieldOf, itemAt, known, orElse, satisfies } from '../../ir/value.ts';
import { unique } from '../../kinds.ts';
import { baselineControls, type Control, type IsListed, restrictedControls } from './pod-security-controls.ts';

export interface Exclusion {
  readonly controlName: string;
  readonly images: readonly string[];
  /** `restrictedField`; empty for all fields of the control. */
  readonly field: string;
  /** Patterns; none for all values. */
  readonly values: readonly string[];
  /** The requests that it is for. */
  readonly when: Expr;
}

/** A container, with the Pod's spec and the name of the list that it is in. */
interface ContainerPlace {
  readonly spec: Value;
  readonly list: string;
  readonly container: Expr;
}

/** Reads a list of exclusions, which hold for the requests of `when`. Refuses an unknown control. */
export function exclusionsOf(list: Input, when: Expr): readonly Exclusion[] {
  const names = unique([...baselineControls(0), ...restrictedControls(0)].map(({ name }) => name));
  return list.items().map((item) => {
    const fields = item.fields(['controlName', 'images', 'restrictedField', 'values']);
    const controlName = fields.controlName.choice(names);
    const [images, values] = [fields.images.strings(), fields.values.strings()];
    return { controlName, images, field: fields.restrictedField.string(), values, when };
  });
}

/** Whether the Pod's own field is allowed or excluded. */
export function isMetInPod(control: Control, spec: Value, exclusions: readonly Exclusion[]): Expr {
  const fitting = forField(exclusions, `spec.${control.path}`).filter(isForPod);
  return valuesAreExcused(control, spec, fitting, () => TRUE);
}

/** Whether a container's field is allowed or excluded. */
export function isMetInContainer(control: Control, place: ContainerPlace, exclusions: readonly Exclusion[]): Expr {
  const isWaived = control.isRequired && place.list === 'containers' ? waives(control, place, exclusions) : FALSE;
  return or(isMetByImage(control, place, exclusions), isWaived);
}

/** Like `isMetInContainer`, with only the exclusions that have `images`. */
function isMetByImage(control: Control, place: ContainerPlace, exclusions: readonly Exclusion[]): Expr {
  const { spec, list, container } = place;
  const fitting = forField(exclusions, `spec.${list}[*].${control.path}`).filter((exclusion) => !isForPod(exclusion));
  const hasImage = ({ images }: Exclusion): Expr => likeAny(select(container, 'image', PLAIN), images);
  const owner = known(container);
  const valuesAreMet = valuesAreExcused(control, owner, fitting, hasImage);
  if (!control.isRequired) return valuesAreMet;

  const absenceIsExcluded = fitting.map((exclusion) =>
    and(
      exclusion.when,
      hasImage(exclusion),
      listedBy(exclusion, (isListed) => control.listsAbsence?.(owner, isListed) ?? TRUE),
    ),
  );
  return and(or(settingOf(control, owner).present, inherits(control, spec), ...absenceIsExcluded), valuesAreMet);
}

/**
 * Whether an exclusion without `images` excuses this container for a required field.
 *
 * Kyverno tries such an exclusion on a copy of the Pod that has one empty container. That container lacks the field, so
 * the exclusion removes one violation in `spec.containers`, whatever its value is: the first that is left. Each removal
 * reorders the list. If one came before, we only know that there are enough such exclusions for all, and otherwise
 * deny.
 */
function waives(control: Control, place: ContainerPlace, exclusions: readonly Exclusion[]): Expr {
  const { spec, container } = place;
  const waivers = forField(exclusions, `spec.containers[*].${control.path}`).filter(isForPod);
  const [first] = waivers;
  if (!first) return FALSE;

  const earlier = exclusions.slice(0, exclusions.indexOf(first));
  const violators = filtered(fieldOf(spec, 'containers').expr, (other) =>
    not(isMetByImage(control, { ...place, container: other }, earlier)),
  );
  const counts = waivers.map(({ when }) => choose(when, literal(1), literal(0)));
  const areEnough = compare(sizeOf(violators), '<=', counts.reduce(sum));

  // For a field that can be inherited, Kyverno lists the wrong values before the missing ones.
  const withValue = filtered(violators, (other) => settingOf(control, known(other)).present);
  const listed = control.place === 'both' ? concat(withValue, violators) : violators;
  const isFirst = satisfies(itemAt(known(listed), literal(0)), (other) => compare(other, '==', container));
  const podSetsField = control.place === 'both' ? settingOf(control, spec).present : FALSE;
  const isOrderKnown = earlier.length === 0 ? not(podSetsField) : FALSE;

  return and(not(inherits(control, spec)), or(areEnough, and(first.when, isOrderKnown, isFirst)));
}

function sum(left: Expr, right: Expr): Expr {
  if (typeof left.value === 'number' && typeof right.value === 'number') return literal(left.value + right.value);
  return node('operator', '+', [left, right], NUMBER);
}

/** Whether an exclusion covers an annotation of the Pod with this value. */
export function excludesAnnotation(exclusions: readonly Exclusion[], key: Expr, value: Expr): Expr {
  return or(
    ...exclusions.filter(isForPod).map((exclusion) =>
      and(
        exclusion.when,
        namesAnnotation(exclusion.field, key),
        listedBy(exclusion, (isListed) => isListed(value)),
      ),
    ),
  );
}

/**
 * Kyverno writes each number in a field as `*`, and then compares: `[…/web*]` names `web2`, but not `web` or `webapp`.
 */
function namesAnnotation(field: string, key: Expr): Expr {
  if (field === '') return TRUE;

  const [, wanted] = /^metadata\.annotations\[([^\d]*)\]$/.exec(field) ?? [];
  if (wanted === undefined || wanted.includes('**')) return FALSE;
  if (!wanted.includes('*')) return compare(key, '==', wanted);

  const pattern = wanted.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replaceAll('*', '[0-9]+');
  return method(key, 'matches', BOOL, `^${pattern}$`);
}

function isForPod({ images }: Exclusion): boolean {
  return images.length === 0;
}

function forField(exclusions: readonly Exclusion[], field: string): readonly Exclusion[] {
  return exclusions.filter((exclusion) => exclusion.field === '' || exclusion.field === field);
}

/** Applies `test` to the `values` of an exclusion. One without values covers all. */
function listedBy({ values }: Exclusion, test: (isListed: IsListed) => Expr): Expr {
  return values.length === 0 ? TRUE : test((text) => likeAny(text, values));
}

function settingOf({ path }: Control, owner: Value): Value {
  return fieldOf(owner, ...path.split('.'));
}

/** Whether the Pod gives its containers an allowed value for a required field. */
function inherits(control: Control, spec: Value): Expr {
  return control.place === 'both' ? satisfies(settingOf(control, spec), control.allows) : FALSE;
}

/**
 * Builds the condition that each value of a control's field in `owner` is allowed, or is listed by an exclusion that
 * `applies`.
 */
function valuesAreExcused(
  control: Control,
  owner: Value,
  exclusions: readonly Exclusion[],
  applies: (exclusion: Exclusion) => Expr,
): Expr {
  const isExcluded = (value: Expr, exclusion: Exclusion): Expr =>
    and(
      exclusion.when,
      applies(exclusion),
      listedBy(exclusion, (isListed) => control.listsValue(value, isListed)),
    );
  return forValuesAt(owner, control.path, (value) =>
    or(control.allows(value), ...exclusions.map((exclusion) => isExcluded(value, exclusion))),
  );
}

/** Builds the condition that `test` holds for each value that is present at a path such as `ports[*].hostPort`. */
function forValuesAt(owner: Value, path: string, test: (value: Expr) => Expr): Expr {
  const [head = '', belowItem] = path.split(/\[\*\]\.?/);
  const value = fieldOf(owner, ...head.split('.').filter(Boolean));
  if (belowItem === undefined) return implies(value.present, test(value.expr));
  return every(orElse(value, EMPTY), (item) => forValuesAt(known(item), belowItem, test));
}
