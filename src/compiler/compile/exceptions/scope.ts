/** The mistakes that make an exception cover nothing, or far more than its author meant. */

import type { Diagnostic } from '#engine/diagnostics';
import { type FieldPath, nearest } from '#engine/kubernetes';
import { type CompiledException, type CompiledValidatingPolicy, checkOf, checksOf, isPattern } from '#engine/policy';
import { queryExpressions } from '../expressions/queries.ts';
import type { PolicyDocument } from '../policy-document.ts';
import { type Allowed, listsReadBy } from './allowed-values.ts';
import { containerReader } from './container-reads.ts';

type Scope = Pick<CompiledException, 'policies' | 'checks' | 'containers' | 'images' | 'namespaces' | 'objects'> & {
  readonly allow?: Allowed;
};
type Fault = Pick<Diagnostic, 'severity' | 'code' | 'message'> & { readonly path: FieldPath; readonly help: string };

export function scopeFaults(
  document: PolicyDocument,
  scope: Scope,
  validating: readonly CompiledValidatingPolicy[],
): readonly Diagnostic[] {
  const policies = validating.filter(({ name }) => scope.policies.includes(name));
  // A policy that is not among the files has a warning of its own, and can have any check.
  const areAllKnown = scope.policies.every((name) => policies.some((one) => one.name === name));
  const faults = [
    ...(areAllKnown
      ? [...unknownChecks(scope, policies), ...uselessContainers(scope, policies), ...unreadLists(scope, policies)]
      : []),
    ...allowWithoutChecks(scope, policies),
    ...widePatterns(scope),
  ];
  return faults.map(({ path, ...fault }) => ({ ...fault, span: document.span(['spec', ...path]) }));
}

function unknownChecks({ checks = [] }: Scope, policies: readonly CompiledValidatingPolicy[]): readonly Fault[] {
  const known = [...new Set(policies.flatMap(checksOf))];
  return checks.flatMap((check, index): readonly Fault[] => {
    if (known.includes(check)) return [];
    const near = nearest(check, known);
    return [
      {
        severity: 'error',
        code: 'unknown-check',
        path: ['checks', index],
        message: `there is no check \`${check}\` in ${policies.map(({ name }) => `\`${name}\``).join(' or ')}`,
        help: near === undefined ? `the checks are ${known.join(', ') || 'none'}` : `did you mean \`${near}\`?`,
      },
    ];
  });
}

interface Reading {
  readonly readsContainers: boolean;
  readonly lists: readonly string[];
}

/** What each validation reads that the exception is for. */
function readingsOf({ policies, checks }: Scope, validating: readonly CompiledValidatingPolicy[]): readonly Reading[] {
  const named = validating.filter(({ name }) => policies.includes(name));
  return named.flatMap((policy) =>
    policy.validations
      .filter((one) => checks?.includes(checkOf(one)) ?? true)
      .map(({ expression: { source } }) => ({
        readsContainers: containerReader(policy)(source).length > 0,
        lists: listsReadBy(queryExpressions([{ source }], policy.variables)),
      })),
  );
}

/**
 * Whether an exception names containers or images, although none of its checks reads containers. Each reads only what
 * `allow` has for the whole Pod: `hostPaths` or `sysctls`.
 */
export function coversOnlyPodLevelLists(scope: Scope, validating: readonly CompiledValidatingPolicy[]): boolean {
  const { allow, containers, images } = scope;
  if (!allow || (!containers && !images)) return false;
  return readingsOf(scope, validating).every(
    ({ readsContainers, lists }) =>
      !readsContainers && ['hostPaths', 'sysctls'].some((list) => list in allow && lists.includes(list)),
  );
}

/**
 * Lists the checks of an exception with `allow` and without `checks`: those that read its lists. They are written into
 * the bundle, so that the exception does not exempt the Pod from unrelated checks.
 */
export function impliedChecks(
  scope: Scope,
  validating: readonly CompiledValidatingPolicy[],
): readonly string[] | undefined {
  const { allow, checks } = scope;
  const policies = validating.filter(({ name }) => scope.policies.includes(name));
  if (!allow || checks || policies.every((policy) => checksOf(policy).length <= 1)) return undefined;

  return [...new Set(policies.flatMap(checksOf))].filter((check) =>
    readingsOf({ ...scope, checks: [check] }, policies).some(({ lists }) => lists.some((list) => list in allow)),
  );
}

