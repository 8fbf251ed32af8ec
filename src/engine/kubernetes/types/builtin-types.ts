/** The Go types of the built-in kinds. Only the compiler loads whole tables; a bundle has the part that its policies need. */
import { apiVersionOf, type ObjectKind, parseApiVersion } from '../group-version.ts';
import { DEFAULT_VERSION, type ExactVersion, exactVersion, type KnownVersion, versionRulesOf } from '../versions.ts';
import types36 from './builtin-1.36.json' with { type: 'json' };
import types37 from './builtin-1.37.json' with { type: 'json' };
import types38 from './builtin-1.38.json' with { type: 'json' };
import type { StoredNative, StoredType } from './go-types.ts';

interface Facts extends StoredNative {
  /** `<apiVersion> <resource>/<subresource>` → `<apiVersion> <kind>` of the objects that it takes. */
  readonly subresources: Readonly<Record<string, string>>;
}

/** Made by `npm run data`. */
const FACTS: Readonly<Record<ExactVersion, Facts>> = {
  '1.36': types36 as unknown as Facts,
  '1.37': types37 as unknown as Facts,
  '1.38': types38 as unknown as Facts,
};

/** The types of all built-in kinds. */
export function builtinNative(kubernetes: KnownVersion = DEFAULT_VERSION): StoredNative {
  const facts = FACTS[exactVersion(kubernetes)];
  return versionRulesOf({ kubernetes }).nullTimestamps
    ? { ...facts, types: facts.types.map(withNullTimestamp) }
    : facts;
}

function withNullTimestamp(type: StoredType): StoredType {
  if (typeof type !== 'object' || type.g !== 'v1.ObjectMeta' || !('o' in type)) return type;
  const { creationTimestamp, ...o } = type.o ?? {};
  return creationTimestamp === undefined ? type : { ...type, o, r: { ...type.r, creationTimestamp } };
}

/**
 * The built-in resources with a subresource that takes a kind of object: `scale` with `autoscaling/v1 Scale` is one of `apps/v1`
 * `deployments`, and of others.
 */
export function subresourceTargets(
  version: ExactVersion,
  subresource: string,
  apiVersion: string,
  kind: string,
): readonly { readonly group: string; readonly version: string; readonly resource: string }[] {
  return builtinSubresources(version).filter(
    (row) => row.subresource === subresource && row.kind.apiVersion === apiVersion && row.kind.kind === kind,
  );
}

/** The subresources of the built-in resources, each with the kind of the objects that it takes. */
export function builtinSubresources(version: ExactVersion): readonly {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly kind: ObjectKind;
}[] {
  return Object.entries(FACTS[version].subresources).map(([key, taken]) => {
    const [of = '', path = ''] = key.split(' ');
    const [resource = '', subresource = ''] = path.split('/');
    const [apiVersion = '', kind = ''] = taken.split(' ');
    return { group: '', version: of, ...parseApiVersion(of), resource, subresource, kind: { apiVersion, kind } };
  });
}

/** The kind of objects that a subresource of a built-in resource takes: `v1 PodExecOptions` for `exec` of `pods`. */
export function subresourceKind(
  version: ExactVersion,
  resource: { readonly group: string; readonly version: string; readonly resource: string },
  subresource: string,
): ObjectKind | undefined {
  const taken = FACTS[version].subresources[`${apiVersionOf(resource)} ${resource.resource}/${subresource}`];
  const [apiVersion, kind] = taken?.split(' ') ?? [];
  return apiVersion === undefined || kind === undefined ? undefined : { apiVersion, kind };
}
