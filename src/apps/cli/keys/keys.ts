/** `postern keys`: lists the trusted signing keys, and changes them. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { FLEET_FLAGS } from '../fleet-flags.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { addKey } from './add.ts';
import { listKeys } from './list.ts';
import { removeKey } from './remove.ts';
import { resign } from './resign.ts';

/** The actions that take each flag. The list has no name. */
const ACTIONS_OF_FLAG: readonly (readonly ['output' | 'dry-run' | 'deployed' | 'leaked', readonly string[]])[] = [
  ['output', ['']],
  ['dry-run', ['resign']],
  ['deployed', ['resign', 'add']],
  ['leaked', ['remove']],
];

export const keys: Verb = defineVerb({
  name: 'keys',
  usage: '[add [<key>] | resign | remove <key>] [flags]',
  description: [
    'Lists each trusted signing key, who trusts it, and what still needs it. Exit code 1: no trusted key has signed some document.',
    'To change the signing key, `add` a key, deploy the function, `resign` with the new key, and `remove` the old one.',
    '`add` makes a key, or takes an existing one, also in AWS KMS or behind POSTERN_SIGNING_COMMAND.',
    '`add` and `remove` edit postern.yaml and the settings of the function.',
    '`resign` signs again what other trusted keys have signed, and changes no content. docs/operate/keys.md has the steps.',
  ].join(' '),
  flags: {
    project: FLEET_FLAGS.project,
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'the format of the list' },
    'dry-run': { help: 'for `resign`: show what it would sign, and change nothing' },
    deployed: {
      help: 'if this machine cannot ask the function: confirm that it trusts the key (`resign`), or has this version (`add`)',
    },
    leaked: { help: 'for `remove`: give up what the key has signed, so that the next sync writes it anew from Git' },
  },
  examples: [
    ['postern keys add', 'make a key, and trust it'],
    ['postern keys add awskms:///alias/postern', 'trust a key in AWS KMS'],
    ['postern keys resign', 'with the new key, once the function is deployed'],
    ['postern keys remove ed25519:…', 'stop trusting the old key'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [action = '', key, ...more] = args.paths;
    const takesKey = action === 'add' || action === 'remove';
    if (!['', 'add', 'resign', 'remove'].includes(action) || more.length > 0 || (key !== undefined && !takesKey))
      throw new InputError('write `keys`, `keys add [<key>]`, `keys resign` or `keys remove <key>`');

    // A `--dry-run` that was ignored would change files.
    for (const [flag, actions] of ACTIONS_OF_FLAG) {
      const commands = actions.map((name) => `\`${`postern keys ${name}`.trim()}\``).join(' and ');
      if (args.given(flag) && !actions.includes(action)) throw new InputError(`--${flag} is only for ${commands}`);
    }

    if (action === 'add') return addKey(args, key, io);
    if (action === 'resign') return resign(args, io);
    return action === 'remove' ? removeKey(args, key, io) : listKeys(args, io);
  },
});
