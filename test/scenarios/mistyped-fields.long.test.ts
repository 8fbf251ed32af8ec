/** Ordinary slips in every field of every document that postern defines: each reads like the clean file, or gets a message. */

import { generateKeyPairSync } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from 'vitest';
import { loadPolicyFiles, readDocument } from '#authoring/files';
import { fleetSlips } from '#authoring/lint';
import { spanToFilePosition } from '#authoring/output';
import { parseCluster } from '#authoring/simulate';
import { TEST, TEST_FILE } from '#authoring/testing/schema.ts';
import { compilePolicies } from '#compiler/compile';
import { ATTESTOR_SCHEMA, TRUSTED_ROOT_SCHEMA } from '#compiler/compile/attestors/schema.ts';
import { EXCEPTION_SCHEMA } from '#compiler/compile/exceptions/exceptions.ts';
import { InputError } from '#engine/diagnostics';
import { parseSelectorText } from '#engine/kubernetes';
import { readBy } from '#engine/schema';
import { PROJECT_SCHEMA } from '#fleet/project/schema.ts';
import { exception, mutation, NATIVE, object, policy, withParam } from '../support/fixtures/manifests.ts';
import { random } from '../support/random.ts';

const SEED = Number(process.env.SEED ?? 1);
const declared = {
  prod: { labels: { stage: 'prod', region: 'west', audited: 'always' } },
  test: { labels: { stage: 'test' } },
};
const selecting = (document, selector) => ({
  ...document,
  metadata: { ...document.metadata, annotations: { 'postern/clusters': selector } },
});
const [POLICY, BINDING] = policy(
  'no-host',
  `object.spec.containers.all(c, c.image == 'one' && !c.?securityContext.?capabilities.?add.hasValue() &&
    c.?ports.orValue([]).all(port, !has(port.hostPort))) && !object.spec.?securityContext.?sysctls.hasValue() &&
    object.spec.?volumes.orValue([]).all(v, !has(v.hostPath)) // check: one-image`,
  {
    resources: ['pods'],
    ...NATIVE,
    ...withParam({ name: 'limits', namespace: 'shop' }),
    clusters: 'stage!=test,audited',
  },
);
const PARAM = selecting(object('ConfigMap', 'limits', 'shop'), 'stage=prod,region=west');
const EXCEPTION = selecting(
  exception('legacy', {
    policies: ['no-host'],
    checks: ['one-image'],
    containers: ['agent'],
    images: ['example.com/agent'],
    allow: {
      capabilities: ['NET_ADMIN'],
      hostPaths: [{ path: '/run', writable: true, containers: ['agent'] }],
      hostPorts: [53],
      sysctls: ['kernel.sem'],
    },
    matchConditions: [{ name: 'one', expression: 'size(object.spec.containers) == 1' }],
    clusters: ['prod'],
    namespaces: ['shop'],
    objects: [{ kind: 'DaemonSet', name: 'agent' }],
    expires: '2099-03-31',
  }),
  'stage in (prod,test),region=west',
);

const own = (kind, spec) => ({
  apiVersion: 'postern.dev/v1',
  kind,
  metadata: { name: 'shop', labels: {}, annotations: {} },
  spec,
});
const AUTHORITY = {
  certChain: { certificates: [{ rawBytes: 'AAAA' }] },
  validFor: { start: '2026-01-01T00:00:00Z', end: '2099-01-01T00:00:00Z' },
};
const ROOT = own('TrustedRoot', {
  mediaType: 'application/vnd.dev.sigstore.trustedroot+json;version=0.1',
  tlogs: [],
  ctlogs: [],
  certificateAuthorities: [AUTHORITY],
  timestampAuthorities: [AUTHORITY],
});
const ATTESTOR = own('Attestor', {
  images: ['registry.example/shop/*'],
  identities: [
    { issuer: 'https://id.example', subject: 'ci@shop.example', sourceRepository: 'https://git.example/shop' },
    { issuerRegExp: '^https://id', subjectRegExp: '^ci@' },
  ],
  trustedRoot: 'shop',
  transparencyLog: false,
  signatureRepository: 'registry.example/signatures',
  annotations: { stage: 'prod' },
  onUnavailable: 'Allow',
  tokenHosts: ['auth.example'],
  redirectHosts: ['blobs.example'],
});
const key = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' });

