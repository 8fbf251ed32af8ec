/** What a new project for Flux or Argo CD has, and the steps from there to a first denial. */
import { shellCommand } from '#authoring/output';
import { namesOf } from '#fleet/project';
import { HOOKS_FILE } from './application-check.ts';
import { ROOT_PIPELINE } from './ci/gitlab-root.ts';
import { CI_SYSTEMS, workflowPath } from './ci/systems.ts';
import { clusterNameForContext } from './project-file.ts';
import { fromRoot, type ProjectValues, type SetupStep } from './values.ts';

/** The default folder for manifests. `clusters` is where `flux bootstrap` usually keeps a team's own. */
export const OUT = 'postern-clusters';

/** The folder with one file for each cluster. */
export function clusterFolderBeside(out: string): string {
  return out.split('/')[0] === 'fleet' ? 'clusters' : 'fleet';
}

/** Git keeps no empty folder. */
export const CLUSTERS_README = 'One file for each cluster. `postern join <name> --context <context>` writes it.\n';

const LABEL = 'postern/enforce';

/** Unlike latest-tag it has `failurePolicy: Fail`, so its violators are refused in an outage too. */
export const DENYING_POLICY = 'policies/privileged-containers';

/** A first denial that harms no workload. */
export const FIRST_BINDING = `# Denies only for objects with this label, so that you can see a denial. binding.yaml warns for all others.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: privileged-containers-enforced
spec:
  policyName: privileged-containers
  validationActions: ["Deny"]
  matchResources:
    objectSelector:
      matchLabels: {${LABEL}: "true"}
`;

/** The steps after those of the platform. `isInRepository` is false for a folder that the setup makes a repository of. */
export function gitOpsSteps(values: ProjectValues, isInRepository: boolean, context = 'prod'): readonly SetupStep[] {
  const { ci, subfolder } = values;
  const rootFiles = [...(ci === 'gitlab' ? [ROOT_PIPELINE] : []), HOOKS_FILE];
  const outerFiles = [workflowPath(values), ...rootFiles.map((name) => fromRoot(subfolder, name))];
  // An API server of AKS calls only webhooks inside its cluster.
  const joinFlags = values.address.scheme === 'azblob' ? ['--local-copy'] : [];

  const published: readonly SetupStep[] = isInRepository
    ? [
        [`git push origin HEAD:refs/heads/add-${namesOf(values.name).id}`, ''],
        [undefined, `open a ${CI_SYSTEMS[ci].proposal} for that branch, and merge it: the workflow syncs`],
      ]
    : [[shellCommand(['git', 'push', 'origin', `HEAD:${values.defaultBranch}`]), 'the workflow syncs']];

  return [
    [
      shellCommand(['postern', 'join', clusterNameForContext(context), '--context', context, ...joinFlags]),
      'for each cluster, with its name and its context in your kubeconfig',
    ],
    [shellCommand(['git', 'add', '.', ...(subfolder ? outerFiles : [])]), 'Git gets no private key'],
    ["git commit --message 'Add postern'", ''],
    ...published,
    [
      `${shellCommand(['kubectl', '--context', context])} run web --image=nginx:1.29 --privileged --labels=${LABEL}=true --dry-run=server`,
      'once Flux or Argo CD has applied the manifests, this is denied; the first policy only warns about Pods without this label',
    ],
  ];
}
