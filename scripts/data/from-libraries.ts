/**
 * The facts of a Kubernetes version from its libraries alone. They have the Go types and the merge schemas, but the
 * defaults are in the API server's own module, so those of the version before are carried over.
 */
import { parse } from 'yaml';
import type { ObjectKind } from '#engine/kubernetes';
import type { StoredNative, StoredStruct, StoredType } from '#engine/kubernetes/types/go-types.ts';
import type { StoredNode, StoredSchema } from '#engine/merge';
import { closure } from '#engine/merge/reachable-schema.ts';
import { type SmdType, storedFromSmd } from '../../test/conformance/smd-schema.ts';

/** Gives each struct the defaults that the struct at the same path had in `earlier`. New fields get none. */
export function withEarlierDefaults(current: StoredNative, earlier: StoredNative): readonly StoredType[] {
  const types = [...current.types];
  const visited = new Set<number>();

  const visit = (index: number | undefined, earlierIndex: number | undefined): void => {
    if (index === undefined || earlierIndex === undefined || visited.has(index)) return;
    visited.add(index);
    const [type, earlierType] = [types[index], earlier.types[earlierIndex]];
    if (typeof type !== 'object' || typeof earlierType !== 'object') return;

    const children = childrenOf(type);
    const earlierChildren = childrenOf(earlierType);
    for (const [name, child] of Object.entries(children)) visit(child, earlierChildren[name]);

    const { d = {}, c = [] } = earlierType as StoredStruct;
    const constant = Object.entries(d).filter(([name]) => name in children);
    const depending = c.filter((name) => name in children);
    types[index] = {
      ...type,
      ...(depending.length > 0 && { c: depending }),
      ...(constant.length > 0 && { d: Object.fromEntries(constant) }),
    };
  };

  for (const { apiVersion, kind } of kindsIn(current))
    visit(current.kinds[apiVersion]?.[kind], earlier.kinds[apiVersion]?.[kind]);
  return types;
}

/** The indexes of the types inside a type, by the name of the field. The item of a list or map is `*`. */
function childrenOf(type: Exclude<StoredType, string>): Readonly<Record<string, number>> {
  if ('l' in type) return { '*': type.l };
  if ('m' in type) return { '*': type.m };
  return { ...type.o, ...type.p, ...type.r, ...type.n };
}

export function kindsIn({ kinds }: StoredNative | StoredSchema): readonly ObjectKind[] {
  return Object.entries(kinds).flatMap(([apiVersion, named]) =>
    Object.keys(named).map((kind) => ({ apiVersion, kind })),
  );
}

/**
 * The merge schema of the kinds of `earlier` and of `newKinds`. `source` is client-go's
 * applyconfigurations/internal/internal.go, which holds it as YAML. Kinds that client-go cannot apply, such as
 * CustomResourceDefinition, keep their earlier schema.
 */
export function mergeSchemaOfClient(
  source: string,
  earlier: StoredSchema,
  newKinds: readonly ObjectKind[],
): StoredSchema {
  const [, yaml = ''] = /typed\.YAMLObject\(`([^`]*)`/.exec(source) ?? [];
  // The API server publishes IntOrString without a type, so its schema also allows lists and maps.
  const published = yaml.replaceAll(
    'namedType: io.k8s.apimachinery.pkg.util.intstr.IntOrString',
    'namedType: __untyped_deduced_',
  );
  const { types: named } = parse(published) as { readonly types: readonly SmdType[] };
  const converted = storedFromSmd(named);
  const indexes = converted.kinds['smd'] ?? {};

  const kinds: Record<string, Record<string, number>> = {};
  for (const { apiVersion, kind } of [...kindsIn(earlier), ...newKinds]) {
    const index = indexes[modelName({ apiVersion, kind })];
    if (index !== undefined) kinds[apiVersion] = { ...kinds[apiVersion], [kind]: index };
  }
  return closure([{ types: converted.types.map(shortened), kinds }, earlier]);
}

/** The groups whose Go package is not named by the first word of the group. */
const PACKAGES: Readonly<Record<string, string>> = { '': 'core', 'internal.apiserver.k8s.io': 'apiserverinternal' };

/** `io.k8s.api.rbac.v1.Role` for a Role of `rbac.authorization.k8s.io/v1`. */
function modelName({ apiVersion, kind }: ObjectKind): string {
  const [version, group = ''] = apiVersion.split('/').reverse();
  return `io.k8s.api.${PACKAGES[group] ?? group.split('.')[0]}.${version}.${kind}`;
}

/** A node that allows only scalars is stored as their letter. */
function shortened(node: StoredNode): StoredNode {
  return typeof node === 'object' && node.u !== undefined && Object.keys(node).length === 1 ? node.u : node;
}
