/**
 * What `status` and `doctor` need of a plan: the same render and diff, for the routing and the token that the cluster has. So a newer
 * release that would compile other webhooks for the same policies and settings finds no difference, and no prefilter is compiled.
 */

import type { ClusterReader } from '#authoring/cluster';
import { DEFAULT_TIMEOUT_SECONDS } from '#compiler/webhook';
import type { JsonObject } from '#engine/values';
import type { DeclaredCluster, Project } from '#fleet/project';
import type { Channel, Cluster } from '#runtime/bundle';
import type { Changes } from '../diff/diff.ts';
import { diff } from '../diff/diff.ts';
import { renderTarget } from '../diff/sides.ts';
import { declarationOf, declaredIn, isJoined } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import type { Installed } from '../objects/installed.ts';
import { asObject, endpointOf, isLate } from '../objects/installed.ts';
import { indexObjects, joinReferences, readObjects } from '../objects/objects.ts';
import type { Wanted } from '../render/wanted.ts';
import { nativesIfListed } from './present.ts';
import { readPublished } from './published.ts';

export interface Seen {
  readonly name: string;
  readonly cluster: Cluster;
  readonly channel: Channel;
  /** The one that answered its probe. */
  readonly routing: string;
  readonly installed: Installed;
  readonly reader: ClusterReader;
  readonly kubernetes?: string | undefined;
}

/** It needs no signing key, and reads neither Secrets nor the objects for facts. Throws `InputError`, `StoreError` or `BundleError`. */
export async function compareCluster(
  fleet: Fleet,
  seen: Seen,
): Promise<Pick<Changes, 'settings' | 'webhooks' | 'native'>> {
  const { name, cluster, channel, installed, reader } = seen;
  const routing = await fleet.archive.routing(seen.routing);
  const endpoint = endpointOf(installed.configurations);
  const request = {
    name,
    settings: declaredIn(fleet.project, name) ?? presentSettings(fleet.project, name, cluster),
    isByHand: true,
  };
  const [token = ''] = installed.tokens;
  const target = renderTarget({
    request,
    project: { url: endpoint?.address ?? '', ...fleet.project },
    // A machine without the file of the certificate cannot compare it.
    certificate: await fleet.certificate().catch(() => endpoint?.certificate),
    published: await readPublished(fleet, request, { before: cluster, last: cluster }, channel, installed.routings),
    observed: {
      hasAccess: true,
      installed,
      kubernetes: seen.kubernetes,
    },
    secrets: {
      token,
      callerToken: token,
      tokens: isJoined(request.settings) ? [] : cluster.tokens,
      salt: '',
      probeToken: '',
      senderKey: '',
    },
    now: fleet.now(),
    makeRouting: () => ({ id: seen.routing, routing, diagnostics: [], recipe: { routing: seen.routing, inputs: '' } }),
  });
  const natives = await nativesIfListed(reader);
  const native = await readObjects(
    reader,
    target.backstop.objects,
    joinReferences(target.connection.record.native, natives),
  );
  const objects = new Map([...native, ...indexObjects(underWantedNames(target, installed))]);
  return diff(target, { document: cluster, installed, routing, objects, natives });
}

/** A cluster that postern.yaml lacks does not follow the project's defaults either. */
function presentSettings(project: Project, name: string, cluster: Cluster): DeclaredCluster {
  return { prefilter: false, timeoutSeconds: DEFAULT_TIMEOUT_SECONDS, ...declarationOf(project, name, cluster) };
}

/** Whoever applies a file may rename its configurations, and older releases gave them other labels. Only their entries count. */
function underWantedNames({ configurations }: Wanted, installed: Installed): readonly JsonObject[] {
  return configurations.flatMap(({ object }) => {
    const actual = installed.configurations.find((one) => one.kind === object.kind && isLate(one) === isLate(object));
    return actual ? [asObject({ ...actual, metadata: object.metadata })] : [];
  });
}
