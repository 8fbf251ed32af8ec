/** What a policy looks up. The rights of the function, and the content of snapshots, follow from this. */
import { constantString, type Expr, parse } from '#engine/cel';
import type { Diagnostic } from '#engine/diagnostics';
import { apiVersionOf, dns1123Label, fieldText, nearest } from '#engine/kubernetes';
import { type CompiledCustomResource, type CompiledLookup, parseFieldPath } from '#engine/policy';
import { listWrittenExpressions } from '../expressions/written-expressions.ts';
import { servedResources } from '../kinds/mutated-kinds.ts';
import type { ObjectTypes } from '../kinds/object-types.ts';
import type { PolicyDocument } from '../policy-document.ts';
import { type Call, FieldsRead } from './fields-read.ts';
import { lacksItems, type Slip, unknownFields, unusableField, withoutItems } from './slips.ts';

type Path = readonly string[];
type WrittenPath = Parameters<PolicyDocument['span']>[0];
type Target = Omit<CompiledLookup, 'fields'>;

/** Compiles the calls of `resource.*` in a policy. All look-ups of one resource get the same fields. */
export function compileLookups(
  policy: PolicyDocument,
  customResources: readonly CompiledCustomResource[],
  types: () => ObjectTypes,
): { readonly lookups: readonly CompiledLookup[]; readonly diagnostics: readonly Diagnostic[] } {
  const expressions = listWrittenExpressions(policy);
  const read = new FieldsRead();
  const calls = expressions.flatMap(({ source, variable, path }) => {
    const [result, before] = [parse(source, { quotedNames: true }), read.calls.length];
    if (!('issues' in result)) read.add(result.parsed.expr, variable);
    return read.calls.slice(before).map((one) => ({ ...one, path }));
  });
  const diagnostics: Diagnostic[] = [];
  const report = (severity: Diagnostic['severity'], slip: Slip, place: WrittenPath): [] => {
    diagnostics.push({ severity, code: 'look-up', ...slip, field: fieldText(place), span: policy.span(place) });
    return [];
  };
  const readings = calls.flatMap(({ call, paths, path: place }) => {
    const isList = call.name.startsWith('List');
    const kind = targetOf(isList ? 'list' : 'get', call.args, customResources);
    if ('message' in kind) return report('error', kind, place);
    const filtered = filteredFields(call, kind, types());
    if ('message' in filtered) return report('error', filtered, place);
    if (isList && lacksItems(paths)) report('warning', withoutItems(call.name), place);
    return { kind, paths: isList ? paths.map(inItem) : paths, filtered, place };
  });
  for (const reading of readings)
    for (const slip of distinct(unknownFields(reading, readings, types()))) report('warning', slip, reading.place);
  const found = readings.map(({ kind, paths, filtered }) => ({ ...kind, fields: [...paths, ...filtered] }));
  const lookups = found.map((one) => {
    const peers = found.filter(
      ({ apiVersion, resource }) => apiVersion === one.apiVersion && resource === one.resource,
    );
    return { ...one, fields: longest(peers.flatMap(({ fields }) => fields)) };
  });
  return { lookups: distinct(lookups), diagnostics };
}

function targetOf(
  verb: CompiledLookup['verb'],
  args: readonly Expr[],
  customResources: readonly CompiledCustomResource[],
): Target | Slip {
  const [apiVersion, resource, namespace, name] = args.map(constantString);
  if (apiVersion === undefined || resource === undefined)
    return {
      message: 'the API version and the resource of a look-up must be string literals',
      help: 'the rights of the function follow from them: write one call for each resource',
    };
  if (apiVersion === 'v1' && resource === 'secrets')
    return { message: 'Secrets cannot be looked up', help: 'bind one as a param, see docs/guides/facts.md' };
  const served = servedResources(customResources).filter((row) => apiVersionOf(row) === apiVersion);
  const row = served.find((one) => one.resource === resource);
  if (!row) {
    const near = nearest(
      resource.toLowerCase(),
      served.map((one) => one.resource),
    );
    return {
      message: `unknown resource \`${resource}\` in \`${apiVersion}\``,
      help:
        near === undefined
          ? 'write its plural name, and add its CustomResourceDefinition to the files'
          : `did you mean \`${near}\`?`,
    };
  }
  const { kind, namespaced } = row;
  if (
    namespaced &&
    namespace !== undefined &&
    (namespace !== '' || verb === 'get') &&
    dns1123Label(namespace).length > 0
  )
    return {
      message: `\`${namespace}\` is not the name of a namespace`,
      help: 'that of the request is `request.namespace`',
    };
  return {
    apiVersion,
    resource,
    kind,
    namespaced,
    verb,
    ...(namespaced && namespace ? { namespace } : {}),
    ...(name && verb === 'get' ? { name } : {}),
  };
}

/** From a path in `{items: […]}` to the path in an item. */
function inItem(path: Path): Path {
  return path.slice(0, 2).includes('**') ? ['**'] : path.slice(2);
}

/** The fields by which a call itself filters objects: the labels for a selector, or the field of a look-up by value. */
function filteredFields({ name, args }: Call, target: Target, types: ObjectTypes): readonly Path[] | Slip {
  if (!name.startsWith('ListBy')) return name === 'List' && args.length > 3 ? [['metadata', 'labels', '**']] : [];
  const path = parseFieldPath(constantString(args[3]) ?? '');
  if (path) return unusableField(target, path, types) ?? [path];
  return {
    message: `the field of \`resource.${name}\` must be a string literal with a path`,
    help: `write it like 'spec.rules[*].host' or 'metadata.labels["example.com/team"]'`,
  };
}

/** Without the paths that only lead to another one, or lie below one that is read whole. */
function longest(given: readonly Path[]): readonly Path[] {
  const leadsTo = (start: Path, path: Path): boolean => start.every((step, index) => step === path[index]);
  const paths = distinct(given).sort();
  const isImplied = (path: Path, other: Path): boolean =>
    other !== path &&
    ((other.at(-1) === '**' && leadsTo(other.slice(0, -1), path)) || (path.at(-1) !== '**' && leadsTo(path, other)));
  return paths.filter((path) => path.length > 0 && !paths.some((other) => isImplied(path, other)));
}

function distinct<Item>(items: readonly Item[]): Item[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
