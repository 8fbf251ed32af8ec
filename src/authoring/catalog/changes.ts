/** How the verdicts of shipped policies have changed. `add --update` tells a team these lines. */

export interface PolicyChange {
  /** What is denied now, and passed before. */
  readonly stricter?: string;
  /** What passes now, or is only warned about. */
  readonly looser?: string;
  /** Any other change, such as that of a patch. */
  readonly changed?: string;
}

const WIDE_ROLES: PolicyChange = {
  stricter: 'a ClusterRoleBinding to `edit` or `admin`, and a role that aggregates their rules',
};
const OWN_AGGREGATION: PolicyChange = {
  looser: 'a role may aggregate by `matchExpressions`, if the first requires a label of its own',
};
const WARNS_OF_UPDATES = 'an update only warns, so a rollback passes';
const WARNS_OF_HELM = 'an update by Helm only warns, so `helm rollback` passes';
const SPARES_WINDOWS: PolicyChange = {
  changed: 'it recognises more Pods for Windows, and leaves out what they cannot run',
};
const SPARES_PLACEHOLDER = 'a container with `image: auto` stays as it is';
const SPARES_SIDECARS: PolicyChange = {
  changed: `${SPARES_PLACEHOLDER}, and an annotation marks the default \`runAsNonRoot\`, so that an injected root container can start`,
};
const FORBIDS: PolicyChange = {
  changed: 'it denies with 403, because `kubectl apply --force` deletes an object after 422',
};
const SKIPPED_IN_OUTAGE: PolicyChange = {
  looser: 'an outage or an error skips it, because it has `failurePolicy: Ignore`',
};
const ADD_ONS: PolicyChange = { looser: 'what the add-on managers of GKE, EKS, k3s and RKE2 write' };
const PLACEHOLDER_IN_TEMPLATE = "Istio's `image: auto` in a workload, though not in a Pod";
const SAFER_ADVICE: PolicyChange = { changed: 'its message says when the advice does harm under a deploy tool' };

/**
 * By the release after which the change came, the oldest first. A copy records how many changes of its policy it has. So
 * after a release, begin a new section, and never remove an entry.
 */
