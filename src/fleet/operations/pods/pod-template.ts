/** Applies a cluster's setting `pod` to a Pod that postern runs there. */
import type { JsonObject } from '#engine/values';
import type { DeclaredCluster } from '#fleet/project';

export type PodSettings = NonNullable<DeclaredCluster['pod']>;

export interface OwnPod {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** Without `containers`. */
  readonly spec: JsonObject;
  readonly container: JsonObject & { readonly resources: Required<NonNullable<PodSettings['resources']>> };
}

/** The `template` of a Deployment. postern's own labels and annotations win, because its selector needs them. The setting's resources win. */
export function podTemplate({ labels, annotations, spec, container }: OwnPod, pod: PodSettings = {}): JsonObject {
  const { tolerations, imagePullSecrets } = pod;
  const allAnnotations = { ...pod.annotations, ...annotations };
  const resources = {
    requests: { ...container.resources.requests, ...pod.resources?.requests },
    limits: { ...container.resources.limits, ...pod.resources?.limits },
  };
  return {
    metadata: {
      labels: { ...pod.labels, ...labels },
      ...(Object.keys(allAnnotations).length > 0 && { annotations: allAnnotations }),
    },
    spec: {
      ...spec,
      ...(tolerations && { tolerations }),
      ...(imagePullSecrets && { imagePullSecrets }),
      containers: [{ ...container, resources }],
    },
  };
}
