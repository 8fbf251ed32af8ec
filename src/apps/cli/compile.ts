/** `postern compile`: makes a bundle of policies, bindings, params and custom resource definitions. */

import { compileSources, readManifests, writeWhole } from '#authoring/files';
import { withTestedMutations } from '#authoring/lint';
import { type ExitCode, type Io, plain, printDiagnostics } from '#authoring/output';
import { namesWithoutNamespaces } from '#compiler/compile/exceptions/missing-namespaces.ts';
import type { Manifest } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import { allPolicies } from '#engine/policy';
import { plural } from '#engine/values';
import { type BundleToPublish, makeMove, openFleet } from '#fleet/operations';
import { projectOfStore, requireSubmodules } from '#fleet/project';
import { encodeBundle } from '#runtime/bundle';
import { isSecret } from '#runtime/facts';
import type { Arguments } from './arguments.ts';
import { EXCLUDE_FLAG } from './exclude-flag.ts';
import { OVERRIDE_FLAGS, type OverrideFlag, overridesOf } from './fleet/override-flags.ts';
import { clusterLines } from './fleet/remaining-steps.ts';
import { KUBERNETES_FLAG } from './kubernetes-version.ts';
import { PROJECT_FLAG, policyPaths } from './project-flag.ts';
import { defineVerb, type Verb } from './verb.ts';

export const compileVerb: Verb = defineVerb({
  name: 'compile',
  usage: '[flags] [<file|folder|->...]',
  description: [
    'Reads ValidatingAdmissionPolicies, MutatingAdmissionPolicies, their bindings, param objects and',
    'CustomResourceDefinitions, and reports every error with its place in the YAML. Without errors it writes the',
    'bundle. The same input gives the same bytes on every machine. Without --out it only checks, without a path it reads the',
    'policies of the project.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    kubernetes: KUBERNETES_FLAG,
    out: { value: 'file', help: 'write the bundle to this file; `-` is standard output' },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
    publish: {
      value: 'store',
      help: 'publish to this folder or bucket without running tests; `postern publish` runs them',
    },
    channel: { value: 'name', help: 'with --publish: the channel; default `stable`' },
    ...OVERRIDE_FLAGS,
    exclude: EXCLUDE_FLAG,
    quiet: { short: 'q', help: 'print only errors and warnings' },
  },
  usualFlags: ['project', 'kubernetes', 'out', 'output', 'exclude', 'quiet'],
  examples: [
    ['postern compile policies/ --out policies.json.gz', 'every manifest below a folder'],
    [
      'kubectl get validatingadmissionpolicies,validatingadmissionpolicybindings -o yaml |\n  postern compile - --out live.json.gz',
      'what a cluster has',
    ],
    ['postern compile --kubernetes 1.33 policies/', 'which policies need postern on such a cluster?'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [paths, exclude] = [await policyPaths(args), args.texts('exclude')];
    if (args.given('publish')) await requireSubmodules(paths, exclude, io);
    const sources = await readManifests(paths, io, exclude);
    io.progress(`compiling ${plural(sources.length, 'file')}`);
    const {
      compiled,
      diagnostics: found,
      documents,
      objects,
      source,
    } = await compileSources(sources, args.text('kubernetes'));
    const secrets = documents.filter((one) => isSecret(one) && compiled?.params.includes(one.object));
    const diagnostics = [...found, ...secrets.map(secretWarning)];
    const json = args.text('output') === 'json';
    if (!json || (compiled && args.text('out') === '-')) printDiagnostics(diagnostics, io);
    if (!compiled) {
      if (json) io.out(report({ ok: false, diagnostics: diagnostics.map(plain) }));
      return 1;
    }
    const tested = await withTestedMutations(compiled, { paths, exclude, objects }, io);
    const bundle = await encodeBundle({ compiled: tested, source });
    const out = args.text('out');
    if (out === '-') io.out(bundle.bytes);
    else if (out !== undefined) await writeWhole(out, bundle.bytes);
    const channel = await publishTo(
      { ...bundle, exceptionsWithoutNamespaces: namesWithoutNamespaces(documents) },
      args,
      io,
    );

    const policies = compiled.validating.length + compiled.mutating.length;
    const bindings = allPolicies(compiled).reduce((sum, policy) => sum + policy.bindings.length, 0);
    if (out === '-') return 0;
    if (json) {
      const summary = {
        digest: bundle.digest,
        bytes: bundle.bytes.byteLength,
        policies,
        bindings,
        params: compiled.params.length,
      };
      io.out(
        report({
          ok: true,
          ...summary,
          channel,
          diagnostics: diagnostics.map(plain),
        }),
      );
    } else if (!args.given('quiet')) {
      const counts = [plural(policies, 'policy'), plural(bindings, 'binding'), plural(compiled.params.length, 'param')];
      io.out(`${counts.join(', ')}; ${bundle.bytes.byteLength} bytes\n${bundle.digest}\n`);
      if (channel)
        io.out(`channel ${channel.name} is at revision ${channel.revision}${channel.changed ? '' : ', unchanged'}\n`);
    }
    return 0;
  },
});

function secretWarning({ name, span }: Manifest): Diagnostic {
  return {
    severity: 'warning',
    code: 'secret-in-bundle',
    // No span: its excerpt could show the values.
    message: `the bundle holds the values of the Secret \`${name}\` (${span([]).source.name}), unencrypted`,
    help: 'create it in the clusters instead, and give them `secretParams: true`; such a bundle cannot be published',
  };
}

async function publishTo(
  bundle: BundleToPublish,
  args: Arguments<'channel' | 'project' | 'publish' | OverrideFlag>,
  io: Io,
): Promise<{ readonly name: string; readonly revision: number; readonly changed: boolean } | undefined> {
  const [store, name = 'stable'] = [args.text('publish'), args.text('channel')];
  if (store === undefined) return undefined;
  const fleet = await openFleet(await projectOfStore(store, args.text('project'), io), io);
  const plan = await makeMove(
    fleet,
    { kind: 'publish', command: 'compile', channel: name, bundle, ...overridesOf(args) },
    { allowStale: args.given('allow-stale'), warn: (text) => io.err(`warning: ${text}\n`) },
  );
  const { revision } = plan.channel;
  for (const line of clusterLines(plan)) io.err(`${line}\n`);
  return { name, revision, changed: !plan.isUnchanged };
}

function report(value: object): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
