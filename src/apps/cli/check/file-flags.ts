/** The flags of `check` that go only with files: how charts are rendered, and what is known of the cluster around them. */
import { MISSING_FACTS, type TargetOptions } from '#authoring/check';
import { InputError } from '#engine/diagnostics';
import { dns1123Subdomain } from '#engine/kubernetes';
import type { Arguments, Flag } from '../arguments.ts';

export const FILE_FLAGS = {
  values: { value: 'file', many: true, help: 'with --render: values for the charts, as for `helm template --values`' },
  release: { value: 'name', help: 'with --render: the name of the Helm release' },
  'missing-facts': {
    value: 'mode',
    choices: MISSING_FACTS,
    help: 'the exit code if a policy needs what only the cluster has: `skip` gives 0, and `fail` 3 also for a warning',
  },
} satisfies Readonly<Record<string, Flag>>;

export type FileOptions = Pick<TargetOptions, 'values' | 'release' | 'missingFacts'>;

const OF_CLUSTERS = ['context', 'all', 'selector'] as const;
/** These need a verdict of each policy. */
const OF_WHOLE_VERDICTS = ['outage', 'draft-exceptions'] as const;

/** Reads the flags for checking files. Throws `InputError` for flags that do not go together. */
export function fileOptions(
  args: Arguments<
    | keyof typeof FILE_FLAGS
    | 'cluster-objects'
    | 'render'
    | (typeof OF_CLUSTERS)[number]
    | (typeof OF_WHOLE_VERDICTS)[number]
  >,
): FileOptions {
  const ofChart = (['values', 'release'] as const).find(args.given);
  if (ofChart && !args.given('render')) throw new InputError(`--${ofChart} needs --render`);

  const ofFiles = (['cluster-objects', 'missing-facts'] as const).find(args.given);
  const other = [...OF_CLUSTERS, ...(args.given('missing-facts') ? OF_WHOLE_VERDICTS : [])].find(args.given);
  if (ofFiles && other) throw new InputError(`--${ofFiles} does not go with --${other}`);

  // Helm would run the name as a template.
  const release = args.text('release');
  if (release !== undefined && dns1123Subdomain(release).length > 0)
    throw new InputError(`--release: \`${release}\` is not the name of a Helm release`);

  return {
    release,
    values: args.texts('values'),
    missingFacts: MISSING_FACTS.find((mode) => mode === args.text('missing-facts')),
  };
}
