/** The fields of `postern.yaml`. `docs/schemas/postern.json` is generated from this. */

import * as v from 'valibot';
import { HELP_FIELDS } from '#compiler/compile/annotations/help.ts';
import { EXACT_VERSIONS, parseSelector } from '#engine/kubernetes';
import { described, type Read } from '#engine/schema';
import { MINOR_VERSION, NAME, SOURCE_RANGES } from '#runtime/bundle';
import { cloudOf } from '#runtime/images/hosts.ts';
import { PROVIDERS } from '#runtime/report-schemas';
import { STORE_FORMS } from '#runtime/settings/schemes.ts';
import { AFFINITY } from './affinity.ts';
import { CLUSTER_CREDENTIAL } from './credentials.ts';
import { PROJECT_NAME, PROJECT_NAME_RULE } from './names.ts';

/** `<namespace>/<name>[:<port>]`. */
export const SERVICE = /^([a-z0-9-]+)\/([a-z0-9-]+)(?::(\d{1,5}))?$/;

const LABELS = v.pipe(
  v.record(v.string(), v.string()),
  v.check((matchLabels) => !('error' in parseSelector({ matchLabels })), 'labels as Kubernetes allows them'),
);
const LABEL_KEY = v.pipe(
  v.string(),
  v.check((key) => !('error' in parseSelector({ matchLabels: { [key]: '' } })), 'the key of a label, like `team`'),
);
const NAMESPACE = v.pipe(
  v.string(),
  v.regex(/^[a-z0-9*](?:[a-z0-9*-]{0,61}[a-z0-9*])?$/, 'the name of a namespace, or a pattern like openshift-*'),
  v.check(
    (name) => /[a-z0-9]/.test(name),
    'a pattern with a letter or digit: this one turns policies off nearly everywhere',
  ),
);

/** k8s: the range of `timeoutSeconds` in a webhook. */
const TIMEOUT_SECONDS = v.pipe(
  v.number(),
  v.integer('whole seconds from 1 to 30'),
  v.minValue(1, 'whole seconds from 1 to 30'),
  v.maxValue(30, 'whole seconds from 1 to 30'),
);

/** How a cluster is connected. Its document in the store has the same fields. */
export const CONNECTION_FIELDS = {
  context: v.exactOptional(described('Its context in the kubeconfig. By default its name.', v.string())),
  provider: v.exactOptional(described('By default detected.', v.picklist(PROVIDERS))),
  labels: v.exactOptional(described('For `--selector`, and for the annotation `postern/clusters`.', LABELS)),
  failClosed: v.exactOptional(
    described(
      'In an outage, refuse the requests that need the function for a `Deny` binding or a mutation. By default true.',
      v.boolean(),
    ),
  ),
  prefilter: v.exactOptional(described('By default that of the project.', v.boolean())),
  mutateFirst: v.exactOptional(described('By default that of the project.', v.boolean())),
  timeoutSeconds: v.exactOptional(described('By default that of the project.', TIMEOUT_SECONDS)),
  facts: v.exactOptional(
    described('How the function gets facts. By default live, if it reaches the API.', v.picklist(['live', 'snapshot'])),
  ),
  sender: v.exactOptional(
    described('Run a sender in the cluster that probes it, so that commands need no access to it.', v.boolean()),
  ),
  audit: v.exactOptional(
    described('Let its sender judge its stored objects, for `postern report`. By default as `sender`.', v.boolean()),
  ),
  auditExcludes: v.exactOptional(
    described(
      'What its audit leaves out. `namespaces` is by default `excludedNamespaces`. Names can be patterns.',
      v.strictObject({
        namespaces: v.exactOptional(v.array(NAMESPACE)),
        objects: v.exactOptional(
          v.array(
            v.strictObject({
              kind: v.pipe(v.string(), v.regex(/^[A-Z]\w*$/, 'a kind like Job')),
              namespace: v.exactOptional(NAMESPACE),
              name: v.string(),
            }),
          ),
        ),
      }),
    ),
  ),
  inventory: v.exactOptional(
    described(
      'Let its sender audit it and store its objects without private values, so that commands need no access to it.',
      v.boolean(),
    ),
  ),
  inventoryFields: v.exactOptional(
    described(
      'Free text that its inventory keeps, by the end of its path: `httpGet.path`, `annotations.example.com/*`.',
      v.array(
        v.pipe(v.string(), v.regex(/^[^[\]]*\w[^[\]]*$/, 'the end of a path without brackets, like `env.value`')),
      ),
    ),
  ),
  reports: v.exactOptional(
    described('Let its sender audit it, and keep an OpenReports object in each namespace with findings.', v.boolean()),
  ),
  secretParams: v.exactOptional(
    described('Let the function read the Secrets that bindings name as params.', v.boolean()),
  ),
  service: v.exactOptional(
    described('A Service to call instead of `url`.', v.pipe(v.string(), v.regex(SERVICE, 'like postern/postern:443'))),
  ),
  sourceRanges: v.exactOptional(
    described('Its token counts only from these CIDR ranges. By default from anywhere.', SOURCE_RANGES),
  ),
  excludedNamespaces: v.exactOptional(
    described(
      'Namespaces without policies: names, or patterns like `openshift-*`. kube-system and kube-node-lease stay excluded, unless the list is empty or names one of them.',
      v.array(NAMESPACE),
    ),
  ),
};

