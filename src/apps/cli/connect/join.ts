/** `postern join`: a cluster makes its own credentials, and Git gets their public halves. */

import { relative } from 'node:path';
import { readPolicies } from '#authoring/check';
import { type ExitCode, type Io, shellCommand } from '#authoring/output';
import { kubectlClient, referenceOf, referenceText } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { declaredIn, type Joined, joinCluster, manifestText, syncCommand, tokenSecretIn } from '#fleet/operations';
import {
  declareFields,
  deliveryTo,
  manifestSourceOf,
  NO_IMAGE,
  namesOf,
  type Project,
  releasedImage,
  tokenVariable,
} from '#fleet/project';
import { PROJECT_CERTIFICATE_DAYS, selfSigned } from '#fleet/project/self-signed.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { readClusterArgument } from './cluster-name.ts';

export const joinFleet: Verb = defineVerb({
  name: 'join',
  usage: '[flags] <cluster>',
  description: [
    'Makes a token and a key in the cluster, and writes their public halves into its file in the project. Commit that file: the',
    'sync of the merge connects the cluster. If the cluster has Flux, it also points Flux at the manifests; otherwise it prints the',
    'commands for Argo CD. It needs access to this cluster, and neither the store nor the signing key. A second run changes nothing.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    context: { value: 'name', help: 'the context of the cluster in your kubeconfig; by default its name' },
    'local-copy': { help: 'run a copy of the function in the cluster, because its API server cannot call out' },
    rotate: { help: 'add a new token and key; the old ones end once the cluster uses these' },
    'take-over': { help: 'join a cluster that belongs to another project' },
    output: {
      short: 'o',
      value: 'format',
      choices: ['text', 'yaml'],
      help: '`yaml` prints the objects instead of applying them, for SOPS or a secret manager',
    },
  },
  examples: [
    ['postern join prod --context prod', 'then commit the file that it writes'],
    ['postern join prod --context prod --rotate', 'somebody may have seen the token'],
  ],
  async run(args, io): Promise<ExitCode> {
    const name = readClusterArgument(args);
    const project = await readChosenProject(args, name);
    const context = args.text('context') ?? declaredIn(project, name)?.context ?? name;
    const image = project.image ?? (await releasedImage(project.folder));
    const isPrinted = args.text('output') === 'yaml';
    const joined = await joinCluster(project, kubectlClient(io, context), {
      name,
      context,
      isPrinted,
      rotates: args.given('rotate'),
      takesOver: args.given('take-over'),
      wantsLocalCopy: args.given('local-copy'),
      source: await manifestSourceOf(project, name, io),
      readView: () => readClusterPolicies(project, name, io),
      now: io.now(),
      certify: (hosts) => selfSigned(hosts, io.now(), PROJECT_CERTIFICATE_DAYS),
    });
    const { observed, objects } = joined;
    if (isPrinted) io.out(manifestText(objects.map((object) => ({ object, comments: [] }))));
    const { path, isChanged } = await declareFields(project, name, joined.fields);
    const file = relative('.', path);
    const delivery = deliveryTo(project.out);
    const nextStep = delivery.kind === 'export' ? 'merge it' : `run ${syncCommand(project, delivery)}`;
    const lines = [
      `${context}: ${observed.server}, Kubernetes ${observed.version}, ${observed.provider}`,
      ...objects.map((one) => `${isPrinted ? 'printed' : 'applied'} ${referenceText(referenceOf(one))}`),
      ...(joined.isStillRotating ? ['no new rotation was started, because the webhooks still use the old token'] : []),
      ...(joined.replaces
        ? [`after the merge, this cluster takes the place of the one with the uid ${joined.replaces}`]
        : []),
      ...(joined.isReusing ? [REUSE_HINT] : []),
      isChanged ? `wrote ${file}, which has no secret: commit it, and ${nextStep}` : `${file} is up to date`,
      ...(delivery.kind === 'export' ? controllerLines(project, name, context, joined) : []),
      ...joined.otherNames.map((other) => otherNameWarning(name, other)),
      ...(observed.provider === 'aks' && !joined.fields.localCopy ? [AKS_HINT] : []),
      ...(image === undefined ? [NO_IMAGE_HINT] : []),
    ];
    (isPrinted ? io.err : io.out)(`${lines.join('\n')}\n`);
    return 0;
  },
});

/** Compiles the project's policies for one cluster. It says why if that fails, and returns `undefined`. */
async function readClusterPolicies(project: Project, cluster: string, io: Io): Promise<CompiledPolicies | undefined> {
  try {
    const { compiled } = await readPolicies(project.policies, { exclude: [], declared: project.clusters }, io);
    return viewOf(compiled, { cluster, labels: declaredIn(project, cluster)?.labels, now: io.now() });
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    io.err(`warning: cannot draft an exception: ${error.message}\n`);
    return undefined;
  }
}

const REUSE_HINT =
  "kept the key and the token that the cluster's webhooks use; if they may have leaked, delete those webhooks and the cluster's entry, and join again";
const AKS_HINT =
  'warning: the API server of AKS calls only webhooks inside its cluster: run this again with --local-copy';
const NO_IMAGE_HINT = `warning: the cluster gets no sender (postern's Pod), so \`postern status\` cannot verify it from elsewhere: ${NO_IMAGE}`;

/** Words the warning that the cluster which has joined as `name` is also in the project as `other`. */
function otherNameWarning(name: string, other: string): string {
  return `warning: \`${other}\` in the project has the same uid or context as \`${name}\`, and a cluster can have only one name. If \`${name}\` replaces it, remove \`${other}\`. If you meant another cluster, remove \`${name}\`, and run this again with that cluster's --context`;
}

function controllerLines(
  project: Project,
  name: string,
  context: string,
  { flux, anonymousUrl, tokenNamespace, fields }: Joined,
): readonly string[] {
  if (flux === 'own')
    return ['Flux has a Kustomization or GitRepository `postern` that postern did not make; it stays as it is'];
  if (flux === 'no-source')
    return [
      'warning: Flux is not set up, because the project has no Git remote `origin` on a server: add it, and run this again',
    ];
  if (flux === 'applied')
    return anonymousUrl === undefined
      ? []
      : [
          'If the repository is private, give Flux a deploy key, and run this again:',
          `  ${shellCommand(['flux', '--context', context, 'create', 'secret', 'git', 'postern', '--url', anonymousUrl])}`,
        ];
  const field = `jsonpath={.data.${tokenVariable(fields.credentials?.at(-1))}}`;
  const readToken = shellCommand([
    'kubectl',
    '--context',
    context,
    '-n',
    tokenNamespace,
    'get',
    'secret',
    tokenSecretIn(tokenNamespace).name,
    '-o',
    field,
  ]);
  return [
    'After the merge, run this where Argo CD runs. CLUSTER_SECRET is the name of its Secret for this cluster (docs/guides/gitops.md):',
    `  TOKEN=$(${readToken} | base64 -d)`,
    '  kubectl -n argocd annotate secret "$CLUSTER_SECRET" --overwrite postern-token="$TOKEN"',
    `  kubectl -n argocd label secret "$CLUSTER_SECRET" --overwrite ${namesOf(project.name).id}/cluster=${name}`,
    'For the first cluster, also apply the ApplicationSet. REPO_URL is this repository as Argo CD knows it:',
    '  sed "s|repoURL: .*|repoURL: $REPO_URL|" postern/argo-cd.yaml | kubectl apply -f -',
  ];
}