/** A reader returns what the text means, or throws `InputError` with what the user is told. */
const among =
  (...others) =>
  (text) => {
    const files = [text, ...others.map((one) => JSON.stringify(one))].map((one, at) => ({
      name: `${at}.yaml`,
      text: one,
      isDiscovered: true,
    }));
    const loaded = loadPolicyFiles(files);
    const { compiled, diagnostics } = compilePolicies(loaded.documents);
    const [told] = [...loaded.diagnostics, ...diagnostics, ...fleetSlips(loaded.documents, declared)];
    if (told) throw new InputError(`${spanToFilePosition(told.span).file}: ${told.message}`);
    return JSON.parse(JSON.stringify(compiled), (key, value) =>
      /^(clusterSelector|postern.clusters)$/.test(key) ? parseSelectorText(value) : value,
    );
  };
const by =
  (schema, meaning = (value) => value) =>
  (text) => {
    const read = readBy(schema, readDocument('file', text));
    if ('faults' in read) throw new InputError(read.faults[0].message);
    return meaning(read.value);
  };

const REQUIREMENTS = [{ key: 'pool', operator: 'In', values: ['system'] }];
const NODE_TERM = { matchExpressions: REQUIREMENTS, matchFields: [] };
const POD_TERM = {
  topologyKey: 'rack',
  labelSelector: { matchLabels: {}, matchExpressions: REQUIREMENTS },
  namespaceSelector: { matchLabels: {}, matchExpressions: [] },
  namespaces: [],
  matchLabelKeys: [],
  mismatchLabelKeys: [],
};
const affinityRules = (required, preferred) => ({
  requiredDuringSchedulingIgnoredDuringExecution: required,
  preferredDuringSchedulingIgnoredDuringExecution: preferred,
});
const KEY_SELECTOR = { name: 'proxy', key: 'url', optional: true };
const POD = {
  nodeSelector: {},
  affinity: {
    nodeAffinity: affinityRules({ nodeSelectorTerms: [NODE_TERM] }, []),
    podAffinity: affinityRules([], []),
    podAntiAffinity: affinityRules([], [{ weight: 50, podAffinityTerm: POD_TERM }]),
  },
  priorityClassName: 'high',
  env: [
    { name: 'NO_PROXY', value: 'internal' },
    {
      name: 'HTTPS_PROXY',
      valueFrom: {
        secretKeyRef: KEY_SELECTOR,
        configMapKeyRef: KEY_SELECTOR,
        fieldRef: { fieldPath: 'spec.nodeName' },
        resourceFieldRef: { resource: 'limits.cpu', divisor: '1m' },
      },
    },
  ],
  replicas: 3,
  hostNetwork: true,
  port: 10_250,
  serviceAccountAnnotations: { note: 'text' },
  registryIdentity: ['shop.azurecr.io'],
  registryAuthSecret: 'logins',
  caConfigMap: 'proxy',
  annotations: { note: 'text' },
  labels: { team: 'platform' },
  tolerations: [{ key: 'system', operator: 'Equal', value: 'true', effect: 'NoExecute', tolerationSeconds: 60 }],
  imagePullSecrets: [{ name: 'mirror' }],
  resources: { requests: { cpu: '10m' }, limits: { memory: '1Gi' } },
};

/**
 * `clean` has every field of `schema`, except for the `alternatives` that another row has.
 * The patterns match paths: `only` the fields that postern defines, `free` those that take any
 * text, and `names` those where another valid name is no slip that a reader could know. `patterns` are those that take `*`.
 */
