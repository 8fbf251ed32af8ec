/** `docs/reference/policies.md`: one table of the shipped policies, which links to their READMEs. */
import { byCategory, type ShippedPolicy } from './shipped.ts';

const INTRODUCTION = `# Shipped policies

<!-- Made by \`npm run docs\` from the folders in policies/. -->

These policies come with postern. \`postern add <policy>\` copies one into your project, and \`postern catalog\` searches them. Before you enforce a policy, read its README: that has the settings, the names of the checks, the ways around the policy, and ready exceptions for operators that the policy would stop.

- **A validating policy begins with warnings,** which also go to the audit log. \`postern add <policy> --enforce\` makes it deny, by merging \`deny.yaml.off\` into its binding. The binding keeps its name, so a denial is not repeated as a warning. A mutating policy changes objects from the start. Most only fill in what an author has left out, but \`image-mirror\` and \`image-pinning\` rewrite the image.
- **A rule for Pods only warns about their workload,** such as a Deployment, unless you [deny workloads too](../guides/exceptions.md#deny-workloads-too).
- **Existing objects keep working.** An update passes if it does not touch what the policy is about. [A restore from a backup](../guides/exceptions.md#restore-a-backup) creates objects anew, so the policy checks them.
- **Settings are in \`params.yaml\`,** which postern publishes together with the policy. Do not apply that file to a cluster, unless you run the policy natively.
- **\`postern add --update\` brings fixes to your copies,** and [keeps your edits](../operate/upgrade.md#update-shipped-policies).

Each policy has its category, severity and [controls of standards](../guides/standards.md) as annotations, for your own reports. The controls are model-labelled, and CIS numbers are those of the CIS Kubernetes Benchmark 1.12.

postern runs each policy for every supported cluster. A cluster can also run one natively, from the version in the annotation \`postern/kubernetes\` on, unless it needs postern's look-ups or [verifies images](../guides/images.md): run \`kubectl apply -f policies/<policy>\`. In such a cluster, do not delete the last policy that has settings. The API server of 1.36 would stop noticing changes of ConfigMaps until it restarts.
`;

export function policiesPage(policies: readonly ShippedPolicy[]): string {
  const rows = byCategory(policies).flatMap(([, members]) => members.map(row));
  return [INTRODUCTION, '| Category | Policy | What it does |', '|---|---|---|', ...rows, ''].join('\n');
}

function row({ category, name, readme }: ShippedPolicy): string {
  return `| ${category} | [${name}](../../policies/${name}/README.md) | ${readme.What.replaceAll('|', '\\|')} |`;
}

/** A Markdown table with what the policy denies and what to write instead, or with what it changes. */
export function exampleTable({ kind, before, after }: ShippedPolicy): string {
  const [left, right] = kind === 'MutatingAdmissionPolicy' ? ['changes', 'into'] : ['denied', 'write instead'];
  return `| ${left} | ${right} |\n|---|---|\n| ${code(before)} | ${code(after)} |`;
}

/** Text as code in a cell of a table. */
function code(text: string): string {
  return `\`${text.replaceAll('|', '\\|')}\``;
}
