/** What the values in the params of shipped policies must look like. */
import { dns1123Label, dns1123Subdomain, parseQuantity, qualifiedName } from '#engine/kubernetes';

export interface ValueFormat {
  /** Completes "… is not". */
  readonly noun: string;
  readonly example: string;
  accepts(value: string): boolean;
}

/** What a key of a ConfigMap holds. */
export interface ParamFormat {
  readonly value: ValueFormat;
  /** Set for a list with one value on each line. */
  readonly isList?: boolean;
  /** Set if the policy ignores spaces around a value. */
  readonly isTrimmed?: boolean;
  /** Newer copies of the policy have this variable, which also takes a value with a scheme or a final slash. */
  readonly urlVariable?: string;
}

export interface ShippedParams {
  /** The keys that the policy reads by their names. */
  readonly keys?: Readonly<Record<string, ParamFormat>>;
  /** The format of further keys and their values, if the policy takes any. */
  readonly others?: ParamFormat & { readonly key: ValueFormat };
  /** Set if empty params switch the policy, or its main check, off. */
  readonly needs?: {
    /** The params are empty if none of these keys has a value. Absent if any key will do, even without a value. */
    readonly keys?: readonly string[];
    /** Completes "it lists no …". */
    readonly noun: string;
    /** Completes "so the policy …". */
    readonly effect: string;
  };
}

const matching = (noun: string, example: string, pattern: RegExp): ValueFormat => ({
  noun,
  example,
  accepts: (value) => pattern.test(value),
});
const validBy = (noun: string, example: string, findFaults: (value: string) => readonly string[]): ValueFormat => ({
  noun,
  example,
  accepts: (value) => findFaults(value).length === 0,
});

