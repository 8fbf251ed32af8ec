/**
 * Finds out whether Kyverno honours a PolicyException. That depends on the flags `--enablePolicyException` and
 * `--exceptionNamespace` of its admission controller (Kyverno cmd/internal/engine.go, pkg/cel/engine/exception.go).
 */
import type { Manifest } from '#compiler/manifest';
import { type JsonObject, objectsAt, stringAt, stringsAt, valueAt } from '#engine/values';

/** The label by which Kyverno's chart marks the Deployment of the admission controller. */
export const CONTROLLER_LABEL = ['app.kubernetes.io/component', 'admission-controller'] as const;

export interface ExceptionFlags {
  /** The minor and patch version of Kyverno 1, as 1702 for 1.17.2. Absent if the image's tag does not show it. */
  readonly version: number | undefined;
  /** The values of the two flags. Absent if a flag is not given. */
  readonly enabled: string | undefined;
  readonly namespace: string | undefined;
}

/** What Kyverno does with an exception. `why` says why it ignores it. */
export type ExceptionStanding =
  | { readonly kind: 'honoured' | 'unknown' }
  | { readonly kind: 'ignored'; readonly why: string };

const FLAG = /^--?(enablePolicyException|exceptionNamespace)(?:=(.*))?$/;
const IMAGE = /(?:^|\/)kyverno(?::v?(?:1\.(\d+)\.(\d+))?|@|$)/;

/** From 1.11 until this version, exceptions were on by default. Before it, no namespace meant all of them. */
const OFF_BY_DEFAULT = 1300;
const ON_BY_DEFAULT = 1100;
/** Before this version, `--exceptionNamespace` did not limit the exceptions of `policies.kyverno.io`. */
const LIMITS_CEL_EXCEPTIONS = 1702;
/** From 1.19.3 on, except in 1.20.0, those exceptions also need that flag. */
const CEL_EXCEPTIONS_NEED_FLAG = 1903;
const WITHOUT_THAT_FIX = 2000;

function containerOf({ kind, object }: Manifest): JsonObject | undefined {
  if (kind !== 'Deployment') return undefined;

  const isLabelled = stringAt(object, 'metadata', 'labels', CONTROLLER_LABEL[0]) === CONTROLLER_LABEL[1];
  return objectsAt(object, 'spec', 'template', 'spec', 'containers').find(
    (container) => IMAGE.test(stringAt(container, 'image')) || (isLabelled && container['name'] === 'kyverno'),
  );
}

/** Whether a manifest is the Deployment of Kyverno's admission controller. */
export function isController(manifest: Manifest): boolean {
  return containerOf(manifest) !== undefined;
}

/** Returns the two flags among a container's arguments, each as `--name=value`. */
function flagsOf(container: JsonObject | undefined): readonly string[] {
  const words = [...stringsAt(container, 'command'), ...stringsAt(container, 'args')];
  return words.flatMap((word, index) => {
    const [, name, value] = FLAG.exec(word) ?? [];
    // In Go, only a flag that is no switch can have its value in the next word.
    const implied = name === 'exceptionNamespace' ? (words[index + 1] ?? '') : 'true';
    return name === undefined ? [] : `--${name}=${value ?? implied}`;
  });
}

/** Reduces the controller to what is read here. Its other arguments and its variables can hold secrets. */
export function reduceController(manifest: Manifest): JsonObject {
  const { apiVersion, kind, name, namespace } = manifest;
  const container = containerOf(manifest);
  const containers = [{ name: 'kyverno', image: stringAt(container, 'image'), args: flagsOf(container) }];
  const metadata = { name, ...(namespace && { namespace }), labels: Object.fromEntries([CONTROLLER_LABEL]) };
  return { apiVersion, kind, metadata, spec: { template: { spec: { containers } } } };
}