const DOCUMENTS = {
  Exception: {
    schema: EXCEPTION_SCHEMA,
    clean: { ...EXCEPTION, metadata: { ...EXCEPTION.metadata, labels: {} } },
    read: among(POLICY, BINDING, PARAM),
    alternatives: ['mutations'],
    free: /reason|owner|allow\.|images\.\d|matchConditions.*(name|expression)/,
    names: /name$|namespaces|containers|expires/,
    patterns: /objects.*name$|namespaces|containers/,
  },
  'an Exception with patterns': {
    clean: {
      ...EXCEPTION,
      spec: {
        ...EXCEPTION.spec,
        containers: ['init-*'],
        // Alone, a `*` would mean all namespaces on purpose.
        namespaces: ['*-shop', 'team-*'],
        objects: [{ kind: 'Job', name: 'run-*' }],
      },
    },
    read: among(POLICY, BINDING, PARAM),
    only: /^spec.(containers|namespaces|objects)/,
    names: /name$|namespaces|containers/,
    patterns: /name$|namespaces|containers/,
  },
  'an Exception from a mutation': {
    clean: own('Exception', {
      mutations: ['defaults'],
      namespaces: ['*'],
      reason: 'r',
      owner: 'o',
      expires: '2099-01-01',
    }),
    read: among(...mutation('defaults')),
    only: /^spec$|mutations/,
  },
  Attestor: {
    schema: ATTESTOR_SCHEMA,
    clean: ATTESTOR,
    // The letter case of a host has no meaning.
    read: (text) => JSON.stringify(among(ROOT)(text)).replace(/registry\.example/gi, 'registry.example'),
    alternatives: ['key'],
    free: /issuer|subject|annotations/,
    names: /name$|images|Repository|Hosts/,
  },
  'an Attestor with a key': {
    clean: own('Attestor', { images: ['registry.example/*'], key, transparencyLog: false }),
    read: among(),
    only: /^spec$|key|Log/,
    names: /key/,
  },
  TrustedRoot: {
    schema: TRUSTED_ROOT_SCHEMA,
    clean: ROOT,
    read: among(ATTESTOR),
    free: /mediaType|rawBytes|start|end/,
  },
  'a policy': { clean: POLICY, read: among(BINDING, PARAM), only: /^(apiVersion|kind|metadata)/ },
  'a binding': { clean: BINDING, read: among(POLICY, PARAM), names: /metadata.name/ },
  'a param': { clean: PARAM, read: among(POLICY, BINDING) },
  'postern.yaml': {
    schema: PROJECT_SCHEMA,
    read: by(PROJECT_SCHEMA),
    clean: {
      store: 'store',
      channel: 'stable',
      policies: ['policies'],
      url: 'https://postern.example',
      certificate: 'tls.crt',
      image: 'postern:1',
      publicKeys: [],
      leakedKeys: [],
      sealingKey: 'key',
      signingKey: 'key.pem',
      prefilter: true,
      mutateFirst: true,
      keepRecords: true,
      rollUps: true,
      timeoutSeconds: 5,
      out: 'clusters',
      name: 'staging',
      branch: 'manifests',
      clusterFolder: 'fleet',
      ownerLabel: 'team',
      help: { url: 'https://example.com', contact: '#platform' },
      clusterDefaults: {
        provider: 'eks',
        labels: { cloud: 'aws' },
        failClosed: false,
        failClosedWithoutProof: false,
        prefilter: true,
        mutateFirst: true,
        timeoutSeconds: 7,
        facts: 'snapshot',
        sender: true,
        audit: true,
        auditExcludes: { namespaces: ['sandbox'], objects: [{ kind: 'Job', namespace: 'ci', name: 'build' }] },
        inventory: true,
        inventoryFields: ['env.value'],
        reports: true,
        secretParams: false,
        service: 'system/postern',
        sourceRanges: ['10.1.0.0/16'],
        excludedNamespaces: ['tools'],
        channel: 'late',
        kubernetes: '1.31',
        celCosts: '1.37',
        localCopy: false,
        pod: POD,
      },
      clusters: {
        prod: {
          context: 'prod',
          provider: 'self-managed',
          labels: { stage: 'prod' },
          failClosed: true,
          prefilter: false,
          mutateFirst: false,
          timeoutSeconds: 10,
          sender: true,
          audit: true,
          auditExcludes: { namespaces: ['sandbox'], objects: [{ kind: 'Job', namespace: 'ci', name: 'build' }] },
          inventory: true,
          inventoryFields: ['env.value'],
          reports: true,
          failClosedWithoutProof: true,
          facts: 'live',
          secretParams: true,
          service: 'postern/postern',
          sourceRanges: ['10.0.0.0/8'],
          excludedNamespaces: ['infra'],
          channel: 'stable',
          kubernetes: '1.30',
          uid: '0b1f6c1e-7a52-4c0e-9d43-5e2a8f7c6d10',
          celCosts: '1.36',
          credentials: [{ token: `sha256-${'0'.repeat(64)}`, key: `ed25519:${'A'.repeat(43)}`, generation: 2 }],
          localCopy: true,
          localCertificate: '-----BEGIN CERTIFICATE-----',
          pod: POD,
        },
      },
    },
    free: /^(name|store|policies|url|branch|certificate|image|out|clusterFolder|ownerLabel|help|s\w+Key)|context|inventoryFields|labels\.|pod\.(annotations|serviceAccountAnnotations|resources\.\w+\.|imagePullSecrets.*name|tolerations.*(key|value)|affinity.*([kK]ey|values\.\d)$|env.*(name|key|value|fieldPath|resource|divisor)$)|localCertificate|credentials.*key|auditExcludes.*(kind|name)$/,
    names:
      /credentials.*token|channel|prod$|service|excludedNamespaces|auditExcludes.*namespace|sourceRanges|kubernetes|uid|priorityClassName|caConfigMap|registry(Identity|AuthSecret)/,
    patterns: /excludedNamespaces|auditExcludes.*namespace/,
  },
  'tests.yaml': {
    schema: TEST_FILE,
    read: by(TEST_FILE, (file) => ({
      ...file,
      time: Date.parse(file.time),
      cluster: parseCluster({ ...file, declared }),
    })),
    clean: {
      policies: ['policy.yaml'],
      cluster: 'prod',
      time: '2027-03-31',
      tests: [],
      namespaces: [],
      params: [],
      access: {},
      images: [],
    },
    free: /policies/,
    names: /time/,
  },
  'a test': {
    schema: TEST,
    read: by(TEST),
    clean: {
      name: 'scales',
      object: {},
      oldObject: {},
      operation: 'UPDATE',
      subResource: 'scale',
      resource: 'deployments',
      namespace: 'shop',
      user: { username: 'jane', groups: ['shop'] },
      dryRun: true,
      options: {},
      raw: true,
      request: {},
      namespaces: [],
      params: [],
      access: {},
      images: [{ image: 'registry.example/api:1', signedBy: [], attestations: [], unavailable: true }],
      expect: {
        allowed: true,
        message: 'many',
        code: 422,
        reason: 'Invalid',
        violations: [],
        warnings: [],
        auditAnnotations: {},
        patched: {},
        object: {},
        unchanged: true,
        idempotent: false,
        error: 'fact',
      },
    },
    free: /^name$|^user|message|reason|error|image$/,
    names: /esource|namespace/,
  },
};