function allowWithoutChecks(scope: Scope, policies: readonly CompiledValidatingPolicy[]): readonly Fault[] {
  if (impliedChecks(scope, policies)?.length !== 0) return [];
  const message = 'no check of these policies reads a list of `allow`, so this exception can cover nothing';
  const help = `replace \`allow\` by \`checks\` with some of ${policies.flatMap(checksOf).join(', ')}`;
  return [{ severity: 'error', code: 'allow-without-check', path: ['allow'], message, help }];
}

function unreadLists(scope: Scope, policies: readonly CompiledValidatingPolicy[]): readonly Fault[] {
  if (!scope.allow) return [];
  const read = readingsOf(scope, policies).flatMap(({ lists }) => lists);
  const unread = Object.keys(scope.allow).filter((list) => !read.includes(list));
  return unread.map((list) => ({
    severity: 'warning',
    code: 'allow-without-check',
    path: ['allow', list],
    message: `no check of this exception reads ${list}, so it admits none of them`,
    help: 'add the check that denies them to `checks`, or remove this list',
  }));
}

/** With `containers` or `images`, a check that reads none would stay as it is. */
function uselessContainers(scope: Scope, policies: readonly CompiledValidatingPolicy[]): readonly Fault[] {
  const { checks, containers, images } = scope;
  if ((!containers && !images) || coversOnlyPodLevelLists(scope, policies)) return [];
  const field = containers ? 'containers' : 'images';
  const reading = policies.flatMap((policy) =>
    policy.validations.filter(({ expression }) => containerReader(policy)(expression.source).length > 0).map(checkOf),
  );
  const fault = { severity: 'error', code: 'check-without-containers' } as const;
  if (!checks) {
    const [message, help] = ['no check of these policies reads a list of containers', `remove \`${field}\``];
    return reading.length > 0 ? [] : [{ ...fault, path: [field], message, help }];
  }
  const known = policies.flatMap(checksOf);
  return checks.flatMap((check, index): readonly Fault[] => {
    if (reading.includes(check) || !known.includes(check)) return [];
    if (coversOnlyPodLevelLists({ ...scope, checks: [check] }, policies)) {
      const message = `the check \`${check}\` is about the whole Pod, so it cannot share \`${field}\` with the other checks`;
      const help = `move it and its list of \`allow\` to a second exception with the same \`${field}\``;
      return [{ ...fault, path: ['checks', index], message, help }];
    }
    const message = `the check \`${check}\` reads no list of containers, so it cannot be excepted for some of them`;
    return [{ ...fault, path: ['checks', index], message, help: `move it to an exception without \`${field}\`` }];
  });
}

/** `*` and `*-*`: a pattern without any letter or digit. */
function matchesEverything(name: string): boolean {
  return isPattern(name) && !/[\p{L}\p{N}]/u.test(name);
}

function widePatterns(scope: Scope): readonly Fault[] {
  const code = 'pattern-matches-everything';
  const every = (pattern: string): string => `\`${pattern}\` matches ${/^\*+$/.test(pattern) ? '' : 'almost '}every`;
  // These are errors, because there is a plain way to say all. And only an exception with `namespaces` extends from a
  // controller of an unknown kind to its Pods. `namespaces: ["*"]` does not get here (`isEveryNamespace`).
  const ofLists = (['namespaces', 'containers'] as const).flatMap((field) =>
    (scope[field] ?? []).flatMap((name, index): readonly Fault[] => {
      const message = `${every(name)} ${field.slice(0, -1)}`;
      const all = field === 'namespaces' ? 'only `["*"]`' : 'remove `containers`';
      const help = `write a narrower pattern, or ${all} if you mean all`;
      return matchesEverything(name) ? [{ severity: 'error', code, path: [field, index], message, help }] : [];
    }),
  );
  const ofObjects = (scope.objects ?? []).flatMap(({ kind, name }, index): readonly Fault[] => {
    const message = `${every(name)} ${kind}${scope.namespaces ? ' of these namespaces' : ' of the cluster'}`;
    const help = 'write the part that the names share, as in `runner-*`';
    return matchesEverything(name)
      ? [{ severity: 'warning', code, path: ['objects', index, 'name'], message, help }]
      : [];
  });
  return [...ofLists, ...ofObjects];
}
