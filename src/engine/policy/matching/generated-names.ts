/**
 * The names that controllers give, for requests that show no owner: `exec` has no Pod, and the claim of a StatefulSet has no
 * `ownerReferences`. The regular expressions mean the same in JavaScript and in RE2.
 */
import type { CompiledException } from '../compiled/format.ts';
import { isPattern, regexOfName } from './name-patterns.ts';
import { hasUnknownController, JOB_SUFFIX, type NamedObject } from './ownership.ts';

export type Workloads = Pick<CompiledException, 'objects' | 'namespaces'>;

/** Who creates the claims of a StatefulSet, with and without `--use-service-account-credentials`. */
export const CLAIM_CREATORS: readonly string[] = [
  'system:serviceaccount:kube-system:statefulset-controller',
  'system:kube-controller-manager',
];

/** k8s: apiserver/pkg/storage/names cuts `generateName` to this length, and adds five characters without vowels. */
export const MAX_GENERATE_NAME = 58;
export const RANDOM = '[b-df-hj-np-tv-xz24-9]{5}';
/** k8s: what `SafeEncodeString` makes of the up to ten digits of a template's hash. */
export const HASH = '[4-9bcdf]';
export const MAX_HASH = 10;
export const ORDINAL = '-[0-9]+';
const INDEX = '(?:-[0-9]{1,5})?';

/** What follows a workload's name in that of its Pod, and the characters that stand before the random ones when that is cut. */
const POD_SUFFIXES: ReadonlyMap<string, readonly [whole: string, cut?: string]> = new Map([
  ['CronJob', [`${JOB_SUFFIX}${INDEX}-${RANDOM}`, '[0-9]']],
  ['DaemonSet', [`-${RANDOM}`]],
  ['Deployment', [`-${HASH}{5,${MAX_HASH}}-${RANDOM}`, HASH]],
  ['Job', [`${INDEX}-${RANDOM}`]],
  ['ReplicaSet', [`-${RANDOM}`]],
  ['ReplicationController', [`-${RANDOM}`]],
  ['Rollout', [`-${HASH}{5,${MAX_HASH}}-${RANDOM}`, HASH]],
  ['StatefulSet', [ORDINAL]],
]);

/** Matches the names of the Pods of the exception's workloads; `undefined` if it has none. */
export function podPattern({ objects = [], namespaces }: Workloads): string | undefined {
  return anyOf(
    [...new Set(objects.map(({ kind }) => kind))].flatMap((kind) => {
      const usual = namespaces && hasUnknownController(kind) ? [`(?:${ORDINAL}|-${RANDOM})`] : [];
      const [whole, cut] = POD_SUFFIXES.get(kind) ?? usual;
      if (whole === undefined) return [];
      const names = namesOf(objects, kind);
      // Where a name was cut depends on its length, which a pattern does not tell.
      const exact = names.filter((name) => !isPattern(name));
      const long = whole === ORDINAL ? [] : exact.flatMap((name) => truncated(`${name}-`, cut));
      return [`(?:${names.map(regexOfName).join('|')})${whole}`, ...long];
    }),
  );
}

function truncated(prefix: string, cut: string | undefined): readonly string[] {
  const room = MAX_GENERATE_NAME - prefix.length;
  if (room <= 0) return [`${regexOfName(prefix.slice(0, MAX_GENERATE_NAME))}${RANDOM}`];
  return cut !== undefined && room <= MAX_HASH ? [`${regexOfName(prefix)}${cut}{${room}}${RANDOM}`] : [];
}

/**
 * The same for the claims of its StatefulSets: `<template>-<set>-<ordinal>`. `data-my-db-0` could be of `db` or of `my-db`, so a
 * template with a dash counts only if the exception names one of its claims too.
 */
export function claimPattern({ objects = [] }: Workloads): string | undefined {
  const stems = namesOf(objects, 'PersistentVolumeClaim').flatMap((name) => /^(.+)-\d+$/.exec(name)?.[1] ?? []);
  return anyOf(
    namesOf(objects, 'StatefulSet')
      .flatMap((set) => [
        `[^-]+-${regexOfName(set)}`,
        ...stems.filter((stem) => stem.endsWith(`-${set}`)).map(regexOfName),
      ])
      .map((stem) => `${stem}${ORDINAL}`),
  );
}

/** For each kind, what a generated name tells: the kind of its workload, or `undefined` where only the prefix is known. The first match counts. */
const NAME_FORMS: readonly (readonly [kind: string, suffix: string, workload: string | undefined])[] = [
  ['Job', '-[0-9]{8,}', 'CronJob'],
  ['Job', `-${RANDOM}`, undefined],
  ['Pod', `-[0-9]{8,}${INDEX}-${RANDOM}`, 'CronJob'],
  ['Pod', `-${HASH}{5,${MAX_HASH}}-${RANDOM}`, 'Deployment'],
  ['Pod', `-${RANDOM}`, undefined],
  ['ReplicaSet', `-${HASH}{5,${MAX_HASH}}`, 'Deployment'],
];

/**
 * The other direction: what to name in an exception so that it holds for the next object like this one, when only its name is known.
 * The Pod `web-5d8f7c9b6d-x2k9z` gives the Deployment `web`, and the Pod `hook-x2k9z` the pattern `hook-*`.
 */
export function workloadByName({ kind, name }: NamedObject): NamedObject {
  for (const [, suffix, workload] of NAME_FORMS.filter(([one]) => one === kind)) {
    const stem = new RegExp(`^(.+)${suffix}$`).exec(name)?.[1];
    if (stem !== undefined) return workload ? { kind: workload, name: stem } : { kind, name: `${stem}-*` };
  }
  return { kind, name };
}

/** The log has `<generateName>*` for a name that is yet to be generated. This gives one that it could become. */
export function withSampleSuffix(name: string): string {
  return name.endsWith('*') ? `${name.slice(0, -1).slice(0, MAX_GENERATE_NAME)}bbbbb` : name;
}

function namesOf(objects: readonly NamedObject[], kind: string): readonly string[] {
  return objects.filter((one) => one.kind === kind).map(({ name }) => name);
}

function anyOf(patterns: readonly string[]): string | undefined {
  return patterns.length === 0 ? undefined : `^(?:${[...new Set(patterns)].join('|')})$`;
}