const NAMESPACE = validBy('the name of a namespace', 'shop', dns1123Label);
const NAME = validBy('the name of an object', 'main', dns1123Subdomain);
const DOMAIN = validBy('a domain', 'shop.example.com', dns1123Subdomain);
const LABEL = validBy('the key of a label or an annotation', 'example.com/team', qualifiedName);
const COUNT = matching('a whole number', '2', /^\+?\d+$/);
const VERSION = matching('a version', 'v1.36', /^(?:latest|v1\.\d+)$/);
const ADDRESS = matching('an IP address', '192.0.2.1', /^(?:\d+(?:\.\d+){3}|[\da-f]*(?::[\da-f.]*)+)$/);
const FOLDER = matching('the absolute path of a folder', '/mnt/disks', /^\/(?:[^,*]*[^\s,*])?$/);
const ROLE = matching('the name of a role, with `*` only at its end', 'flux-*', /^[^\s,*"']*\*?$/);
const SERVICE_TYPE = matching('a type of Service', 'NodePort', /^(?:ClusterIP|NodePort|LoadBalancer|ExternalName)$/);
const IMAGE_PREFIX = matching(
  'how the name of an image begins',
  'ghcr.io/example/',
  /^(?!.*\/\/)[a-z\d][-a-z\d._:/@]*$/,
);
const KEY_PREFIX = matching(
  'how a key begins, with `{namespace}` as its only placeholder',
  'teams/{namespace}/',
  /^(?!\s|- |push:(?! \S))(?:[^,*{}]|\{namespace\})+(?<!\s)$/,
);
const MIRROR = matching(
  'a registry with an optional path',
  'mirror.example.com/hub',
  /^[-\w.]+(?::\d+)?(?:\/[-a-z\d._]+)*$/,
);

const QUANTITY: ValueFormat = {
  noun: 'a quantity',
  example: '32Gi',
  accepts: (value) => !('error' in parseQuantity(value)),
};

/** A name can have spaces. It has commas only if it comes from LDAP: `CN=ops,OU=groups`. */
const ACCOUNT: ValueFormat = {
  noun: 'the name of one user or group',
  example: 'system:masters',
  accepts: (value) =>
    value === value.trim() && !value.startsWith('- ') && (!value.includes(',') || value.includes('=')),
};

/** A name without a kind is that of a group, so `user:jane` would be one. */
const SUBJECT: ValueFormat = {
  noun: '`Group:<name>`, `User:<name>` or `ServiceAccount:<namespace>/<name>`',
  example: 'User:jane',
  accepts: (value) =>
    ACCOUNT.accepts(value) &&
    (!/^(?:user|group|serviceaccount) *:/i.test(value) ||
      /^(?:(?:User|Group):\S|ServiceAccount:[^\s:/]+\/[^\s:/]+$)/.test(value)),
};

/** The policy knows Docker Hub only as `docker.io`. */
const REGISTRY: ValueFormat = {
  noun: 'a registry as the policy spells it',
  example: 'docker.io',
  accepts: (value) => DOMAIN.accepts(value) && /\.|^localhost$/.test(value) && !/\.docker\.(?:io|com)$/.test(value),
};

const listOf = (value: ValueFormat): ParamFormat => ({ value, isList: true });
const trimmedListOf = (value: ValueFormat): ParamFormat => ({ value, isList: true, isTrimmed: true });

const denyingBy = (noun: string, ...keys: string[]): Pick<ShippedParams, 'needs'> => ({
  needs: { noun, effect: 'admits everything', ...(keys.length > 0 && { keys }) },
});
const patchingBy = (noun: string, ...keys: string[]): Pick<ShippedParams, 'needs'> => ({
  needs: { noun, effect: 'changes nothing', ...(keys.length > 0 && { keys }) },
});

const ROLES: ShippedParams = { keys: { roles: listOf(ROLE) } };
const POD_SECURITY: ShippedParams = {
  keys: {
    version: { value: VERSION, isTrimmed: true },
    namespaces: listOf(NAMESPACE),
    users: listOf(ACCOUNT),
    runtimeClasses: listOf(NAME),
  },
};

/** The formats of the shipped policies' params, by the name of the policy. */
export const SHIPPED_PARAMS: ReadonlyMap<string, ShippedParams> = new Map(
  Object.entries({
    'argo-projects': {
      keys: { projects: listOf(NAME) },
      needs: { keys: ['projects'], noun: 'project', effect: 'admits every project' },
    },
    'certificate-issuers': { others: { key: NAME, ...listOf(NAMESPACE) }, ...denyingBy('issuer') },
    'cluster-admins': { keys: { subjects: trimmedListOf(SUBJECT) } },
    'external-ips': { keys: { addresses: listOf(ADDRESS) } },
    'external-secret-keys': { others: { key: NAME, ...listOf(KEY_PREFIX) }, ...denyingBy('store') },
    'host-path-volumes': { keys: { folders: listOf(FOLDER) } },
    'image-mirror': { others: { key: REGISTRY, value: MIRROR, urlVariable: 'mirrors' }, ...patchingBy('registry') },
    'image-registries': { keys: { registries: trimmedListOf(IMAGE_PREFIX) } },
    'ingress-classes': { others: { key: NAME, ...listOf(NAMESPACE) }, ...denyingBy('class') },
    'ingress-hosts': { others: { key: DOMAIN, ...listOf(NAMESPACE) }, ...denyingBy('domain') },
    'namespace-labels': {
      keys: { labels: listOf(LABEL), annotations: listOf(LABEL) },
      ...patchingBy('label or annotation', 'labels', 'annotations'),
    },
    'owner-labels': { keys: { labels: listOf(LABEL), groups: listOf(ACCOUNT) }, ...denyingBy('label', 'labels') },
    'pod-exec': { keys: { groups: listOf(ACCOUNT) } },
    'pod-security-baseline': POD_SECURITY,
    'pod-security-restricted': POD_SECURITY,
    'priority-classes': { others: { key: NAME, ...listOf(NAMESPACE) }, ...denyingBy('class') },
    'pull-secrets': { keys: { secrets: trimmedListOf(NAME) }, ...patchingBy('Secret', 'secrets') },
    'rbac-cluster-control': ROLES,
    'rbac-escalation': ROLES,
    'rbac-pod-creation': ROLES,
    'rbac-secrets': ROLES,
    'rbac-wildcards': ROLES,
    replicas: { keys: { min: { value: COUNT } } },
    'required-labels': { keys: { labels: listOf(LABEL) }, ...denyingBy('label', 'labels') },
    'resource-limits': { keys: { maxCpu: { value: QUANTITY }, maxMemory: { value: QUANTITY } } },
    'service-types': { others: { key: SERVICE_TYPE, ...listOf(NAMESPACE) }, ...denyingBy('type') },
    'storage-sizes': { others: { key: NAME, value: QUANTITY } },
    'topology-spread': { keys: { replicas: { value: COUNT } } },
    'unique-route-hosts': { keys: { shared: listOf(NAMESPACE) } },
  }),
);
