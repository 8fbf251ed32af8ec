/** Expressions that end otherwise after a step between Kubernetes 1.30 and 1.36. `test/vectors/server-outcomes.json` shows the steps. */
import { constantString, dottedNameOf, type Expr, partsOf } from '#engine/cel';
import { DIFFERENCES } from '#engine/kubernetes';
import type { Finder, Subject, UpgradeFinding } from './finder.ts';

type Call = Extract<Expr, { readonly kind: 'call' }>;

interface Change {
  /** The first minor version with the new behaviour. */
  readonly since: number;
  readonly affects: (expr: Expr, subject: Subject) => boolean;
  readonly what: string;
  readonly help: string;
}

const CHANGES: readonly Change[] = [
  {
    since: 31,
    affects: (expr) => isCall(expr, 'format') && expr.target?.kind !== 'const',
    what: 'the API server fails on `format` of a string that is not a literal, until 1.32',
    help: 'write the format as a literal',
  },
  {
    since: DIFFERENCES.searchRangeErrors.before,
    affects: (expr) =>
      searchesEmpty(expr, 'indexOf') || (isCall(expr, 'indexOf', 'lastIndexOf') && expr.args.length === 2),
    what: 'a search in an empty string, or from its end on, is -1 instead of an error',
    help: 'use `contains` or `split`, or `in` for a list',
  },
  {
    since: DIFFERENCES.flatLibraryCosts.before,
    affects: (expr, subject) => isCall(expr, 'check') && canExceedCost(subject),
    what: 'an authorizer check costs 350,000 instead of 1, so these can exceed the cost limit',
    help: 'make at most 2 checks in an expression, 7 in the match conditions and 28 in a policy',
  },
  {
    since: DIFFERENCES.sameStartCidrs.before,
    affects: (expr) => isCall(expr, 'containsCIDR'),
    what: '`containsCIDR` is true for each range inside, not only for those with the same first address',
    help: 'write `a.containsIP(b.ip()) && a.prefixLength() <= b.prefixLength()`, which is right in every version',
  },
  {
    since: 33,
    affects: (expr) => isCall(expr, 'format') && /%[.\d]*e/.test(constantString(expr.target) ?? '%e'),
    what: '`%e` has no spaces around `×`',
    help: 'use `%f` or `string(…)`',
  },
  {
    since: DIFFERENCES.emptySearchErrors.before,
    affects: (expr) => searchesEmpty(expr, 'lastIndexOf'),
    what: '`lastIndexOf` in an empty string is -1 instead of an error',
    help: 'use `contains` or `split`, or `in` for a list',
  },
  {
    since: DIFFERENCES.nullTimestamps.before,
    affects: (expr, subject) => timestampHolders(expr).some((one) => isUnstoredMetadata(one, subject, new Set())),
    what: 'the metadata of a template or a new object no longer has `creationTimestamp: null`',
    help: 'read only the fields that you need, such as `labels` and `annotations`',
  },
  {
    since: 34,
    affects: parsesUrl,
    what: 'brackets in the host of a URL must hold an IPv6 address',
    help: 'only malformed URLs are affected',
  },
  {
    since: 35,
    affects: (expr, { parsed }) =>
      isCall(expr, 'validate') && !partsOf(parsed.expr).some((one) => isCall(one, 'hasValue') && one.target === expr),
    what: '`validate` has other messages for labels and qualified names',
    help: 'decide by `.hasValue()`, not by the messages',
  },
  {
    since: 35,
    affects: (expr, { written, parsed }) => written.use === 'applyConfiguration' && expr === parsed.expr,
    what: 'an ApplyConfiguration no longer fails on an object with repeated keys in a list, such as env names',
    help: 'this only affects clusters that run the beta of MutatingAdmissionPolicy themselves; a JSONPatch never fails on them',
  },
  {
    since: 36,
    affects: parsesUrl,
    what: 'the host of an HTTP URL can have only one colon outside of brackets',
    help: 'only malformed URLs are affected',
  },
];

