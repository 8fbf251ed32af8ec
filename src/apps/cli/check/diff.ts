/** `postern diff`: which objects two sets of policies judge differently. */

import { COMPARISON_REPORTS, comparePolicySets, type JudgePolicies, openTargets } from '#authoring/check';
import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { CLUSTER_FLAG } from '../cluster-flag.ts';
import { KUBERNETES_FLAG } from '../kubernetes-version.ts';
import { PROJECT_FLAG } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { judgingCluster } from './judging-cluster.ts';
import { policySetNamed } from './policy-source.ts';
import { isOutputPublic, TARGET_FLAGS, targetOptions } from './targets.ts';

export const diffVerb: Verb = defineVerb({
  name: 'diff',
  usage: '[flags] <old> <new> --over <file|folder|->... | --context <name>',
  description: [
    'Judges the same objects by two sets of policies, and shows those with another result. A set is a file or folder of',
    'policies, a bundle (*.gz), or a channel of the project (channel:stable). Exit code 1: at least one object changes.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    kubernetes: KUBERNETES_FLAG,
    cluster: CLUSTER_FLAG,
    over: { value: 'path', many: true, help: 'manifests to judge; `-` is standard input' },
    ...TARGET_FLAGS,
    output: {
      short: 'o',
      value: 'format',
      choices: ['text', 'markdown', 'json'],
      help: 'format of the report; markdown is for pull requests',
    },
  },
  examples: [
    ['postern diff channel:stable policies/ --context prod', 'what would this publish change in a cluster?'],
    ['postern diff old/ new/ --over deploy/ -o markdown', 'a comment for a pull request'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [before, after, ...more] = args.paths;
    if (before === undefined || after === undefined || more.length > 0)
      throw new InputError('give two sets of policies, and the objects with --over or --context');
    const { kubernetes, enforced } = await judgingCluster(args, io);
    const options = targetOptions(args, args.texts('over'), io);
    const read = async (name: string): Promise<JudgePolicies> => {
      const set = await policySetNamed(name, args, kubernetes, io);
      return { ...set, compiled: enforced(set.compiled), withoutDetails: isOutputPublic(args, options.cluster) };
    };
    const [old, current] = [await read(before), await read(after)];
    const targets = await openTargets(options, [old.compiled, current.compiled], io);
    const comparison = await comparePolicySets(targets, old, current, io);
    const output = args.text('output');
    io.out(COMPARISON_REPORTS[output === 'markdown' || output === 'json' ? output : 'text'](comparison, io));
    return comparison.exitCode;
  },
});
