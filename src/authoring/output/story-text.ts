/** The story of a decision for people: each policy with its expressions, and for the others why they do not apply. */

import type { Application } from '#compiler/explain';
import { groupBy } from '#engine/values';
import { oneLine } from './escape.ts';
import { paint } from './io.ts';
import { COLUMNS, wrap } from './layout.ts';
import { type Style, stepsLines } from './step-text.ts';

/** Of more policies, those that have no objection are only named. */
const MOST_IN_FULL = 3;

/**
 * The lines of a story: first what the policies decided and changed, then those that have no objection, then those that do not apply.
 * `applications` are those of one or both phases. With `isWhole`, the expressions of all policies are shown.
 */
export function storyLines(applications: readonly Application[], isWhole: boolean, io: Style): readonly string[] {
  const active = applications.filter((one) => isNews(one) && (one.steps.length > 0 || one.decisions.length > 0));
  const inFull = isWhole || active.length <= MOST_IN_FULL ? active : active.filter(hasEffect);
  const others = applications.filter((one) => isNews(one) && !inFull.includes(one));
  const content = others.filter(({ reason, steps }) => !reason && steps.length > 0);
  const reasons = groupBy(
    others.filter((one) => !content.includes(one)),
    ({ reason }) => reason?.message ?? 'there is nothing to evaluate',
  );
  return [
    ...inFull.flatMap((one) => ['', ...applicationLines(one, io)]),
    ...(content.length > 0 ? ['', `${paint(io, 'bold', 'These policies have no objection')} (-v shows why):`] : []),
    ...namesOf(content),
    ...(reasons.size > 0 ? ['', paint(io, 'bold', 'These policies do not apply:')] : []),
    ...[...reasons].flatMap(([reason, all]) => [
      ...wrap(oneLine(reason), COLUMNS - 2).map((line) => `  ${line}`),
      ...namesOf(all).map((line) => `  ${line}`),
    ]),
  ];
}

/** The expressions of the policies that object or patch. With `isWhole`, also those of the others that evaluated any. */
export function traceLines(applications: readonly Application[], isWhole: boolean, io: Style): readonly string[] {
  const shown = applications.filter((one) => hasEffect(one) || (isWhole && isNews(one) && one.steps.length > 0));
  return shown.flatMap((one) => ['', ...applicationLines(one, io)]);
}

/** Mutating policies can run a second time, which mostly changes nothing. */
function isNews(application: Application): boolean {
  return application.pass !== 2 || hasEffect(application);
}

/** Whether a policy has objected, or has changed the object. */
export function hasEffect({ steps, decisions }: Application): boolean {
  return decisions.length > 0 || steps.some(({ patch = [] }) => patch.length > 0);
}

function namesOf(applications: readonly Application[]): readonly string[] {
  if (applications.length === 0) return [];
  const names = [...new Set(applications.map(nameOf))].join(', ');
  return wrap(names, COLUMNS - 4).map((line) => `  ${line}`);
}

/** The policy, and its binding if that has another name. */
function nameOf({ policy, binding = policy }: Application): string {
  return binding === policy ? policy : `${policy} (binding ${binding})`;
}

function applicationLines(application: Application, io: Style): readonly string[] {
  const { param, pass, reason, steps, decisions } = application;
  const title = `${nameOf(application)}${param === undefined ? '' : ` with param ${param}`}`;
  const outcome = reason
    ? ` does not apply: ${oneLine(reason.message)}`
    : decisions.length > 0
      ? ''
      : hasEffect(application)
        ? ` changes the object${pass === 2 ? ' again' : ''}`
        : ' has no objection';
  return [
    `${paint(io, 'bold', title)}${outcome}`,
    ...[...groupBy(decisions, ({ detail, message }) => detail ?? message)].flatMap(([message, same]) => {
      const actions = same.map(({ action, ignored }) => `${action}${ignored ? ' (ignored)' : ''}`).join(', ');
      const isDenial = same.some(({ action, ignored }) => !ignored && (action === 'Deny' || action === 'Error'));
      return wrap(`${actions}: ${oneLine(message)}`, COLUMNS - 2).map(
        (line) => `  ${paint(io, isDenial ? 'red' : 'yellow', line)}`,
      );
    }),
    ...(steps.length > 0 ? stepsLines(steps, io) : []),
  ];
}
