/** Pods that each differ in one field from a Pod with nothing set. They come from the API's types, so no field is left out. */
import type { ExpressionQuery } from '#compiler/compile';
import { linkNative, type NativeType } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/builtin-types.ts';
import type { StructType } from '#engine/kubernetes/types/go-types.ts';
import type { CompiledPolicies } from '#engine/policy';
import { isList, isObject, type Json, type JsonObject, objectAt } from '#engine/values';

export interface PodVariant {
  /** The path of the field from the Pod, without the indexes of lists: `spec.volumes.nfs`. */
  readonly field: string;
  /** Its `metadata` and `spec`. */
  readonly pod: JsonObject;
}

export const BARE_POD: JsonObject = {
  metadata: { name: 'trial' },
  spec: { containers: [{ name: 'app', image: 'registry.example.com/app:1' }] },
};

/** Such as `quay.io`, the key of a registry in the params of a mirror. */
const HOST_NAME = /^[a-z\d-]+(?:\.[a-z\d-]+)+$/;
/** Bounds the trials for a param with many keys. */
const MOST_REGISTRIES = 8;

/** Mutations of images look for a public registry, one in their params, a moving tag, or the scope of an attestor. */
export function usualImages({ attestors = [], params }: CompiledPolicies): readonly string[] {
  const keys = params.flatMap((param) => Object.keys(objectAt(param, 'data') ?? {}));
  const mirrored = keys.filter((key) => HOST_NAME.test(key)).map((host) => `${host}/team/app`);
  const attested = attestors.flatMap(({ images }) => images).map((glob) => glob.replace(/\*+/g, 'app'));
  return ['nginx', ...mirrored.slice(0, MOST_REGISTRIES), ...attested].map((repository) => `${repository}:latest`);
}

/**
 * Lists images that a mirror turns into one that a param allows. With the mirror `ghcr.io: mirror.example/ghcr` and the
 * allowed `mirror.example/ghcr/shop/`, that is `ghcr.io/shop/app:1`.
 */
export function listMirroredImages({ params }: CompiledPolicies): readonly string[] {
  const entries = params.flatMap((param) => Object.entries(objectAt(param, 'data') ?? {}));
  const words = entries.flatMap(([, value]) => String(value).split(/[\s,]+/));

  const originals = entries
    .filter(([host]) => HOST_NAME.test(host))
    .flatMap(([host, value]) => {
      const mirror = String(value).trim().replace(/\/?$/, '/');
      return words.filter((word) => word.startsWith(mirror)).map((word) => `${host}/${word.slice(mirror.length)}`);
    });
  return originals
    .slice(0, MOST_REGISTRIES)
    .flatMap((start) => [`${start.replace(/\/?$/, '/')}app:1`, start])
    .filter((image) => !image.endsWith('/'));
}

/** Bounds the work for a check with a long list of strings. */
const MOST_LITERALS = 12;

/** By the kind of a field: a low value, a high one, and those that the expressions name. */
function samplesFor(query: ExpressionQuery): Readonly<Record<string, readonly Json[]>> {
  const strings = query.listStrings().filter((text) => /^\S+$/.test(text));
  const positive = query.listNumbers().filter((number) => Number.isInteger(number) && number > 0 && number < 2 ** 31);
  const numbers = [0, 65_000, ...positive.slice(0, MOST_LITERALS)];

  return {
    bool: [true, false],
    string: ['other', ...strings.slice(0, MOST_LITERALS)],
    int32: numbers,
    int64: numbers,
    intorstring: numbers,
    quantity: ['0', '1P'],
  };
}

interface Variant {
  readonly path: readonly string[];
  readonly value: Json;
}

/**
 * `query` has the CEL of a check. A struct or list is entered only if that selects it. Each of its fields is then
 * tried, named or not, because a check can list what it permits: `has(v.configMap) || has(v.secret)` denies `nfs`.
 */
export function listPodVariants(query: ExpressionQuery): readonly PodVariant[] {
  const samples = samplesFor(query);
  const keys = samples['string']?.map(String) ?? [];

  const variantsOf = (type: NativeType, path: readonly string[]): readonly Variant[] => {
    const isNamed = ['', 'metadata', 'spec'].includes(path.join('.')) || query.selects(path.at(-1) ?? '');
    const wrapped = (item: NativeType, wrap: (value: Json) => Json): readonly Variant[] =>
      variantsOf(item, path).map((variant) => ({ ...variant, value: wrap(variant.value) }));

    if (type.kind === 'list') return wrapped(type.item, (value) => [value]);
    if (type.kind === 'map')
      return isNamed ? keys.flatMap((key) => wrapped(type.item, (value) => ({ [key]: value }))) : [];
    if (type.kind === 'struct') return isNamed ? fieldVariantsOf(type, path) : [{ path, value: {} }];

    return (samples[type.kind] ?? []).slice(0, isNamed ? undefined : 1).map((value) => ({ path, value }));
  };

  const fieldVariantsOf = ({ fields }: StructType, path: readonly string[]): readonly Variant[] =>
    [...fields].flatMap(([field, { type }]) =>
      variantsOf(type, [...path, field]).map((variant) => ({
        ...variant,
        value: { ...requiredIn(fields), [field]: variant.value },
      })),
    );

  const template = linkNative(builtinNative()).kinds.get('v1')?.get('Pod');
  return (template ? variantsOf(template, []) : [])
    .filter(({ path }) => path[0] === 'metadata' || path[0] === 'spec')
    .map(({ path, value }) => ({ field: path.join('.'), pod: overlaid(value, BARE_POD) as JsonObject }));
}

/** The strings that the API server always writes, such as a volume's name. A check may read them without `has`. */
function requiredIn(fields: StructType['fields']): JsonObject {
  const required = [...fields].filter(([, { type, presence }]) => presence === 'always' && type.kind === 'string');
  return Object.fromEntries(required.map(([field]) => [field, 'app']));
}

/** `value`, with the fields of `base` that it lacks. Lists have one item. */
function overlaid(value: Json | undefined, base: Json | undefined): Json {
  if (isList(value) && isList(base)) return [overlaid(value[0], base[0])];
  if (!isObject(value) || !isObject(base)) return value ?? base ?? null;

  return Object.fromEntries(Object.keys({ ...base, ...value }).map((key) => [key, overlaid(value[key], base[key])]));
}
