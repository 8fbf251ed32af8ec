/** `postern verify`: reads everything in the store as a function would. */

import type { ExitCode } from '#authoring/output';
import { openFleet, signStore, verifyStore } from '#fleet/operations';
import { printFindings } from '../checks.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const verify: Verb = defineVerb({
  name: 'verify',
  usage: '[flags]',
  description: [
    'Reads all channels with their bundles, and all clusters with their facts, as the function reads them. It checks the',
    'signatures, the digests, and that every policy can run. Exit code 1: something cannot be used.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    sign: { help: 'first sign the documents that have no signature: once, for an unsigned store' },
  },
  examples: [['postern verify', 'after a change of keys, or when somebody had access to the bucket']],
  async run(args, io): Promise<ExitCode> {
    const fleet = await openFleet(await readChosenProject(args), io);
    for (const key of args.given('sign') ? await signStore(fleet) : []) io.out(`signed ${key}\n`);
    const findings = await verifyStore(fleet);
    printFindings(findings, io);
    return findings.every(({ result }) => result === 'ok') ? 0 : 1;
  },
});
