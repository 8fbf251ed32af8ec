/** `docs/reference/policies.md`: what each policy denies, and what to write instead. */
import { byCategory, type ShippedPolicy } from './shipped.ts';

const INTRODUCTION = `# Policies

<!-- Made by \`npm run docs\` from the folders in policies/. -->

\`postern add <policy>\` copies one of these into your repository, \`postern catalog\` lists them. A cluster takes each folder as it
is, too: \`kubectl apply -f policies/<policy>\`. Those that [verify images](../guides/images.md) need the function.

- **They begin with warnings.** \`binding.yaml\` warns whoever breaks the rule, and writes it into the audit log. Nothing is denied.
- **Then they deny.** \`postern add <policy> --enforce\` merges \`deny.yaml.off\` into \`binding.yaml\`; \`--deny\` copies a policy that way. The binding keeps its name, so
  in a cluster \`kubectl apply\` replaces it too, and a denial is not repeated as a warning.
- **Workloads warn of their Pods.** A new or changed template whose Pods will be denied gets a warning. An update of a workload is
  denied for a rule about Pods only with [--workloads](../guides/exceptions.md#deny-workloads-too).
- **Older objects keep working.** An update that does not touch what a policy is about passes. [A restore](exceptions.md#restore-a-backup) creates them again.
- **Each policy has limits.** Its "Exceptions" name the ways around it that stay open, and the ordinary work that it stops.
- **Operators create objects that no chart shows.** Where a policy stops a common one, such as cert-manager's solver, the link
  "More about" below that policy leads to the setting or a ready exception.
- **To update your copies,** run \`postern add --update\`. [It keeps your edits](../operate/upgrade.md#update-shipped-policies).
- **Settings** are in \`params.yaml\`, a ConfigMap with the policy's name in \`kube-system\`, where only administrators can change it.
- **Do not delete the last policy with settings** from a cluster that runs policies itself: its API server (seen in 1.36) does not
  notice changes of ConfigMaps after that, until it restarts. postern does.
- **Mutating policies** change objects from the start. They never change what an author has set.
- **Category, severity, controls and other standards** are annotations of each policy, for your own reports.

CIS numbers are those of the CIS Kubernetes Benchmark 1.12. Which policy serves which control is model-labelled;
[the guide to standards](../guides/standards.md) shows what your project covers. "Kubernetes" is the first version that can run the policy itself; postern
runs it for clusters of any version.
`;

export function policiesPage(policies: readonly ShippedPolicy[]): string {
  const categories = byCategory(policies);
  const contents = categories.map(
    ([category, members]) => `| ${category} | ${members.map(({ name }) => `[${name}](#${name})`).join(', ')} |`,
  );
  const sections = categories.flatMap(([category, members]) => [`## ${category}`, ...members.map(section)]);
  return `${[INTRODUCTION, ['| | |', '|---|---|', ...contents, ''].join('\n'), sections.join('\n\n')].join('\n')}\n`;
}

function section(policy: ShippedPolicy): string {
  const { name, severity, standards, kubernetes, readme } = policy;
  return `### ${name}

${readme.What}

${exampleTable(policy)}

${readme.Why}

- Set: ${readme.Set}
- Exceptions: ${readme.Exceptions}
- Severity ${severity}. ${standards}. Kubernetes ${kubernetes}.
- [More about ${name}](../../policies/${name}/README.md)`;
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
