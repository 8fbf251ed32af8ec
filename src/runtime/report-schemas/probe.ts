/**
 * The report of a cluster's sender: its own status, and what it last saw in the cluster. With it, commands on a machine without access to
 * the cluster can still prove what it enforces.
 */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import type { JsonObject } from '#engine/values';
import { DOCUMENT_FORMAT, fieldsOfDocument, MINOR_VERSION, readFields } from '#runtime/bundle';
import { COUNT, SENDER_TIME, UID } from './fields.ts';

export const PROVIDERS = ['eks', 'gke', 'aks', 'self-managed'] as const;

const STRINGS = v.array(v.string());
const STRING_MAP = v.record(v.string(), v.string());

const METADATA = v.object({
  name: v.string(),
  labels: v.exactOptional(STRING_MAP),
  annotations: v.exactOptional(STRING_MAP),
  /** Both are there only while postern shares the object with another applier. */
  resourceVersion: v.exactOptional(v.string()),
  managedFields: v.exactOptional(v.array(v.object({ manager: v.string(), operation: v.string() }))),
});

const SELECTOR = v.looseObject({
  matchExpressions: v.exactOptional(
    v.array(v.looseObject({ key: v.string(), operator: v.string(), values: v.exactOptional(STRINGS) })),
  ),
});

/** The fields of a webhook that commands read by name. The others stay, because they are compared with those that it should have. */
const WEBHOOK = v.looseObject({
  name: v.string(),
  clientConfig: v.looseObject({
    url: v.exactOptional(v.string()),
    caBundle: v.exactOptional(v.string()),
    service: v.exactOptional(
      v.looseObject({
        namespace: v.string(),
        name: v.string(),
        path: v.exactOptional(v.string()),
        port: v.exactOptional(v.number()),
      }),
    ),
  }),
  rules: v.exactOptional(v.array(v.looseObject({ apiGroups: STRINGS, resources: STRINGS }))),
  failurePolicy: v.exactOptional(v.picklist(['Ignore', 'Fail'])),
  namespaceSelector: v.exactOptional(SELECTOR),
});

const OBJECT = v.variant('kind', [
  v.looseObject({
    kind: v.picklist(['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']),
    apiVersion: v.string(),
    metadata: METADATA,
    webhooks: v.exactOptional(v.array(WEBHOOK)),
  }),
  v.looseObject({
    kind: v.picklist(['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding']),
    apiVersion: v.string(),
    metadata: METADATA,
  }),
]);

const MUTATING_COPY = v.looseObject({
  kind: v.picklist(['MutatingAdmissionPolicy', 'MutatingAdmissionPolicyBinding']),
  apiVersion: v.string(),
  metadata: METADATA,
});

/** A `ProbeReport`. */
const ANSWER = v.object({
  cluster: v.string(),
  routing: v.string(),
  revision: COUNT,
  digest: v.string(),
  facts: v.exactOptional(v.string()),
  store: v.exactOptional(v.string()),
  /** Format 6: the revision that the function took from its reserve, if it lately started without its store. */
  reserve: v.exactOptional(COUNT),
  /** Format 8: the newest store format that it reads. */
  format: v.exactOptional(v.number()),
  /** The public keys that it trusts, separated by commas. Absent before store format 11. */
  keys: v.exactOptional(v.string()),
});

const RULES = v.array(
  v.object({
    operations: STRINGS,
    apiGroups: STRINGS,
    apiVersions: STRINGS,
    resources: STRINGS,
    resourceNames: STRINGS,
    scope: v.string(),
  }),
);

/** What a policy enforces, with its bindings that deny or patch. All but the rules and the names are digests. */
const POLICY_TERMS = v.object({
  rules: RULES,
  expressions: STRINGS,
  variables: STRINGS,
  bindings: v.array(v.object({ name: v.string(), rules: RULES, restrictions: STRINGS, params: v.string() })),
});
export type PolicyTerms = Read<typeof POLICY_TERMS>;

/** A native policy that postern did not make, and that denies or patches. Its expressions do not leave the cluster. */
const FOREIGN_POLICY = v.object({
  name: v.pipe(v.string(), v.regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, 'the name of a policy')),
  hasWildcard: v.boolean(),
  /** The digest of its validations, by which a renamed copy is found. */
  validations: v.exactOptional(v.string()),
  /** A stored report can lack them. */
  terms: v.exactOptional(POLICY_TERMS),
});
export type ForeignPolicy = Read<typeof FOREIGN_POLICY>;

/** A list is absent if the sender could not read it. */
const FOREIGN_POLICIES = v.object({
  validating: v.exactOptional(v.array(FOREIGN_POLICY)),
  mutating: v.exactOptional(v.array(FOREIGN_POLICY)),
});
export type ForeignPolicies = Read<typeof FOREIGN_POLICIES>;