const STRINGS = v.record(v.string(), v.string());
const QUANTITIES = v.record(v.string(), v.union([v.string(), v.number()], 'a quantity like 256Mi'));

/** k8s: the fields of a `Toleration`. */
const TOLERATION = v.strictObject({
  key: v.exactOptional(v.string()),
  operator: v.exactOptional(v.picklist(['Equal', 'Exists'])),
  value: v.exactOptional(v.string()),
  effect: v.exactOptional(v.picklist(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])),
  tolerationSeconds: v.exactOptional(v.pipe(v.number(), v.integer('whole seconds'))),
});

const KEY_SELECTOR = v.strictObject({ name: v.string(), key: v.string(), optional: v.exactOptional(v.boolean()) });

/** k8s: the fields of an `EnvVar`. */
const VARIABLE = v.pipe(
  v.strictObject({
    name: v.pipe(v.string(), v.regex(/^[A-Za-z_][\w.-]*$/, 'the name of a variable, like HTTPS_PROXY')),
    value: v.exactOptional(v.string()),
    valueFrom: v.exactOptional(
      v.strictObject({
        secretKeyRef: v.exactOptional(KEY_SELECTOR),
        configMapKeyRef: v.exactOptional(KEY_SELECTOR),
        fieldRef: v.exactOptional(v.strictObject({ fieldPath: v.string() })),
        resourceFieldRef: v.exactOptional(
          v.strictObject({ resource: v.string(), divisor: v.exactOptional(v.string()) }),
        ),
      }),
    ),
  }),
  v.check(({ value, valueFrom }) => !(value && valueFrom), 'a variable with `value` or `valueFrom`, not with both'),
);

/** The server does not run as root, so it cannot listen on a lower port. */
const SERVER_PORT = v.pipe(
  v.number(),
  v.integer('a port from 1024 to 65535'),
  v.minValue(1024, 'a port from 1024 to 65535'),
  v.maxValue(65_535, 'a port from 1024 to 65535'),
);

const CLOUD_REGISTRY = v.pipe(
  v.string(),
  v.check((host) => cloudOf(host) !== undefined, 'the host of ECR, Artifact Registry or ACR, like shop.azurecr.io'),
);