/** Each finder with the minor version that brings its change. */
export const OLDER_FINDERS = CHANGES.map(({ since, affects, what, help }): readonly [number, Finder] => [
  since,
  (subject): readonly UpgradeFinding[] =>
    partsOf(subject.parsed.expr)
      .filter((expr) => affects(expr, subject))
      .map(({ id }) => ({
        offset: subject.parsed.offsets.get(id),
        message: `from Kubernetes 1.${since} on, ${what}`,
        help,
      })),
]);

function isCall<Name extends string>(expr: Expr, ...names: readonly Name[]): expr is Call & { readonly name: Name } {
  return expr.kind === 'call' && names.some((name) => name === expr.name);
}

function parsesUrl(expr: Expr): boolean {
  return isCall(expr, 'url', 'isURL', 'uri') && /\[|:.*:.*:/.test(constantString(expr.args[0]) ?? '[');
}

/** A search without an offset, whose target can be an empty string. */
function searchesEmpty(expr: Expr, name: string): boolean {
  if (!isCall(expr, name) || !expr.target || expr.args.length !== 1) return false;
  const { target } = expr;
  return !(
    constantString(target) ||
    target.kind === 'list' ||
    target.kind === 'comprehension' ||
    isCall(target, 'split')
  );
}

function canExceedCost({ parsed, expressions }: Subject): boolean {
  const checksIn = (expr: Expr): number => partsOf(expr).filter((one) => isCall(one, 'check')).length;
  const sum = (all: Subject['expressions']): number => all.reduce((total, { expr }) => total + checksIn(expr), 0);
  return (
    checksIn(parsed.expr) > 2 ||
    partsOf(parsed.expr).some((one) => one.kind === 'comprehension' && checksIn(one.step) > 0) ||
    sum(expressions.filter(({ use }) => use === 'matchCondition')) > 7 ||
    sum(expressions) > 28
  );
}

/** `a.b`, `a.?b`, `a["b"]` and `"b" in a`. */
function selection(expr: Expr): { readonly of: Expr | undefined; readonly field: string | undefined } | undefined {
  if (expr.kind === 'select') return { of: expr.operand, field: expr.field };
  if (isCall(expr, '@in')) return { of: expr.args[1], field: constantString(expr.args[0]) };
  return isCall(expr, '_?._', '_[_]', '_[?_]') ? { of: expr.args[0], field: constantString(expr.args[1]) } : undefined;
}

/** The operands whose key `creationTimestamp` counts for the result: it is read, or all keys are. */
function timestampHolders(expr: Expr): readonly (Expr | undefined)[] {
  if (expr.kind === 'comprehension') return [expr.range];
  if (isCall(expr, 'size', '_==_', '_!=_')) return [expr.target, ...expr.args];
  const selected = selection(expr);
  return selected && (selected.field ?? 'creationTimestamp') === 'creationTimestamp' ? [selected.of] : [];
}

/** Whether a value can be metadata to which the API server has given no time. `seen` has the variables that were followed. */
function isUnstoredMetadata(expr: Expr | undefined, subject: Subject, seen: Set<Expr>): boolean {
  if (!expr || seen.has(expr)) return false;
  seen.add(expr);
  if (isCall(expr, 'or', 'orValue', 'value', 'dyn', '_?_:_'))
    return [expr.target, ...expr.args].some((one) => isUnstoredMetadata(one, subject, seen));
  const { of, field } = selection(expr) ?? {};
  const owner = (of && dottedNameOf(of)) ?? '';
  if (owner === 'variables')
    return isUnstoredMetadata(subject.expressions.find(({ variable }) => variable === field)?.expr, subject, seen);
  const stored = ['oldObject', 'params', 'namespaceObject', ...(subject.isMutating ? [] : ['object'])];
  return field === 'metadata' && !stored.includes(owner);
}