/** A mutating webhook configuration that postern did not make. Its addresses do not leave the cluster. */
const NEIGHBOUR = v.object({
  name: v.string(),
  rules: v.array(
    v.object({
      operations: STRINGS,
      apiGroups: STRINGS,
      apiVersions: STRINGS,
      resources: STRINGS,
      scope: v.exactOptional(v.string()),
    }),
  ),
});
export type Neighbour = Read<typeof NEIGHBOUR>;

/** What the function said at `time` about the registries of the bundle `digest`. No reports: it did not answer. */
const REGISTRIES = v.object({
  time: SENDER_TIME,
  digest: v.string(),
  reports: v.array(v.object({ host: v.string(), isReached: v.boolean(), message: v.string() })),
});

const PROOF = v.object({
  /** When the sender began to look. */
  time: SENDER_TIME,
  /** Empty where it cannot be read. */
  uid: v.union([UID, v.literal('')], 'the uid of the namespace kube-system'),
  version: v.string(),
  kubernetes: v.exactOptional(MINOR_VERSION),
  provider: v.picklist(PROVIDERS),
  probed: v.variant('kind', [
    v.object({ kind: v.literal('answered'), report: ANSWER }),
    v.object({ kind: v.picklist(['failed', 'uncalled', 'unknown']), reason: v.string() }),
  ]),
  /** Format 6: the probe through the configuration `postern-preflight`, while that exists. */
  preflight: v.exactOptional(v.object({ address: v.string(), failure: v.exactOptional(v.string()) })),
  /** The webhook configurations and native policies of postern. Each token in a URL is replaced by its digest. */
  objects: v.array(OBJECT),
  /** The native copies of mutations. Older readers refuse these kinds in `objects`, and ignore this field. */
  mutatingCopies: v.exactOptional(v.array(MUTATING_COPY)),
  /** From store format 8 on. */
  foreign: v.exactOptional(FOREIGN_POLICIES),
  /** Both from store format 9 on. The LimitRanges are there only if a sidecar can meet them, and the sender may list them. */
  neighbours: v.exactOptional(v.array(NEIGHBOUR)),
  limitRanges: v.exactOptional(STRINGS),
  /** From store format 10 on. */
  registries: v.exactOptional(REGISTRIES),
});
export type Proof = Omit<Read<typeof PROOF>, 'objects' | 'mutatingCopies'> & {
  readonly objects: readonly JsonObject[];
  readonly mutatingCopies?: readonly JsonObject[];
};

const SENDER_STATUS = v.object({
  time: SENDER_TIME,
  /** The newest store format that the sender reads. */
  format: v.number(),
  /** The public key that it signs with. */
  key: v.exactOptional(v.string()),
  /** The project's public keys that it trusts. Absent before store format 11. */
  trusted: v.exactOptional(STRINGS),
  /** Format 6: the uid of `kube-system` in the cluster where the sender runs. */
  uid: v.exactOptional(UID),
  /** Format 6: a revision of its channel that it has seen, and that is newer than what the store has now. */
  lostRevision: v.exactOptional(COUNT),
  /** Why a job fails, for each that does. */
  failures: v.object({
    snapshot: v.exactOptional(v.string()),
    probe: v.exactOptional(v.string()),
    audit: v.exactOptional(v.string()),
    /** Format 8. */
    reports: v.exactOptional(v.string()),
  }),
});
export type SenderStatus = Read<typeof SENDER_STATUS>;

/** Readers of store format 4 ignore `sender`, so a report that has it is still of that format. */
const WITH_PROOF = v.object({ ...PROOF.entries, sender: v.exactOptional(SENDER_STATUS) });
const WITHOUT_PROOF = v.object({ time: SENDER_TIME, sender: SENDER_STATUS });

export interface SenderReport {
  /** The last probe. Absent from a sender that has never probed. */
  readonly proof?: Proof | undefined;
  /** The sender's own status. Absent in store format 4. */
  readonly sender?: SenderStatus | undefined;
}

/** Reads a parsed document. Throws `BundleError`. */
export function senderReportIn(document: JsonObject): SenderReport {
  const fields = fieldsOfDocument(document, 'probe', DOCUMENT_FORMAT);
  if ('sender' in fields && !('probed' in fields)) return { sender: readFields(WITHOUT_PROOF, fields, 'probe').sender };
  const { sender, ...proof } = readFields(WITH_PROOF, fields, 'probe');
  // INVARIANT: the objects were parsed from JSON
  return { proof: proof as Proof, sender };
}

/** Serializes a report. The format and the time come first, where the store routes look for them. */
export function senderReportText({ proof, sender }: SenderReport): string {
  return JSON.stringify({ probe: 4, time: sender?.time, ...proof, sender });
}