/** Each field without a description has the form that it has in a Pod. */
const POD = v.strictObject({
  annotations: v.exactOptional(STRINGS),
  labels: v.exactOptional(LABELS),
  tolerations: v.exactOptional(v.array(TOLERATION)),
  nodeSelector: v.exactOptional(LABELS),
  affinity: v.exactOptional(AFFINITY),
  priorityClassName: v.exactOptional(v.pipe(v.string(), v.regex(/^[a-z\d.-]*$/, 'the name of a PriorityClass, or ""'))),
  env: v.exactOptional(v.array(VARIABLE)),
  replicas: v.exactOptional(
    described(
      'The number of Pods of the local copy. By default 2.',
      v.pipe(v.number(), v.integer('a whole number from 1 on'), v.minValue(1, 'a whole number from 1 on')),
    ),
  ),
  hostNetwork: v.exactOptional(
    described("Run the local copy in its node's network, for an API server that cannot reach Pods.", v.boolean()),
  ),
  port: v.exactOptional(described('The port on which the local copy listens. By default 8443.', SERVER_PORT)),
  serviceAccountAnnotations: v.exactOptional(
    described("Annotations of the local copy's service account, for a workload identity.", STRINGS),
  ),
  registryIdentity: v.exactOptional(
    described('Registries to which the local copy logs in by its workload identity.', v.array(CLOUD_REGISTRY)),
  ),
  registryAuthSecret: v.exactOptional(
    described(
      "A Secret in the namespace postern whose key POSTERN_REGISTRY_AUTH has the local copy's registry logins.",
      v.pipe(v.string(), v.regex(/^[a-z\d.-]+$/, 'the name of a Secret')),
    ),
  ),
  caConfigMap: v.exactOptional(
    described(
      'A ConfigMap in the namespace postern whose `ca.crt` has further authorities to trust, such as that of a proxy.',
      v.pipe(v.string(), v.regex(/^[a-z\d.-]+$/, 'the name of a ConfigMap')),
    ),
  ),
  imagePullSecrets: v.exactOptional(v.array(v.strictObject({ name: v.string() }))),
  resources: v.exactOptional(
    v.strictObject({ requests: v.exactOptional(QUANTITIES), limits: v.exactOptional(QUANTITIES) }),
  ),
});

export const DECLARED_CLUSTER = v.strictObject({
  ...CONNECTION_FIELDS,
  failClosedWithoutProof: v.exactOptional(
    described('Let `sync --out` write webhooks that fail closed before a probe has passed.', v.boolean()),
  ),
  channel: v.exactOptional(described('By default that of the project.', NAME)),
  kubernetes: v.exactOptional(
    described('Its minor version, for `sync --out`. Otherwise the cluster is asked.', MINOR_VERSION),
  ),
  celCosts: v.exactOptional(
    described('Count CEL costs as this version, for a vendor with another cel-go.', v.picklist(EXACT_VERSIONS)),
  ),
  credentials: v.exactOptional(
    described(
      'The public halves of what `postern join` has made in the cluster, the newest last.',
      v.array(CLUSTER_CREDENTIAL),
    ),
  ),
  uid: v.exactOptional(
    described(
      'The uid of its namespace kube-system. A sender in any other cluster stores nothing. By default the first one seen.',
      v.pipe(v.string(), v.regex(/^[a-z\d_.-]{1,64}$/, 'a uid in lower case, as the API server writes it')),
    ),
  ),
  localCopy: v.exactOptional(
    described('Run a copy of the function in the cluster, because its API server cannot call out.', v.boolean()),
  ),
  localCertificate: v.exactOptional(
    described(
      'The certificate of that copy, in PEM.',
      v.pipe(v.string(), v.includes('-----BEGIN CERTIFICATE-----', 'a certificate in PEM')),
    ),
  ),
  pod: v.exactOptional(described('Fields for the Pods that postern runs in the cluster.', POD)),
});
export type DeclaredCluster = Read<typeof DECLARED_CLUSTER>;

const PUBLIC_KEY = v.pipe(v.string(), v.regex(/^ed25519(?:-sha256)?:[\w-]{43}$/, 'a key like `ed25519:…`'));

export const CLUSTER_DEFAULTS = v.omit(DECLARED_CLUSTER, ['context', 'credentials', 'uid', 'localCertificate']);

