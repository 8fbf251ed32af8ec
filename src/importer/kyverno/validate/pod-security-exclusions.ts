/**
 * Builds the conditions that a field of a Pod meets its control, or that an exclusion of `podSecurity` excuses it
 * (Kyverno pkg/pss/evaluate.go).
 *
 * Kyverno lists the violations of a Pod, each with its field and values. An exclusion with `images` then removes those
 * of the containers with these images, and one without removes those of the Pod's own fields.
 */

import type { Input } from '../../input.ts';
import { EMPTY_LIST, FALSE, literal, method, node, select, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, choose, concat, implies, not, or, sizeExpr } from '../../ir/logic.ts';
import { every, filtered } from '../../ir/loops.ts';
import { likeAny } from '../../ir/strings.ts';
import { BOOL, type IrExpr, NUMBER, type OptionalValue, PLAIN } from '../../ir/types.ts';
import { alwaysPresent, itemAt, optionalFieldOf, satisfies, valueOrElse } from '../../ir/value.ts';
import { unique } from '../../kinds.ts';
import {
  baselineControls,
  type IsListed,
  type PodSecurityControl,
  restrictedControls,
} from './pod-security-controls.ts';

export interface Exclusion {
  readonly controlName: string;
  readonly images: readonly string[];
  /** `restrictedField`; empty for all fields of the control. */
  readonly field: string;
  /** Patterns; none for all values. */
  readonly values: readonly string[];
  /** The requests that it is for. */
  readonly when: IrExpr;
}

/** A container, with the Pod's spec and the name of the list that it is in. */
interface ContainerPlace {
  readonly spec: OptionalValue;
  readonly list: string;
  readonly container: IrExpr;
}

/** Reads a list of exclusions, which hold for the requests of `when`. Refuses an unknown control. */
export function exclusionsOf(list: Input, when: IrExpr): readonly Exclusion[] {
  const names = unique([...baselineControls(0), ...restrictedControls(0)].map(({ name }) => name));
  return list.items().map((item) => {
    const fields = item.fields(['controlName', 'images', 'restrictedField', 'values']);
    const controlName = fields.controlName.choice(names);
    const [images, values] = [fields.images.strings(), fields.values.strings()];
    return { controlName, images, field: fields.restrictedField.string(), values, when };
  });
}

/** Whether the Pod's own field is allowed or excluded. */
export function isMetInPod(control: PodSecurityControl, spec: OptionalValue, exclusions: readonly Exclusion[]): IrExpr {
  const fitting = forField(exclusions, `spec.${control.path}`).filter(isForPod);
  return valuesAreExcused(control, spec, fitting, () => TRUE);
}

/** Whether a container's field is allowed or excluded. */
export function isMetInContainer(
  control: PodSecurityControl,
  place: ContainerPlace,
  exclusions: readonly Exclusion[],
): IrExpr {
  const isWaived = control.isRequired && place.list === 'containers' ? waives(control, place, exclusions) : FALSE;
  return or(isMetByImage(control, place, exclusions), isWaived);
}

/** Like `isMetInContainer`, with only the exclusions that have `images`. */
function isMetByImage(control: PodSecurityControl, place: ContainerPlace, exclusions: readonly Exclusion[]): IrExpr {
  const { spec, list, container } = place;
  const fitting = forField(exclusions, `spec.${list}[*].${control.path}`).filter((exclusion) => !isForPod(exclusion));
  const hasImage = ({ images }: Exclusion): IrExpr => likeAny(select(container, 'image', PLAIN), images);
  const owner = alwaysPresent(container);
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
function waives(control: PodSecurityControl, place: ContainerPlace, exclusions: readonly Exclusion[]): IrExpr {
  const { spec, container } = place;
  const waivers = forField(exclusions, `spec.containers[*].${control.path}`).filter(isForPod);
  const [first] = waivers;
  if (!first) return FALSE;

  const earlier = exclusions.slice(0, exclusions.indexOf(first));
  const violators = filtered(optionalFieldOf(spec, 'containers').expr, (other) =>
    not(isMetByImage(control, { ...place, container: other }, earlier)),
  );
  const counts = waivers.map(({ when }) => choose(when, literal(1), literal(0)));
  const areEnough = buildComparison(sizeExpr(violators), '<=', counts.reduce(sum));

  // For a field that can be inherited, Kyverno lists the wrong values before the missing ones.
  const withValue = filtered(violators, (other) => settingOf(control, alwaysPresent(other)).present);
  const listed = control.place === 'both' ? concat(withValue, violators) : violators;
  const isFirst = satisfies(itemAt(alwaysPresent(listed), literal(0)), (other) =>
    buildComparison(other, '==', container),
  );
  const podSetsField = control.place === 'both' ? settingOf(control, spec).present : FALSE;
  const isOrderKnown = earlier.length === 0 ? not(podSetsField) : FALSE;

  return and(not(inherits(control, spec)), or(areEnough, and(first.when, isOrderKnown, isFirst)));
}

function sum(left: IrExpr, right: IrExpr): IrExpr {
  if (typeof left.value === 'number' && typeof right.value === 'number') return literal(left.value + right.value);
  return node('operator', '+', [left, right], NUMBER);
}

/** Whether an exclusion covers an annotation of the Pod with this value. */
export function excludesAnnotation(exclusions: readonly Exclusion[], key: IrExpr, value: IrExpr): IrExpr {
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
function namesAnnotation(field: string, key: IrExpr): IrExpr {
  if (field === '') return TRUE;

  const [, wanted] = /^metadata\.annotations\[([^\d]*)\]$/.exec(field) ?? [];
  if (wanted === undefined || wanted.includes('**')) return FALSE;
  if (!wanted.includes('*')) return buildComparison(key, '==', wanted);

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
function listedBy({ values }: Exclusion, test: (isListed: IsListed) => IrExpr): IrExpr {
  return values.length === 0 ? TRUE : test((text) => likeAny(text, values));
}

function settingOf({ path }: PodSecurityControl, owner: OptionalValue): OptionalValue {
  return optionalFieldOf(owner, ...path.split('.'));
}

/** Whether the Pod gives its containers an allowed value for a required field. */
function inherits(control: PodSecurityControl, spec: OptionalValue): IrExpr {
  return control.place === 'both' ? satisfies(settingOf(control, spec), control.allows) : FALSE;
}

/**
 * Builds the condition that each value of a control's field in `owner` is allowed, or is listed by an exclusion that
 * `applies`.
 */
function valuesAreExcused(
  control: PodSecurityControl,
  owner: OptionalValue,
  exclusions: readonly Exclusion[],
  applies: (exclusion: Exclusion) => IrExpr,
): IrExpr {
  const isExcluded = (value: IrExpr, exclusion: Exclusion): IrExpr =>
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
function forValuesAt(owner: OptionalValue, path: string, test: (value: IrExpr) => IrExpr): IrExpr {
  const [head = '', belowItem] = path.split(/\[\*\]\.?/);
  const value = optionalFieldOf(owner, ...head.split('.').filter(Boolean));
  if (belowItem === undefined) return implies(value.present, test(value.expr));
  return every(valueOrElse(value, EMPTY_LIST), (item) => forValuesAt(alwaysPresent(item), belowItem, test));
}