/** Slips that can give another valid name. */
function typos(word, { int }) {
  const at = int(word.length - 1);
  const [before, after] = [word.slice(0, at), word.slice(at + 2)];
  return [
    `${before}${word[at + 1]}${after}`,
    `${before}${word[at + 1]}${word[at]}${after}`,
    `${before}${word[at]}${word.slice(at)}`,
    `${word}s`,
    word.replace('/', '.'),
  ];
}

const malformed = (word) => [
  word.toLowerCase(),
  word.toUpperCase(),
  word[0].toUpperCase() + word.slice(1),
  word[0] + word.slice(1).toLowerCase(),
  word.replace('*', '.*'),
  word.replace('*', '%'),
  word.replace('*', '?'),
  word.replace(/.*\*.*/, '*'),
  `${word},${word}_2`,
  `shop/${word}`,
  word.replace('postern/', 'postern.dev/'),
  word.replace('.dev', '.io'),
  word.replace('.dev', ''),
];

const FREE_KEYS = /labels$|(spec|pod).annotations$|serviceAccountAnnotations$|resources.(requests|limits)$/;

/** Each is `[path, the value with one slip]`. A string in `<<>>` loses its quotes. */
function* slipsIn(value, path, row, dice) {
  const { free = /^$/, names = /^$/, patterns = /^$/ } = row;
  const spellings = (word, mayDiffer, takesPatterns = false) =>
    [
      ...malformed(word),
      ...(takesPatterns ? [] : [word.replace(/[^*]$/, '$&*')]),
      ...(mayDiffer ? [] : typos(word, dice)),
    ].filter((one) => one !== word);
  if (typeof value === 'boolean') yield [path, String(value)];
  if (typeof value === 'string' && value !== '' && !free.test(path))
    for (const word of [...spellings(value, names.test(path), patterns.test(path)), `<<${value}>>`]) yield [path, word];
  if (typeof value !== 'object') return;
  for (const [key, inner] of Object.entries(value)) {
    const below = path ? `${path}.${key}` : key;
    for (const [at, slipped] of slipsIn(inner, below, row, dice))
      yield [at, Array.isArray(value) ? value.with(Number(key), slipped) : { ...value, [key]: slipped }];
    if (Array.isArray(value) || FREE_KEYS.test(path)) continue;
    const { [key]: _, ...rest } = value;
    const keys = [
      ...spellings(key, path === 'clusters'),
      ...(key === 'annotations' && !path.endsWith('pod') ? ['labels'] : []),
    ];
    for (const other of keys) yield [below, { ...rest, [other]: inner }];
    if (Array.isArray(inner) && inner.length > 0) yield [below, { ...rest, [key]: inner[0] }];
    if (inner?.constructor !== Object || Object.keys(inner).length === 0) continue;
    yield [below, { ...rest, [key]: null, ...inner }];
    yield [below, { ...rest, [key]: [inner] }];
  }
}

