/** `postern inspect`: shows the policies of a bundle and the facts that they need. */

import { type ExitCode, type Io, paint } from '#authoring/output';
import { lowestVersion } from '#compiler/compile';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, type FactRequirements, loadPolicies, requirements } from '#engine/policy';
import { plural } from '#engine/values';
import { existingChannel, fetchBundle, type OpenBundle } from '#fleet/operations';
import { openProjectStore, projectOfStore } from '#fleet/project';
import { bundleFormatOf } from '#runtime/bundle';
import { lookupText } from '#runtime/facts';
import type { Arguments } from './arguments.ts';
import { openBundleFile } from './bundle-file.ts';
import { PROJECT_FLAG, readChosenProject } from './project-flag.ts';
import { defineVerb, type Verb } from './verb.ts';

export const inspect: Verb = defineVerb({
  name: 'inspect',
  usage: '[flags] [<bundle>]',
  description: 'Prints the policies of a bundle with their bindings, and which facts of a cluster they need.',
  flags: {
    project: PROJECT_FLAG,
    store: {
      value: 'store',
      help: 'a folder or bucket, instead of that of the project; the default channel is `stable`',
    },
    channel: { value: 'name', help: 'show the bundle of this channel; by default that of postern.yaml' },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [
    ['postern inspect policies.json.gz', 'a bundle in a file'],
    ['postern inspect', 'the live bundle'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [path, ...more] = args.paths;
    if (more.length > 0 || (path !== undefined && (args.given('channel') || args.given('store'))))
      throw new InputError('give one bundle, or --channel');
    const opened = path === undefined ? await liveBundle(args, io) : await openBundleFile(path);
    const set = loadPolicies(opened.bundle.compiled);
    if ('error' in set) throw new InputError(`the engine refuses the bundle: ${set.error}`);
    const described = describe(opened, requirements(set));
    if (args.text('output') === 'json') io.out(`${JSON.stringify(described, null, 2)}\n`);
    else print(described, io);
    return 0;
  },
});

async function liveBundle(args: Arguments<'channel' | 'project' | 'store'>, io: Io): Promise<OpenBundle> {
  const address = args.text('store');
  const project = await (address === undefined
    ? readChosenProject(args)
    : projectOfStore(address, args.text('project'), io));
  const channel = args.text('channel') ?? (address === undefined ? project.channel : 'stable');

  const store = await openProjectStore(project, io);
  return fetchBundle(store, (await existingChannel(store, channel)).channel.digest);
}

interface Described {
  readonly digest: string;
  readonly bytes: number;
  readonly format: number;
  readonly kubernetes: string;
  readonly source?: string;
  readonly policies: readonly DescribedPolicy[];
  readonly params: readonly string[];
  readonly facts: FactRequirements;
}

interface DescribedPolicy {
  readonly kind: 'ValidatingAdmissionPolicy' | 'MutatingAdmissionPolicy';
  readonly name: string;
  readonly failurePolicy: string;
  /** The lowest version of Kubernetes that could evaluate the policy itself. */
  readonly kubernetes: string;
  readonly expressions: number;
  readonly bindings: readonly { readonly name: string; readonly validationActions?: readonly string[] }[];
}

function describe({ bundle, digest, bytes }: OpenBundle, facts: FactRequirements): Described {
  const { compiled, source } = bundle;
  return {
    digest,
    bytes: bytes.byteLength,
    format: bundleFormatOf(bundle.compiled),
    kubernetes: compiled.kubernetes,
    ...(source === undefined ? {} : { source }),
    policies: policiesOf(compiled),
    params: compiled.params.map(nameOf),
    facts,
  };
}

function policiesOf({ validating, mutating }: CompiledPolicies): readonly DescribedPolicy[] {
  return [
    ...mutating.map((policy) => ({
      kind: 'MutatingAdmissionPolicy' as const,
      name: policy.name,
      failurePolicy: policy.failurePolicy,
      kubernetes: `1.${lowestVersion(policy).minor}`,
      expressions: policy.mutations.length + policy.variables.length + policy.matchConditions.length,
      bindings: policy.bindings.map(({ name }) => ({ name })),
    })),
    ...validating.map((policy) => ({
      kind: 'ValidatingAdmissionPolicy' as const,
      name: policy.name,
      failurePolicy: policy.failurePolicy,
      kubernetes: `1.${lowestVersion(policy).minor}`,
      expressions:
        policy.validations.length +
        policy.validations.filter(({ messageExpression }) => messageExpression).length +
        policy.auditAnnotations.length +
        policy.variables.length +
        policy.matchConditions.length,
      bindings: policy.bindings.map(({ name, validationActions }) => ({ name, validationActions })),
    })),
  ];
}

function nameOf(param: CompiledPolicies['params'][number]): string {
  const metadata = param['metadata'] as { readonly namespace?: string; readonly name?: string } | undefined;
  const { namespace, name = '' } = metadata ?? {};
  return `${String(param['kind'])} ${namespace ? `${namespace}/` : ''}${name}`;
}

function print(described: Described, io: Io): void {
  const { digest, bytes, format, kubernetes, source, policies, params, facts } = described;
  io.out(
    `${digest}\n${bytes} bytes, format ${format}, as Kubernetes ${kubernetes} decides${source ? `\nsource ${source}` : ''}\n\n`,
  );
  for (const { kind, name, failurePolicy, kubernetes: since, expressions, bindings } of policies) {
    const facets = `failurePolicy ${failurePolicy}, ${plural(expressions, 'expression')}, native since Kubernetes ${since}`;
    io.out(`${paint(io, 'bold', name)}  ${kind}, ${facets}\n`);
    for (const { name: binding, validationActions } of bindings) {
      io.out(`  ${binding}${validationActions ? `  ${validationActions.join(', ')}` : ''}\n`);
    }
    if (bindings.length === 0) io.out(`  ${paint(io, 'yellow', 'no binding: does nothing')}\n`);
  }
  const list = (title: string, items: readonly string[]): void =>
    io.out(items.length === 0 ? `\n${title}: none\n` : `\n${title}:\n${items.map((item) => `  ${item}\n`).join('')}`);
  if (params.length > 0) list('params inside', params);
  const needed = [
    ...(facts.namespaces ? ['the namespaces of requests'] : []),
    ...facts.paramKinds.map(({ apiVersion, kind }) => `${apiVersion} ${kind} objects`),
    ...(facts.lookups ?? []).map(
      (one) => `${lookupText(one)}: ${one.fields.map((path) => path.join('.')).join(', ') || 'names'}`,
    ),
    ...facts.access.map((policy) => `access reviews, for ${policy}`),
  ];
  list('facts that it may ask for', needed);
}
