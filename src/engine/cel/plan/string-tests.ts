/** The functions that test a string: `contains`, `startsWith`, `endsWith` and `matches`. */
import type { Work } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { cachingRegexpCompiler, compileRegexp, type Regexp } from '../library/regexp.ts';
import { finder } from '../library/text-search.ts';
import { underlyingValue } from '../values/go-value.ts';
import { NO_OVERLOAD, unsupported } from '../values/no-overload.ts';
import { codePoints, traversalCost } from '../values/size.ts';
import { CelError, type Result } from '../values/values.ts';
import type { Binary, BinaryOperator } from './arithmetic.ts';
import { charge, countedSize, type Frame, type Step } from './frame.ts';

export const STRING_TESTS: readonly (readonly [name: string, operator: BinaryOperator])[] = [
  [
    'contains',
    {
      run: onStrings((a, b, work) => finder(b, work)(a, 0) >= 0),
      cost: { contains_string: (a, b, frame) => traversed(frame, a) * traversed(frame, b) },
    },
  ],
  [
    'startsWith',
    { run: onStrings((a, b) => a.startsWith(b)), cost: { starts_with_string: (a, _b, frame) => traversed(frame, a) } },
  ],
  [
    'endsWith',
    { run: onStrings((a, b) => a.endsWith(b)), cost: { ends_with_string: (a, _b, frame) => traversed(frame, a) } },
  ],
];

/** The costs of the dialect rule `affixCosts`. */
export const AFFIX_COSTS: Readonly<Record<string, NonNullable<BinaryOperator['cost']>>> = {
  startsWith: { starts_with_string: (_a, b, frame) => traversed(frame, b) },
  endsWith: { ends_with_string: (_a, b, frame) => traversed(frame, b) },
};

function onStrings(test: (a: string, b: string, work: Work) => boolean): Binary {
  return (a, b, work) => (typeof a === 'string' && typeof b === 'string' ? test(a, b, work) : NO_OVERLOAD);
}

/** The cost of reading a value once. */
function traversed(frame: Frame, value: Result): number {
  return traversalCost(countedSize(frame, value));
}

/** `startsWith` or `endsWith` with a constant argument. */
export function constantTextTest(
  name: 'startsWith' | 'endsWith',
  target: Step,
  constant: string,
  { affixCosts, freeErrors }: Dialect,
): Step {
  const starts = name === 'startsWith';
  const cost = affixCosts ? traversalCost(codePoints(constant)) : undefined;
  return (frame) => {
    const value = target(frame);
    if (freeErrors && value instanceof CelError) return value;
    charge(frame, cost ?? traversed(frame, value));
    if (typeof value === 'string') return starts ? value.startsWith(constant) : value.endsWith(constant);
    return value instanceof CelError ? value : NO_OVERLOAD;
  };
}

function matchCost(frame: Frame, subject: Result, patternSize: number): number {
  return traversalCost(countedSize(frame, subject) + 1) * Math.ceil(patternSize * 0.25);
}

/** `matches` with a pattern that is only known at run time. Each call of the function has an operator of its own. */
export function matchesOperator({ globalMatchCosts }: Dialect): BinaryOperator {
  const compile = cachingRegexpCompiler();
  const run: Binary = (subject, pattern, work) => {
    if (typeof subject !== 'string') return unsupported('matches', subject);
    if (typeof pattern !== 'string') return NO_OVERLOAD;
    const regexp = compile(pattern, work);
    return 'error' in regexp ? new CelError(regexp.error) : regexp.test(subject, work);
  };
  const cost = (a: Result, b: Result, frame: Frame): number => matchCost(frame, a, countedSize(frame, b));
  return { run, cost: { matches_string: cost, ...(globalMatchCosts ? { matches: cost } : {}) } };
}

/**
 * `matches` with a constant pattern, which is compiled at the first use. An error of the subject costs nothing; `counted` is whether a
 * search costs more than 1.
 */
export function constantMatch(subject: Step, pattern: string, counted: boolean): Step {
  const patternSize = codePoints(pattern);
  let compiled: Regexp | undefined;
  return (frame) => {
    const value = subject(frame);
    if (value instanceof CelError) return value;
    charge(frame, counted ? matchCost(frame, value, patternSize) : 1);
    const text = underlyingValue(value);
    if (typeof text !== 'string') return NO_OVERLOAD;
    if (!compiled) {
      const regexp = compileRegexp(pattern, frame.work);
      if ('error' in regexp) return new CelError(regexp.error);
      compiled = regexp;
    }
    return compiled.test(text, frame.work);
  };
}
