/** The part of a CustomResourceDefinition that the engine needs: names, scope, versions and defaults. */
import { defaultingSchema } from '#engine/kubernetes';
import type { CompiledCustomResource } from '#engine/policy';
import { objectAt, objectsAt, own, stringAt } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';

export function isDefinition({ apiVersion, kind }: PolicyDocument): boolean {
  return kind === 'CustomResourceDefinition' && apiVersion.startsWith('apiextensions.k8s.io/');
}

/** The custom resource of a definition; `undefined` when its names are missing. */
export function customResource({ object }: PolicyDocument): CompiledCustomResource | undefined {
  const spec = objectAt(object, 'spec');
  const kind = stringAt(spec, 'names', 'kind');
  const resource = stringAt(spec, 'names', 'plural');
  if (!spec || kind === '' || resource === '') return undefined;
  const strategy = stringAt(spec, 'conversion', 'strategy');
  return {
    group: stringAt(spec, 'group'),
    kind,
    resource,
    namespaced: stringAt(spec, 'scope') !== 'Cluster',
    convertible: strategy === '' || strategy === 'None',
    versions: objectsAt(spec, 'versions').flatMap((version) => {
      if (own(version, 'served') !== true) return [];
      const schema = objectAt(version, 'schema', 'openAPIV3Schema');
      const defaults = schema && defaultingSchema(schema);
      const subresources = Object.keys(objectAt(version, 'subresources') ?? {}).filter((name) =>
        SUBRESOURCES.has(name),
      );
      return [{ name: stringAt(version, 'name'), ...(defaults ? { defaults } : {}), subresources }];
    }),
  };
}

const SUBRESOURCES: ReadonlySet<string> = new Set(['status', 'scale']);
