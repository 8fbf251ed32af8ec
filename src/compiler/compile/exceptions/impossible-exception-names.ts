/** The kinds and names in an exception that no request can have. The playground loads this only with exceptions. */
import { BUILTIN_RESOURCES, type FieldPath, nearest, splitResource } from '#engine/kubernetes';
import { kindOfShortName } from '#engine/kubernetes/short-names.ts';
import { type CompiledPolicies, CREATES, hasUnknownController, pluralsOf } from '#engine/policy';
import { type Json, objectsAt, stringAt, stringsAt } from '#engine/values';
import { findNameFaults, type NameFault } from '../warnings/name-faults.ts';
import { isEveryNamespace } from './missing-namespaces.ts';

export function ofException(
  spec: Json | undefined,
  { validating, mutating }: Pick<CompiledPolicies, 'validating' | 'mutating'>,
  customKinds: readonly string[],
): readonly NameFault[] {
  const written = stringsAt(spec, 'namespaces');
  const namespaces = isEveryNamespace(written) ? [] : written;
  const policies = [
    ...validating.filter(({ name }) => stringsAt(spec, 'policies').includes(name)),
    ...mutating.filter(({ name }) => stringsAt(spec, 'mutations').includes(name)),
  ];
  const resources = policies
    .flatMap(({ matchConstraints }) => matchConstraints?.resourceRules ?? [])
    .flatMap((rule) => rule.resources ?? [])
    .map((entry) => splitResource(entry).resource);

  return [
    ...namespaces.flatMap((name, index) => ofPattern('namespace', name, ['namespaces', index])),
    ...stringsAt(spec, 'containers').flatMap((name, index) => ofPattern('container', name, ['containers', index])),
    ...stringsAt(spec, 'clusters').flatMap((name, index) => findNameFaults('cluster', name, ['clusters', index])),
    ...objectsAt(spec, 'objects').flatMap((object, index): readonly NameFault[] => {
      const kind = stringAt(object, 'kind');
      const fault =
        misspeltKind(kind, resources, customKinds) ?? unreachableKind(kind, resources, namespaces.length > 0);
      return fault
        ? [[['objects', index, 'kind'], ...fault]]
        : ofPattern(kind, stringAt(object, 'name'), ['objects', index, 'name']);
    }),
  ];
}

/** `resources` are those of the policies' rules. They show a custom kind that has no definition at hand. */
function misspeltKind(
  kind: string,
  resources: readonly string[],
  customKinds: readonly string[],
): readonly [string, string] | undefined {
  if (!hasUnknownController(kind) || customKinds.includes(kind)) return undefined;

  const known = [...CREATES.keys(), ...customKinds, ...BUILTIN_RESOURCES.map((row) => row.kind)];
  const [word, message] = [kind.toLowerCase(), `no known kind is named \`${kind}\``];
  const isInRules = pluralsOf(kind).some((plural) => resources.includes(plural));

  const near =
    kindOfShortName(word) ??
    known.find((knownKind) => pluralsOf(knownKind).includes(word)) ??
    nearest(kind, known, isInRules ? 0 : kind.length > 8 ? 2 : 1);
  if (near !== undefined) return [message, `did you mean \`${near}\`?`];

  const resource = isInRules ? undefined : nearest(`${word}s`, resources, 1);
  return resource === undefined ? undefined : [message, `write the kind of \`${resource}\``];
}

function unreachableKind(
  kind: string,
  resources: readonly string[],
  hasNamespaces: boolean,
): readonly [string, string] | undefined {
  if (hasNamespaces && kind !== 'Namespace' && BUILTIN_RESOURCES.some((row) => row.kind === kind && !row.namespaced))
    return [`a ${kind} is in no namespace`, 'move it to an exception without `namespaces`'];

  const family = new Set([kind]);
  for (const parent of family) for (const child of CREATES.get(parent) ?? []) family.add(child);
  if (
    resources.length === 0 ||
    ['*', ...[...family].flatMap(pluralsOf)].some((resource) => resources.includes(resource))
  )
    return undefined;

  if (!hasUnknownController(kind))
    return [
      `its policies match no ${kind}, and nothing that one creates`,
      `they match ${[...new Set(resources)].join(', ')}`,
    ];
  return hasNamespaces
    ? undefined
    : [
        `what a ${kind} creates is covered only in the namespaces that the exception names`,
        'name its namespaces in `namespaces`',
      ];
}

/** The same as `findNameFaults` where `*` stands for any characters. */
function ofPattern(what: string, pattern: string, path: FieldPath): readonly NameFault[] {
  const faults = findNameFaults(what, pattern, path, (name) => name.replaceAll('*', 'x'));
  const isRegex = /[?[\]^$|+\\]|\.\*/.test(pattern);
  return faults.map(([, message, help]) => [
    path,
    message,
    isRegex ? 'the only wildcard is `*`, as in `runner-*`' : help,
  ]);
}