const CHANGES: Readonly<Record<string, Readonly<Record<string, PolicyChange>>>> = {
  '0.5.0': {
    'inject-sidecar': SPARES_WINDOWS,
    'privileged-containers': { stricter: 'a new image for a privileged container of a running Pod' },
    'protect-pods-from-exec': { looser: 'a Pod that the function does not know yet counts as unlabelled' },
    replicas: { looser: 'the Deployments of Knative' },
    'secure-defaults': SPARES_WINDOWS,
    'security-context-defaults': SPARES_WINDOWS,
  },
  '0.6.0': {
    'bare-pods': { looser: 'the Pods that Velero restores' },
    'cluster-admins': {
      stricter: 'a ClusterRoleBinding to `edit` or `admin`, and a role that aggregates `cluster-admin`',
    },
    'disruption-budgets': { stricter: 'a budget with neither `minAvailable` nor `maxUnavailable`' },
    'drainable-budgets': {
      stricter:
        "a budget with neither field, two budgets for one workload, and an autoscaler's minimum that lets no Pod go",
      looser: 'an autoscaled workload may always shrink',
    },
    'gateway-allowed-routes': { stricter: 'the selector `kubernetes.io/metadata.name Exists`' },
    'ingress-classes': { stricter: 'an update that removes the class' },
    'ingress-hosts': {
      stricter: 'the domain of another namespace in `tls`',
      looser: 'a namespace may use its own domain below that of another',
    },
    'ingress-tls': { stricter: "nginx's `ssl-redirect: false`" },
    'job-hygiene': { looser: 'the hooks of Argo CD' },
    'long-lived-tokens': {
      stricter: '`kubectl create token` for more than 7 days',
      looser: "the token of postern's own account",
    },
    'namespace-scheduling': { changed: 'a Pod whose node affinity requires a pool stays as it is' },
    'owner-labels': { stricter: 'the labels of Services' },
    probes: { looser: WARNS_OF_UPDATES },
    'protect-volumes': {
      stricter: 'the release that would erase a protected disk, and `whenScaled: Delete` for protected claims',
    },
    'rbac-cluster-control': {
      stricter:
        'a ClusterRoleBinding to `edit`, `admin` or `system:kubelet-api-admin`, and a role that aggregates their rules',
    },
    'rbac-escalation': WIDE_ROLES,
    'rbac-pod-creation': WIDE_ROLES,
    'rbac-secrets': WIDE_ROLES,
    'rbac-wildcards': { stricter: 'a role that aggregates the built-in roles' },
    replicas: { looser: `an autoscaler may scale to its own minimum, and ${WARNS_OF_HELM}` },
    'required-labels': { looser: WARNS_OF_HELM },
    'storage-sizes': {
      stricter: 'a warning for a StatefulSet with too large claims',
      looser: 'Kubernetes may give an older claim the default class',
    },
    'topology-spread': { stricter: 'a constraint without a `labelSelector`', looser: WARNS_OF_UPDATES },
    'unique-ingress-hosts': { stricter: "nginx's `server-alias`" },
    'unique-route-hosts': { stricter: 'a taken host in a cluster whose TLSRoutes have only an alpha version' },
  },
  '0.7.0': {
    'default-resource-requests': {
      changed: `${SPARES_PLACEHOLDER}, and so does a resource that a LimitRange has set in the Pod`,
    },
    'image-mirror': { changed: SPARES_PLACEHOLDER },
    'image-pinning': { changed: SPARES_PLACEHOLDER },
    'secure-defaults': SPARES_SIDECARS,
    'security-context-defaults': SPARES_SIDECARS,
    'cluster-admins': OWN_AGGREGATION,
    'rbac-cluster-control': OWN_AGGREGATION,
    'rbac-escalation': OWN_AGGREGATION,
    'rbac-pod-creation': OWN_AGGREGATION,
    'rbac-secrets': OWN_AGGREGATION,
    'rbac-wildcards': OWN_AGGREGATION,
    'pod-security-baseline': { stricter: '`hostCgroupNamespace` of Kubernetes 1.38' },
    'pod-security-restricted': { stricter: '`hostCgroupNamespace` and writable cgroups of Kubernetes 1.38' },
  },
  '0.8.0': {
    'default-namespace': SAFER_ADVICE,
    'deprecated-apis': SAFER_ADVICE,
    'image-digests': { looser: PLACEHOLDER_IN_TEMPLATE },
    'image-registries': { looser: PLACEHOLDER_IN_TEMPLATE },
    'ingress-snippets': {
      stricter: 'an annotation of ingress-nginx with characters that can end a directive, such as `;`',
    },
    'job-hygiene': SAFER_ADVICE,
    'latest-tag': { ...FORBIDS, looser: PLACEHOLDER_IN_TEMPLATE },
    'plain-text-secrets': { ...SAFER_ADVICE, looser: 'references to a vault, such as `vault:…#…` and `op://…`' },
    'pod-security-baseline': FORBIDS,
    'pod-security-restricted': FORBIDS,
    'protect-crds': SAFER_ADVICE,
    'protect-namespaces': SAFER_ADVICE,
    'protect-volumes': SAFER_ADVICE,
    'rbac-cluster-control': ADD_ONS,
    'rbac-escalation': ADD_ONS,
    'rbac-pod-creation': ADD_ONS,
    'rbac-secrets': ADD_ONS,
    'rbac-wildcards': ADD_ONS,
    replicas: SAFER_ADVICE,
    'required-labels': FORBIDS,
    'storage-sizes': SAFER_ADVICE,
  },
  '0.12.0': {
    'image-mirror': { changed: 'a mirror may be written with `https://` or a final slash' },
  },
  '0.13.0': {
    'image-mirror': { changed: 'a Pod with an image volume can be applied a second time' },
    'namespace-scheduling': { changed: 'it also matches updates, so that a Pod can be applied a second time' },
  },
  '0.15.0': {
    'argo-projects': {
      stricter: 'an ApplicationSet whose generator names a Secret (check `generator-secret`)',
      changed: 'the exception in its README is narrower, so copy it again if you use it',
    },
    'certificate-issuers': { looser: 'an older object may spell out the default `kind` or `group` of its issuer' },
    'default-service-account': {
      stricter: 'an empty `serviceAccountName` in an added kind',
      looser: 'a projected volume without sources, and the field `serviceAccount` in an added kind',
    },
    'external-secret-keys': {
      stricter:
        "a push to a prefix without `{namespace}`, unless its line in params.yaml begins with `push: `, and a foreign key in a PushSecret's status (check `status`)",
      looser: "`dataTo` for a team's own SecretStore, and an update that only drops an empty field or adds a default",
    },
    'flux-service-accounts': { stricter: 'a new or changed `kubeConfig`, also with an account (check `kubeconfig`)' },
    'pod-security-baseline': { looser: '`hostPath: null` in an added kind' },
    'pod-security-restricted': {
      stricter: 'a forbidden type of volume beside an allowed one that is null, in an added kind',
      looser: 'a volume without a type in an added kind',
    },
    'resource-limits': {
      stricter: 'a request or limit of `0` or `0Mi` in an added kind',
      looser: 'a CPU limit that is null in an added kind',
    },
    'topology-spread': { stricter: 'an anti-affinity without terms in an added kind' },
    'default-resource-requests': SKIPPED_IN_OUTAGE,
    'drainable-budgets': SKIPPED_IN_OUTAGE,
    'latest-tag': { stricter: 'with Deny, an outage refuses its violators, because it has `failurePolicy: Fail`' },
    'namespace-labels': SKIPPED_IN_OUTAGE,
    'unique-ingress-hosts': { changed: 'an update with the same rules and aliases passes in an outage' },
    'namespace-scheduling': {
      changed:
        'its binding selects only the namespaces with the label `node-pool`, so rename that there if you use another',
    },
  },
};

/** All changes of a policy, the oldest first. With `release`, only those that its copies have. */
export function listPolicyChanges(policy: string, release?: string): readonly PolicyChange[] {
  const releases = Object.keys(CHANGES);
  const earlier = release === undefined ? releases : releases.slice(0, releases.indexOf(release));
  return earlier.flatMap((after) => CHANGES[after]?.[policy] ?? []);
}

/** One line, such as `stricter: …; looser: …`. */
export function formatPolicyChanges(changes: readonly PolicyChange[]): string {
  const parts = (['stricter', 'looser', 'changed'] as const).flatMap((direction) => {
    const texts = changes.flatMap((change) => change[direction] ?? []);
    return texts.length > 0 ? [`${direction}: ${texts.join(', and ')}`] : [];
  });
  return parts.join('; ') || 'neither stricter nor looser';
}
