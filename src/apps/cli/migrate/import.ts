/** `postern import`: native policies out of those of Kyverno and Gatekeeper. */

import type { ExitCode } from '#authoring/output';
import { declareTimeout } from '#fleet/project';
import { runImport } from '#importer';
import { defineVerb, type Verb } from '../verb.ts';

const TIMEOUT_COMMENT = 'As long as Kyverno waited for registries. `postern import` has set this.';

export const importPolicies: Verb = defineVerb({
  name: 'import',
  summary: 'take over the policies of Kyverno, Gatekeeper or the API server',
  usage: '[flags] <file|folder|->... | --context <name>',
  description: [
    'Translates the policies of Kyverno, and the constraints (Rego or CEL) and mutators of Gatekeeper, with their exemptions and tests.',
    'Native policies are copied with their bindings and params.',
    'What has no exact translation is left out, with its place and the reason. Exit code 1: something is left out.',
  ].join(' '),
  flags: {
    out: { value: 'folder', help: 'write a folder for each policy here, instead of YAML to standard output' },
    context: { value: 'name', help: 'read the policies of this cluster; if you also give files, read only its CRDs' },
    warn: { help: 'for a trial beside the old engine: warn instead of denying, and write no mutations' },
  },
  examples: [
    ['postern import --context prod --out policies', 'can the old engine go?'],
    ['postern import kyverno/ crds/ --out policies', 'a repository, with its tests'],
  ],
  async run(args, io): Promise<ExitCode> {
    const options = {
      paths: args.paths,
      context: args.text('context'),
      out: args.text('out'),
      warn: args.given('warn'),
      keepTimeout: (out: string, seconds: number) => declareTimeout(out, seconds, TIMEOUT_COMMENT),
    };
    return (await runImport(options, io)) ? 0 : 1;
  },
});
