/**
 * Reads Kyverno's own ConfigMap, which says what requests no policy sees (Kyverno pkg/config, and `config` in the
 * values of its chart). exceptions/exemptions.ts takes those requests out of each imported policy.
 */

import { type Manifest, manifestOf } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { isList, type Json, objectAt, parseJson, stringAt } from '#engine/values';
import { attempt, Input } from '../input.ts';
import type { KindSelector } from '../kinds.ts';
import { parseKind } from './match.ts';

/** An item of `resourceFilters`, such as `[Pod,kube-system,*]`. Each part may have wildcards. */
export interface ResourceFilter extends KindSelector {
  readonly namespace: string;
  readonly name: string;
}

export interface Settings {
  /** `<namespace>/<name>` of the ConfigMap; `undefined` when the defaults are assumed. */
  readonly origin: string | undefined;
  readonly filters: readonly ResourceFilter[];
  /** The excluded groups, and below them the users, as globs. A match of one that begins with `!` is never excluded. */
  readonly groups: readonly string[];
  readonly usernames: readonly string[];
  /** Has `namespaceSelector` and `objectSelector`. */
  readonly webhook: Input;
  readonly matchConditions: Input;
  /** The keys that change admission and have no translation. */
  readonly untranslated: readonly string[];
}

const SKIPPED_NAMESPACES = ['kube-node-lease', 'kube-public', 'kube-system', 'kyverno'];
const SKIPPED_KINDS = [
  ...['Node', 'APIService', 'ReplicaSet'].flatMap((kind) => [kind, `${kind}/?*`]),
  ...['Event', 'Binding', 'Pod/binding', 'EphemeralReport', 'ClusterEphemeralReport'],
];

/**
 * The settings to assume without a ConfigMap: those of Kyverno 1.19, without its own roles, and without the reviews
 * that no native policy sees.
 */
const CHART_DEFAULTS = {
  excludeGroups: 'system:nodes',
  resourceFilters: [
    ...SKIPPED_NAMESPACES.map((name) => `[*/*,${name},*]`),
    ...SKIPPED_KINDS.map((kind) => `[${kind},*,*]`),
  ].join(''),
};

/** Whether a manifest is Kyverno's ConfigMap. Its name can be any, so it is recognised by its keys. */
export function isSettings({ kind, object }: Manifest): boolean {
  const data = objectAt(object, 'data') ?? {};
  return kind === 'ConfigMap' && ('resourceFilters' in data || 'enableDefaultRegistryMutation' in data);
}

/**
 * Reads the settings from the ConfigMap among the manifests, or assumes the defaults. Throws `InputError` for a
 * ConfigMap that cannot be read, and for two that differ.
 */
export function settingsAmong(manifests: readonly Manifest[]): Settings {
  const nameOf = ({ namespace, name }: Manifest): string => `${namespace}/${name}`;
  const [given, second] = new Map(
    manifests.filter(isSettings).map((configMap) => [JSON.stringify(configMap.object['data']), configMap]),
  ).values();
  if (given && second)
    throw new InputError(
      `the ConfigMaps ${nameOf(given)} and ${nameOf(second)} both have settings of Kyverno: give the right one as a file`,
    );

  const assumed = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'kyverno' }, data: CHART_DEFAULTS };
  const manifest = given ?? (manifestOf(assumed).documents[0] as Manifest);
  return attempt(
    () => ({ origin: given && nameOf(given), ...readData(new Input(manifest).at('data')) }),
    ({ input, message }) => {
      throw new InputError(`the ConfigMap ${nameOf(manifest)}, at ${input?.path.join('.')}: ${message}`);
    },
  );
}

function readData(data: Input): Omit<Settings, 'origin'> {
  const list = (key: string): readonly string[] =>
    data
      .at(key)
      .string()
      .split(',')
      .map((item) => item.trim())
      .filter(Boolean);

  const webhooks = jsonIn(data.at('webhooks'));
  const untranslatedDefaults = {
    excludeRoles: '',
    excludeClusterRoles: '',
    defaultRegistry: 'docker.io',
    enableDefaultRegistryMutation: 'true',
  };

  return {
    filters: parseResourceFilters(data.at('resourceFilters').string()),
    groups: list('excludeGroups'),
    usernames: list('excludeUsernames'),
    // Older charts write a list, whose first item counts.
    webhook: isList(webhooks.value) ? new Input(data.manifest, webhooks.path, webhooks.value[0] ?? null) : webhooks,
    matchConditions: jsonIn(data.at('matchConditions')),
    untranslated: Object.entries(untranslatedDefaults).flatMap(([key, value]) =>
      (stringAt(data.value, key) || value) === value ? [] : [key],
    ),
  };
}

/** Parses a row of `[<kind>,<namespace>,<name>]`. */
function parseResourceFilters(text: string): readonly ResourceFilter[] {
  return [...text.matchAll(/\[([^[\]]+)\]/g)].map(([, inside = '']) => {
    const [kind = '', namespace = '', name = ''] = inside.split(',');
    return { ...parseKind(kind), namespace, name };
  });
}

/** Parses a value of the ConfigMap that holds JSON. An absent one is null. */
function jsonIn(input: Input): Input {
  let value: Json;
  try {
    value = parseJson(input.string() || 'null');
  } catch {
    return input.refuse('expected JSON in a string');
  }
  return new Input(input.manifest, input.path, value);
}