const textOf = (value) => `---\n${JSON.stringify(value).replace(/"<<(.*?)>>"/, ' $1')}`;

function missingFields({ wrapped, entries = {}, item, value: ofRecord }, value) {
  if (wrapped) return missingFields(wrapped, value);
  const inner = item ?? ofRecord;
  if (inner)
    return Object.keys(value).length === 0 ? [] : missingFields(inner, Object.assign({}, ...Object.values(value)));
  return Object.entries(entries).flatMap(([key, schema]) => (key in value ? missingFields(schema, value[key]) : key));
}

describe.each(Object.entries(DOCUMENTS))('%s', (_, row) => {
  const { schema = {}, clean, read, only = /^/, alternatives = [] } = row;
  it(`has no silent slip (SEED=${SEED})`, () => {
    expect(missingFields(schema, clean), 'add these fields to the clean document').toEqual(alternatives);
    const meant = read(textOf(clean));
    const slips = [...slipsIn(clean, '', row, random(SEED))].filter(([path]) => only.test(path));
    const silent = slips.filter(([, slipped]) => {
      try {
        return !isDeepStrictEqual(read(textOf(slipped)), meant);
      } catch (error) {
        if (error instanceof InputError) return false;
        throw error;
      }
    });
    expect(slips.length).toBeGreaterThan(30);
    const words = (value) => textOf(value).split('"');
    expect(
      silent.map(([path, slipped]) => `${path}: ${words(slipped).filter((word) => !words(clean).includes(word))}`),
    ).toEqual([]);
  });
});

it.each([
  [{ objects: [{ kind: 'Sts', name: 'a' }] }, 'no known kind'],
  [{ objects: [{ kind: 'Service', name: 'a' }] }, 'match no Service'],
  [{ objects: [{ kind: 'ClusterRole', name: 'a' }] }, 'in no namespace'],
  [{ objects: [{ kind: 'Workflow', name: 'a' }], namespaces: ['*'] }, 'only in the namespaces'],
  [{ namespace: ['shop'] }, 'did you mean `namespaces`'],
])('an exception with %j is reported', (spec, message) => {
  expect(() => DOCUMENTS.Exception.read(textOf({ ...EXCEPTION, spec: { ...EXCEPTION.spec, ...spec } }))).toThrow(
    message,
  );
});

it.each([{ 'kubernetes.io/metadata.name': 'Shop' }, { 'kubernetes.io/metadata-name': 'shop' }])(
  'a binding for %j is reported',
  (matchLabels) => {
    const spec = { ...BINDING.spec, matchResources: { namespaceSelector: { matchLabels } } };
    expect(() => DOCUMENTS['a binding'].read(textOf({ ...BINDING, spec }))).toThrow('no namespace');
  },
);

it.each([ATTESTOR, ROOT])('$kind is for all clusters, so a selector is refused', (document) => {
  expect(() =>
    among()(textOf(selecting({ ...document, spec: { ...document.spec, trustedRoot: undefined } }, 'stage=test'))),
  ).toThrow('belongs on a binding');
});
