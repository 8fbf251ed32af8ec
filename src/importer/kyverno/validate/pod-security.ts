/**
 * Translates `validate.podSecurity` to a check for each control of its level (Kyverno pkg/pss).
 * pod-security-controls.ts has the controls.
 */

import { exceptionVariableName } from '#compiler/compile';
import { CONTAINER_LISTS } from '#engine/policy';
import { type Group, groupBy, groupsOf } from '#engine/values';
import { EMPTY_LIST, FALSE, local, named, select, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, concat, implies, not, or } from '../../ir/logic.ts';
import { every, keysOfMap, loop } from '../../ir/loops.ts';
import { like, likeAny } from '../../ir/strings.ts';
import { BOOL, type IrExpr, listType, type OptionalValue } from '../../ir/types.ts';
import { alwaysPresent, optionalFieldOf, satisfies, valueOrElse } from '../../ir/value.ts';
import { isOneOf } from '../../request.ts';
import { newAndOld, podIn, type RuleView } from '../autogen.ts';
import { distinctName, exceptionApplies, exceptionsFor, requireNoEnd } from '../exceptions/exceptions.ts';
import { type KyvernoRule, ruleViewOf } from '../rule.ts';
import {
  baselineControls,
  checkOfControl,
  type PodSecurityControl,
  restrictedControls,
  SECCOMP,
} from './pod-security-controls.ts';
import {
  type Exclusion,
  excludesAnnotation,
  exclusionsOf,
  isMetInContainer,
  isMetInPod,
} from './pod-security-exclusions.ts';
import type { RuleVerdict } from './verdict.ts';

/** One check of the level, named as in the shipped policies, so that an exception can name it. */
interface LevelCheck {
  readonly name: string;
  readonly message: string;
  readonly isMet: IrExpr;
}

/** Builds the verdict that all these checks are met: a whole level, or one of its checks. A DELETE is skipped. */
export function podSecurityVerdict(view: RuleView, checks: readonly LevelCheck[]): RuleVerdict {
  const skips = isOneOf(view.operation, ['DELETE']);
  return { valid: TRUE, allows: or(skips, and(...checks.map(({ isMet }) => isMet))), skips };
}

/**
 * Builds the checks of a rule's level, with its exclusions and those of its PolicyExceptions. Throws `Unsupported`.
 *
 * Each check is written once, as a variable with its results for the new and the old object. The view picks one of the
 * two: that of `asCreated` in validate.ts, whose `oldObject` is a literal, picks the old one.
 */
export function levelChecks(rule: KyvernoRule, view: RuleView): readonly LevelCheck[] {
  const { level, version, exclude } = rule.fields.validate.at('podSecurity').fields(['level', 'version', 'exclude']);
  const minor = /^(latest)?$/.test(version.string())
    ? Number.POSITIVE_INFINITY
    : Number(/^v1\.(\d+)$/.exec(version.string())?.[1]);
  if (!(minor >= 19)) version.refuse('expected `latest` or a version from v1.19');
  const controls = [
    ...baselineControls(minor),
    ...(level.choice(['baseline', 'restricted']) === 'restricted' ? restrictedControls(minor) : []),
  ];
  for (const { document } of exceptionsFor(rule)) requireNoEnd(document.at('spec', 'podSecurity'), rule.inventory);
  const exclusions = [
    ...exclusionsOf(exclude, TRUE),
    ...exceptionsFor(rule).flatMap((exception) =>
      exclusionsOf(
        exception.document.at('spec', 'podSecurity'),
        named(
          exceptionVariableName(distinctName(exception.document, rule.inventory)),
          exceptionApplies(exception, rule, ruleViewOf(rule)),
        ),
      ),
    ),
  ];
  const pod = local('pod', podIn(view).type);
  const isMetBy = (group: Group<PodSecurityControl>): IrExpr => {
    const { name } = group[0];
    const excluded = exclusions.filter(({ controlName }) => controlName === name);
    return and(
      controlIsMet(group, optionalFieldOf(alwaysPresent(pod), 'spec'), excluded),
      name === 'AppArmor' ? annotationsAreAllowed(pod, excluded) : TRUE,
    );
  };

  return [...groupBy(controls, checkOfControl)].map(([name, ofCheck]) => {
    const isMet = and(...groupsOf(ofCheck, (control) => control.name).map(isMetBy));
    const variable = `passes-${name}`.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    const results = named(variable, loop('map', newAndOld(true), [pod], [isMet], listType(BOOL)));

    return {
      name,
      message: `the Pod violates the Pod Security level ${level.string()}: ${ofCheck[0].name}`,
      isMet: select(results, view.oldObject.kind === 'literal' ? 1 : 0),
    };
  });
}

/** Builds the condition that the Pod and all its containers meet the fields of one control. */
function controlIsMet(
  controls: readonly PodSecurityControl[],
  spec: OptionalValue,
  exclusions: readonly Exclusion[],
): IrExpr {
  const isWindows = satisfies(optionalFieldOf(spec, 'os', 'name'), (name) => buildComparison(name, '==', 'windows'));
  const onLinux = ({ isLinuxOnly }: PodSecurityControl, isMet: IrExpr): IrExpr =>
    or(isLinuxOnly ? isWindows : FALSE, isMet);

  const inPod = controls
    .filter(({ place }) => place !== 'container')
    .map((control) => onLinux(control, isMetInPod(control, spec, exclusions)));

  // The three lists of containers share one loop, unless an exclusion tells them apart.
  const isAlike = exclusions.every(
    ({ field, images }) => field === '' && (images.length > 0 || !controls.some(({ isRequired }) => isRequired)),
  );
  const groups = isAlike ? [CONTAINER_LISTS] : CONTAINER_LISTS.map((list) => [list]);
  const inContainers = groups.map((lists) =>
    every(concat(...lists.map((list) => valueOrElse(optionalFieldOf(spec, list), EMPTY_LIST))), (container) => {
      const place = { spec, list: lists[0] ?? '', container };
      return and(
        ...controls
          .filter((control) => control.place !== 'pod')
          .map((control) => onLinux(control, isMetInContainer(control, place, exclusions))),
      );
    }),
  );

  const isSeccompRequired = controls.some(({ name, isRequired }) => isRequired && name === SECCOMP.name);
  return or(isSeccompRequired ? hasExcludedProfile(spec, exclusions) : FALSE, and(...inPod, ...inContainers));
}

/**
 * Builds the condition that the Pod has a forbidden seccomp profile, and that exclusions excuse it. While a Pod has a
 * forbidden seccomp profile, Kyverno reports only that, and no container that lacks a profile.
 */
function hasExcludedProfile(spec: OptionalValue, exclusions: readonly Exclusion[]): IrExpr {
  if (exclusions.length === 0) return FALSE;
  return and(not(controlIsMet([SECCOMP], spec, [])), controlIsMet([SECCOMP], spec, exclusions));
}

/** Builds the condition for AppArmor's older form, an annotation for each container. */
function annotationsAreAllowed(pod: IrExpr, exclusions: readonly Exclusion[]): IrExpr {
  const { expr, present } = optionalFieldOf(alwaysPresent(pod), 'metadata', 'annotations');
  const isAllowed = (key: IrExpr): IrExpr =>
    or(
      likeAny(select(expr, key), ['', 'runtime/default', 'localhost/*']),
      excludesAnnotation(exclusions, key, select(expr, key)),
    );
  return implies(
    present,
    every(keysOfMap(expr), (key) =>
      implies(like(key, 'container.apparmor.security.beta.kubernetes.io/*'), isAllowed(key)),
    ),
  );
}