export const PROJECT_SCHEMA = v.strictObject({
  name: v.exactOptional(
    described(
      'Tells this project from others in the same repository or cloud account.',
      v.pipe(v.string(), v.regex(PROJECT_NAME, PROJECT_NAME_RULE)),
    ),
  ),
  store: described(`Where the bundles are: ${STORE_FORMS}.`, v.pipe(v.string(), v.nonEmpty(STORE_FORMS))),
  channel: v.optional(described('The channel that commands use when none is given.', NAME), 'stable'),
  policies: v.nullish(described('Files and folders of policies. By default `policies`.', v.array(v.string())), []),
  url: v.exactOptional(
    described(
      'How clusters reach the function.',
      v.pipe(v.string(), v.regex(/^https?:\/\/[^/]/, 'an address with https://')),
    ),
  ),
  certificate: v.exactOptional(
    described('File of the certificate that clusters trust. Absent for a public authority.', v.string()),
  ),
  prefilter: v.exactOptional(
    described(
      'API servers call the function only for requests that a policy may object to or change. By default true, except for `connect`.',
      v.boolean(),
    ),
  ),
  mutateFirst: v.exactOptional(
    described(
      'Mutations run before the webhooks of others, and in the order of their names. By default true.',
      v.boolean(),
    ),
  ),
  keepRecords: v.exactOptional(
    described('`postern serve` records violations and patches in the store, for `why` and `report`.', v.boolean()),
  ),
  rollUps: v.exactOptional(
    described('The workflow adds the records up. After a change, run `postern init --upgrade .`.', v.boolean()),
  ),
  timeoutSeconds: v.exactOptional(
    described('How long API servers wait for each call of the function. By default 5.', TIMEOUT_SECONDS),
  ),
  ownerLabel: v.exactOptional(
    described('The label of a namespace that names its owner, in audits. By default `team`.', LABEL_KEY),
  ),
  help: v.exactOptional(
    described(
      'A page and a contact that each denial names, unless its policy has its own.',
      v.strictObject({
        url: v.exactOptional(
          v.pipe(
            v.string(),
            v.check((url) => HELP_FIELDS.url.form.test(url), HELP_FIELDS.url.expected),
          ),
        ),
        contact: v.exactOptional(
          v.pipe(
            v.string(),
            v.check((text) => HELP_FIELDS.contact.form.test(text), HELP_FIELDS.contact.expected),
          ),
        ),
      }),
    ),
  ),
  image: v.exactOptional(
    described("A mirror of postern's image, or one that you built. By default that of the release.", v.string()),
  ),
  publicKeys: v.nullish(described('The function trusts what one of these keys has signed.', v.array(PUBLIC_KEY)), []),
  leakedKeys: v.exactOptional(
    described('Commands treat what these keys have signed as missing, and write it anew.', v.array(PUBLIC_KEY)),
  ),
  sealingKey: v.exactOptional(described('Secrets for the function are encrypted with this key.', v.string())),
  signingKey: v.optional(
    described('File of the private key that signs, or an address like `awskms:///alias/postern`.', v.string()),
    '.postern/signing-key.pem',
  ),
  out: v.exactOptional(
    described(
      '`sync` writes manifests into this folder instead of applying them.',
      v.pipe(v.string(), v.nonEmpty('a folder')),
    ),
  ),
  branch: v.exactOptional(
    described(
      'The Git branch to which CI pushes the folder `out`, and which Flux or Argo CD reads.',
      v.pipe(v.string(), v.regex(/^\w[\w.-]*(?:\/\w[\w.-]*)*$/, 'the name of a branch, like postern-manifests')),
    ),
  ),
  clusterFolder: v.exactOptional(
    described(
      'A folder with one file `<name>.yaml` or `<name>.json` for each further cluster.',
      v.pipe(v.string(), v.nonEmpty('a folder')),
    ),
  ),
  clusterDefaults: v.exactOptional(
    described('Fields for each cluster that does not have them. Labels are merged.', CLUSTER_DEFAULTS),
  ),
  clusters: v.nullish(
    described('The clusters of `postern sync`, by name.', v.record(NAME, v.nullish(DECLARED_CLUSTER, {}))),
    {},
  ),
});
