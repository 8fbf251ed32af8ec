/** The page of each shipped policy, made from its folder. On the site it takes the place of the folder's README. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeFragment } from '#apps/console/link.ts';
import { exampleTable } from '#authoring/catalog/page.ts';
import type { ShippedPolicy } from '#authoring/catalog/shipped.ts';
import type { Example } from '../../src/apps/console/page/examples.tsx';
import { capitalized, codeBlock } from './markdown.ts';

/** The pages by the path of the README that each replaces. */
export async function policyPages(
  root: string,
  shipped: readonly ShippedPolicy[],
  examples: readonly Example[],
): Promise<Map<string, string>> {
  const pages = new Map<string, string>();
  for (const policy of shipped) {
    const folder = `policies/${policy.name}`;
    const link = await playgroundLink(policy, examples);
    pages.set(`${folder}/README.md`, policyPage(join(root, folder), policy, link));
  }
  return pages;
}

/** A link that opens the policy with the first request of its tests that it denies or changes. */
async function playgroundLink({ name }: ShippedPolicy, examples: readonly Example[]): Promise<string> {
  const example = examples.find((candidate) => candidate.name === name);
  if (!example?.requests[0]) throw new Error(`policies/${name} has no test that the playground can show`);

  const { name: _, ...request } = example.requests[0];
  const fragment = await encodeFragment({ cluster: example.cluster, ...request });
  // With a target, VitePress leaves the link to the browser.
  return `<a href="../../playground/index.html#${fragment}" target="_self">Open it in the playground</a>`;
}

function policyPage(folder: string, policy: ShippedPolicy, playground: string): string {
  const { name, readme, category, severity, standards, kubernetes } = policy;
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8').replaceAll('\r\n', '\n');
  const shown = (...files: string[]): string[] =>
    files.filter((file) => existsSync(join(folder, file))).map((file) => codeBlock('yaml', `# ${file}\n${read(file)}`));

  // The README's last item says how to enforce or stop the policy. Sections of its own can follow.
  const [, lastTitle, lastText = '', sections = ''] =
    /^- \*\*(From Warn to Deny|To stop it):\*\* (.+)\n([\s\S]*)/m.exec(read('README.md')) ?? [];

  const whereItRuns = read('README.md').includes('Only the function can run this policy')
    ? 'It cannot run as a native policy.'
    : `postern runs it for clusters of any version. As a native policy it needs Kubernetes ${kubernetes}.`;

  const blocks = [
    `# ${name}`,
    readme.What,
    exampleTable(policy),
    readme.Why,
    `${playground}, or copy it into your project:`,
    codeBlock('sh', `postern add ${name}`),
    '## Settings',
    capitalized(readme.Set),
    ...shown('params.yaml', 'attestor.yaml'),
    '## Exceptions and known gaps',
    capitalized(readme.Exceptions),
    `## ${lastTitle}`,
    capitalized(lastText),
    sections.trim(),
    '## Classification',
    [
      `- Category: ${category}. Severity: ${severity}.`,
      `- [Standards](../../docs/guides/standards.md), model-labelled: ${standards}.`,
      `- ${whereItRuns}`,
    ].join('\n'),
    '## Source',
    ...shown('policy.yaml', 'binding.yaml'),
  ];
  return `${blocks.join('\n\n')}\n`;
}
