/** Completes what is known of a cluster to the input of `render`, with what the store and the project have. */

import type { Channel } from '#runtime/bundle';
import type { Defaults } from '../documents/defaults.ts';
import type { Fleet } from '../fleet.ts';
import type { ClusterDocuments, ClusterRequest, RenderInput } from '../render/input.ts';
import { whyNoGuards } from './guard-support.ts';
import type { ClusterKnowledge } from './observation.ts';
import { readPublished } from './published.ts';
import { secretsFor } from './secrets.ts';

/** A cluster as a delivery has observed it. */
export interface KnownCluster extends ClusterKnowledge, ClusterDocuments {
  readonly request: ClusterRequest;
}

/** Chooses the values of the webhook settings that postern.yaml leaves out. */
export type ChooseDefaults = (fleet: Fleet, input: Omit<RenderInput, 'defaults'>) => Promise<Defaults>;

/** `channel` is the one that the cluster should follow, and need not be stored yet. Throws `InputError`. */
export async function readRenderInput(
  fleet: Fleet,
  { request, before, last, observed, given, presentCopy, client }: KnownCluster,
  channel: Channel,
  chooseDefaults: ChooseDefaults,
): Promise<RenderInput> {
  const input = {
    request,
    project: fleet.project,
    observed,
    given,
    presentCopy,
    published: await readPublished(fleet, request, { before, last }, channel, observed.installed?.routings),
    secrets: await secretsFor(fleet, request, last, observed),
    certificate: await fleet.certificate(),
    now: fleet.now(),
    makeRouting: fleet.archive.makeRouting,
    testedObjects: await fleet.testedObjects?.(),
  };
  const withDefaults = { ...input, defaults: await chooseDefaults(fleet, input) };
  return { ...withDefaults, lacksGuards: await whyNoGuards(fleet, withDefaults, client) };
}
