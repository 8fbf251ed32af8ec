/** `postern lsp`: a language server for policies. Editors start it. */
import type { ExitCode } from '#authoring/output';
import { readProjectDefinitions } from '../project-definitions.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const lsp: Verb = defineVerb({
  name: 'lsp',
  usage: '',
  description: [
    'A language server for the expressions in policies. An editor starts it and talks to it over standard input and output.',
    'docs/guides/testing.md has the settings for VS Code and Neovim.',
  ].join(' '),
  flags: {
    stdio: { help: 'changes nothing; many editors add it' },
    // The library of the protocol reads this one from the command line itself.
    clientProcessId: { value: 'pid', help: 'end when this process has ended' },
  },
  examples: [['postern lsp', 'what an editor starts']],
  async run(_, io): Promise<ExitCode> {
    // Other verbs do not wait for this library to load.
    const { serveEditor } = await import('#apps/lsp/server.ts');
    await serveEditor(io, (folder) => readProjectDefinitions(folder, io));
    return 0;
  },
});
