/**
 * Describes the kinds that OpenShift serves itself, and that so have no CustomResourceDefinition
 * (github.com/openshift/api).
 */

import { DYN, requiredType, structType, type Type } from '../ir/types.ts';
import type { Resource } from '../kinds.ts';
import { builtinType, objectType } from '../schemas.ts';

interface Kind {
  readonly resource: string;
  /** All fields of its `spec`. Only the type of `template` is known. */
  readonly fields: string;
}

const KINDS: Readonly<Record<string, Kind>> = {
  'apps.openshift.io/DeploymentConfig': {
    resource: 'deploymentconfigs',
    fields: 'strategy minReadySeconds triggers replicas revisionHistoryLimit test paused selector template',
  },
  'route.openshift.io/Route': {
    resource: 'routes',
    fields: 'host subdomain path to alternateBackends port tls wildcardPolicy httpHeaders',
  },
};

function typeOf({ fields }: Kind): Type {
  const template = builtinType('v1', 'ReplicationController').field?.('spec')?.field?.('template') ?? DYN;
  const spec = Object.fromEntries(fields.split(' ').map((name) => [name, name === 'template' ? template : DYN]));
  return objectType(structType({ spec: requiredType(structType(spec)), status: DYN }));
}

/** Fills in what is known of such a kind. Any other resource is returned as it is. */
export function withOpenShiftKind(given: Resource): Resource {
  const known = given.resource === '*' ? KINDS[`${given.group}/${given.kind}`] : undefined;
  return known ? { ...given, resource: known.resource, namespaced: true, type: typeOf(known) } : given;
}