/** Reads the flags of the controller among the manifests. `undefined` without one, or if two disagree. */
export function exceptionFlagsAmong(manifests: readonly Manifest[]): ExceptionFlags | undefined {
  const all = manifests.filter(isController).map((manifest): ExceptionFlags => {
    const container = containerOf(manifest);
    const [, minor, patch] = IMAGE.exec(stringAt(container, 'image')) ?? [];
    const flagValue = (name: string): string | undefined =>
      flagsOf(container)
        .findLast((flag) => flag.startsWith(`--${name}=`))
        ?.replace(/^.*?=/, '');

    return {
      version: minor === undefined ? undefined : 100 * Number(minor) + Number(patch),
      enabled: flagValue('enablePolicyException'),
      namespace: flagValue('exceptionNamespace'),
    };
  });
  return new Set(all.map((flags) => JSON.stringify(flags))).size === 1 ? all[0] : undefined;
}

export function standingOf(exception: Manifest, flags: ExceptionFlags | undefined): ExceptionStanding {
  const isEnabled = flags && areEnabled(flags);
  if (!flags || isEnabled === undefined) return { kind: 'unknown' };
  if (!isEnabled) return { kind: 'ignored', why: 'it runs without --enablePolicyException=true' };

  const { version, namespace = '' } = flags;
  const isCel = exception.apiVersion.startsWith('policies.kyverno.io/');
  if (namespace === '*' || namespace === exception.namespace) return { kind: 'honoured' };

  // What is left depends on the version, except for an exception of `kyverno.io` in another namespace.
  if (isCel || namespace === '') {
    if (version === undefined) return { kind: 'unknown' };
    if (!obeysNamespaceFlag(version, isCel, namespace)) return { kind: 'honoured' };
  }
  if (namespace === '') return { kind: 'ignored', why: 'it runs without --exceptionNamespace' };

  // A variable can give the flag its value, and whatever applies a file can give an exception its namespace.
  if (namespace.includes('$') || exception.namespace === '') return { kind: 'unknown' };
  return { kind: 'ignored', why: `it runs with --exceptionNamespace=${namespace}` };
}

/** Whether a version ignores the exceptions outside of `namespace`, which is empty without the flag. */
function obeysNamespaceFlag(version: number, isCel: boolean, namespace: string): boolean {
  if (!isCel) return version >= OFF_BY_DEFAULT;
  if (namespace !== '') return version >= LIMITS_CEL_EXCEPTIONS;
  return version >= CEL_EXCEPTIONS_NEED_FLAG && version !== WITHOUT_THAT_FIX;
}

function areEnabled({ enabled, version }: ExceptionFlags): boolean | undefined {
  if (enabled === undefined)
    return version === undefined ? undefined : version >= ON_BY_DEFAULT && version < OFF_BY_DEFAULT;
  if (/^(?:1|t|true)$/i.test(enabled)) return true;
  return /^(?:0|f|false)$/i.test(enabled) ? false : undefined;
}

/** Whether an exception can exempt a request outside of its own namespace. In doubt, it can. */
export function reachesOtherNamespaces({ namespace, object }: Manifest): boolean {
  const spec = valueAt(object, 'spec');
  const isOwnPolicy = (reference: JsonObject): boolean => stringAt(reference, 'policyName').startsWith(`${namespace}/`);
  const references = objectsAt(spec, 'exceptions');
  if (references.length > 0 && references.every(isOwnPolicy)) return false;

  const isConfined = (filter: JsonObject): boolean => {
    const namespaces = stringsAt(filter, 'resources', 'namespaces');
    return namespaces.length > 0 && namespaces.every((name) => name === namespace);
  };
  const alternatives = objectsAt(spec, 'match', 'any');
  if (alternatives.length > 0) return !alternatives.every(isConfined);
  if (objectsAt(spec, 'match', 'all').some(isConfined)) return false;

  return !objectsAt(spec, 'matchConditions').some(
    (condition) => NAMESPACE_TEST.exec(stringAt(condition, 'expression').trim())?.[1] === namespace,
  );
}

const NAMESPACE_TEST = /^(?:request|object\.metadata)\.namespace *== *['"]([a-z0-9-]+)['"]$/;
