/**
 * Tells free text from identifiers among the strings of an object. Users can write a password into any free text, so an
 * inventory leaves it out by default.
 */
import { linkNative, type NativeType, NEWEST_VERSION } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { matchesName } from '#engine/policy';
import { isList, isObject, type Json, type JsonObject, once, own, stringAt } from '#engine/values';
import { isLeftOut, LEFT_OUT, withoutPrivateValues } from './left-out.ts';

/** The keys from the object to a value. Lists add none: `['spec', 'containers', 'image']`. */
type Path = readonly string[];

/**
 * The fields of built-in types that hold a name, an address, or one of a fixed set of words. Forgetting a field here
 * leaks nothing: its value is left out, and a policy that reads it is undecided.
 */
const IDENTIFIER = new RegExp(
  `^(?:${[
    '\\w*(?:[nN]ames?|[pP]olicy|[tT]ypes?|[mM]odes?|[kK]eys?|IPs?|[pP]rotocol)',
    'apiVersion|kind|namespaces?|uid|resourceVersion|finalizers|phase|serviceAccount',
    'image|reference|add|drop|procMount|mountPath|devicePath|mountPropagation|recursiveReadOnly|medium|driver|fieldPath',
    'operator|effect|whenUnsatisfiable|whenDeleted|whenScaled|action|schedule|timeZone|scheme',
    'hosts?|hostnames?|subdomain|ip|ipFamilies|cidr|except|sessionAffinity',
    'apiGroups?|apiVersions|resources?|verbs|operations|nonResourceURLs|scopes?|provisioner|controller',
  ].join('|')})$`,
);
/** Fields below which each string is a label, or as restricted as one. */
const LABEL_HOLDERS: readonly string[] = [
  'labels',
  'matchLabels',
  'matchExpressions',
  'matchFields',
  'selector',
  'nodeSelector',
  'tolerations',
  'seLinuxOptions',
];
/**
 * The annotations that the API server itself interprets. All other values of maps are free text, whatever their keys,
 * unless the map is one of `LABEL_HOLDERS`.
 */
const KNOWN_ANNOTATION =
  /^(?:container\.apparmor\.security\.beta\.kubernetes\.io\/.*|[\w.]+\.kubernetes\.io\/is-default-class|deprecated\.daemonset\.template\.generation)$/;

const builtin = once(() => linkNative(builtinNative(NEWEST_VERSION)).kinds);

export interface Redaction {
  /** The resource as kubectl names it: `pods`, `deployments.apps`. */
  readonly resource: string;
  /** The setting `inventoryFields`: the ends of the paths whose values are kept, such as `env.value`. */
  readonly fields: readonly string[];
  /** Returns the replacement for any other free text. It is never called for what `withoutPrivateValues` leaves out. */
  replace(text: string, path: Path): string;
}

/**
 * Returns a copy of an object with its private values left out, and its free text passed through `replace`. Identifiers
 * and empty strings are kept. So are the listed `fields`, even if they are private.
 */
export function withoutFreeText(object: JsonObject, { resource, fields, replace }: Redaction): JsonObject {
  const isListed = (path: Path): boolean => fields.some((field) => matchesName(`*.${field}`, `.${path.join('.')}`));

  /**
   * Redacts one value. `value` is `original` without its private values. `type` is its built-in type, if it has one,
   * and `holder` is the type of the map or struct that contains it.
   */
  const visit = (value: Json, original: Json, path: Path, type?: NativeType, holder?: NativeType): Json => {
    if (isLeftOut(value)) {
      if (isListed(path)) return original;
      return isObject(value) ? { [LEFT_OUT]: '' } : LEFT_OUT;
    }
    if (typeof value === 'string')
      return value === '' || isIdentifier(path, type, holder) || isListed(path) ? value : replace(value, path);

    if (isList(value) && isList(original)) {
      const item = type?.kind === 'list' ? type.item : undefined;
      return value.map((element, index) => visit(element, original[index] ?? element, path, item, holder));
    }

    if (!isObject(value) || !isObject(original)) return value;
    const known = type ?? embeddedType(value, path);
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => [
        key,
        visit(inner, own(original, key) ?? inner, [...path, key], memberOf(known, key), known),
      ]),
    );
  };

  const root = builtin().get(stringAt(object, 'apiVersion'))?.get(stringAt(object, 'kind'));
  return visit(withoutPrivateValues(object, resource), object, [], root) as JsonObject;
}

/** Whether the string at `path` is safe to keep. `type` is `undefined` where no built-in type describes the field. */
function isIdentifier(path: Path, type: NativeType | undefined, holder: NativeType | undefined): boolean {
  const parent = path.at(-2) ?? '';
  const key = path.at(-1) ?? '';

  // In a custom resource, `name` is the usual key of a list, which a mutation needs in order to merge.
  if (!type)
    return key === 'name' || parent === 'matchLabels' || (path.length === 1 && ['apiVersion', 'kind'].includes(key));

  // Keep a quantity, a time or bytes such as a certificate. With a placeholder there, the object could not be decoded.
  if (type.kind !== 'string') return type.kind !== 'raw';
  if (LABEL_HOLDERS.includes(parent)) return true;
  if (holder?.kind === 'map') return parent === 'annotations' && KNOWN_ANNOTATION.test(key);
  return IDENTIFIER.test(key) || parent === 'hostPath' || parent === 'local';
}

function memberOf(type: NativeType | undefined, key: string): NativeType | undefined {
  if (type?.kind === 'map') return type.item;
  return type?.kind === 'struct' ? type.fields.get(key)?.type : undefined;
}

/** Recognises a built-in type inside a custom resource: its own metadata, or the metadata or spec of a Pod template. */
function embeddedType(value: JsonObject, path: Path): NativeType | undefined {
  const pod = builtin().get('v1')?.get('Pod');
  if (path.at(-1) === 'metadata' && (path.length === 1 || path.at(-2) === 'template')) return memberOf(pod, 'metadata');
  return isList(value['containers']) ? memberOf(pod, 'spec') : undefined;
}
