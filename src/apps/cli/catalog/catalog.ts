/** `postern catalog`: lists the policies that ship with postern. */

import {
  byCategory,
  policiesPage,
  readShippedPolicies,
  type ShippedPolicy,
  STANDARDS,
  standardNamed,
} from '#authoring/catalog';
import { COLUMNS, type ExitCode, paint, wrap } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { CLUSTER_FLAG } from '../cluster-flag.ts';
import { PROJECT_FLAG } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { reportStandard } from './standard-report.ts';

export const catalog: Verb = defineVerb({
  name: 'catalog',
  usage: '[flags] [word]...',
  description: [
    'Lists the policies by category, with what each one wants. With words, only those policies whose name, category,',
    'severity, standards or text has all of them. docs/reference/policies.md shows them with examples. With --standard, it lists the',
    'controls of a standard instead: those that your project denies, warns about or lacks, and those that admission cannot enforce.',
  ].join(' '),
  flags: {
    standard: { value: 'name', help: `what the project covers of ${STANDARDS.map(({ id }) => id).join(', ')}` },
    project: PROJECT_FLAG,
    cluster: CLUSTER_FLAG,
    output: { short: 'o', value: 'format', choices: ['text', 'json', 'markdown'], help: 'format of the list' },
  },
  examples: [
    ['postern catalog', 'all policies'],
    ['postern catalog ingress', 'policies for Ingresses'],
    ['postern catalog CIS high', 'serious findings of the CIS benchmark'],
    ['postern catalog --standard cis', 'which controls of the CIS benchmark does my project lack?'],
  ],
  async run(args, io): Promise<ExitCode> {
    const standard = args.text('standard');
    if (standard !== undefined) {
      if (args.paths.length > 0) throw new InputError('give either words or --standard');
      await reportStandard(standardNamed(standard), args, io);
      return 0;
    }
    if (args.text('cluster') !== undefined) throw new InputError('--cluster needs --standard');
    const words = args.paths.map((word) => word.toLowerCase());
    const policies = (await readShippedPolicies(io)).filter((policy) => {
      const text = searchedText(policy);
      return words.every((word) => text.includes(word));
    });
    if (policies.length === 0) throw new InputError(`no policy has \`${args.paths.join(' ')}\``);
    const output = args.text('output');
    if (output === 'json') io.out(`${JSON.stringify(policies, null, 2)}\n`);
    else if (output === 'markdown') io.out(policiesPage(policies));
    else {
      const width = Math.max(...policies.map(({ name }) => name.length)) + 2;
      for (const [category, members] of byCategory(policies)) {
        io.out(`${paint(io, 'bold', category)}\n`);
        for (const { name, readme } of members) {
          const lines = wrap(plain(readme.What), COLUMNS - width - 2);
          io.out(lines.map((line, index) => `  ${(index === 0 ? name : '').padEnd(width)}${line}\n`).join(''));
        }
      }
      io.out('\n`postern add <policy>` copies one into your repository.\n');
    }
    return 0;
  },
});

/** Joins the values of a policy's fields, in lower case. `standards` has its `controls` in words. */
function searchedText({ controls: _, readme, ...fields }: ShippedPolicy): string {
  return [...Object.values(fields), ...Object.values(readme)].join('\n').toLowerCase();
}

/** Markdown without links and marks. */
function plain(markdown: string): string {
  return markdown.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1').replaceAll('`', '');
}
