/** What an import tells its user: what was taken, what differs, and what must stay with the old engine. */

import { type Io, paint, placeOf, wrap } from '#authoring/output';
import { fieldText } from '#engine/kubernetes';
import type { Entry } from './entry.ts';
import { isNativePolicy } from './from-native.ts';
import type { Input } from './input.ts';
import { unique } from './kinds.ts';
import type { Settings } from './kyverno/settings.ts';

/** `isCluster`: the entries are all that a cluster has, so the report can say whether its engines can go. */
export function printReport(entries: readonly Entry[], unread: number, isCluster: boolean, io: Io): void {
  for (const { source, rule, policies, notes, refusal } of entries) {
    const taken = isCluster ? policies.map(({ name }) => `taken over as ${name}`) : [];
    const texts = refusal
      ? [`left out: ${refusal.message}`, ...placeText(refusal.input ?? source, source)]
      : [...taken, ...notes];
    if (texts.length === 0) continue;
    const colour = refusal ? 'red' : notes.length > 0 ? 'yellow' : 'green';
    io.err(
      `${paint({ colours: io.errorColours }, colour, printable(`${documentTitle(source)}${rule ? `, rule ${rule}` : ''}`))}\n`,
    );
    for (const line of texts.flatMap((text) => wrap(printable(text), 92))) io.err(`  ${line}\n`);
  }
  printRequirements(entries, io);
  const count = entries.flatMap(({ policies }) => policies).length;
  io.err(
    `${count} ${count === 1 ? 'policy' : 'policies'} taken over, ${unread + entries.filter(({ refusal }) => refusal).length} left out\n`,
  );
  if (isCluster) for (const engine of ['Kyverno', 'Gatekeeper']) io.err(conclusion(engine, entries));
  if (entries.some(({ source, policies }) => isNativePolicy(source) && policies.length > 0)) io.err(NATIVE_NEXT);
}

function printRequirements(entries: readonly Entry[], io: Io): void {
  const rows = entries.flatMap(({ policies, kubernetes }) =>
    policies.map(({ name }) => ({ name, minor: kubernetes?.get(name) })),
  );
  for (const minor of unique(rows.map((row) => row.minor)).sort()) {
    io.err(
      minor === undefined
        ? 'Only the function runs\n'
        : `The function runs, and so does Kubernetes 1.${minor} or newer\n`,
    );
    const names = rows.filter((row) => row.minor === minor).map(({ name }) => name);
    for (const line of wrap(names.join(', '), 92)) io.err(`  ${line}\n`);
  }
}

export function printSettings({ origin, untranslated }: Settings, io: Io): void {
  const texts = [
    origin === undefined
      ? 'the defaults of its chart are assumed: no policy sees ReplicaSets, Nodes, Events, requests of nodes, or the namespaces kube-public, kube-node-lease and kyverno. Only validations outside the API groups core, apps and batch see kube-system, if the webhooks send it. For your own settings, use --context or give its ConfigMap too'
      : `no policy sees the requests that the ConfigMap ${origin} exempts`,
    ...untranslated.map((key) => `\`${key}\` has no translation: the policies act as with its default`),
  ];
  io.err('Settings of Kyverno\n');
  for (const line of texts.flatMap((text) => wrap(printable(text), 92))) io.err(`  ${line}\n`);
}

/** `inProject` is what postern.yaml now has as `timeoutSeconds`. */
export function printTimeout(seconds: number, inProject: unknown, io: Io): void {
  const state =
    Number(inProject) >= seconds
      ? `postern.yaml has \`timeoutSeconds: ${inProject}\`, which holds for all policies`
      : `to keep that, set \`timeoutSeconds: ${seconds}\` in postern.yaml`;
  for (const line of wrap(`it waits ${seconds} s for registries: ${state}`, 92)) io.err(`  ${line}\n`);
}

function printable(text: string): string {
  return text.replace(/\p{Cc}+/gu, ' ');
}

function documentTitle({ manifest: { kind, namespace, name } }: Input): string {
  return `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
}

function placeText(input: Input, source: Input): readonly string[] {
  const span = input.manifest.span(input.path);
  const { file, line } = placeOf(span);
  const parts = [
    span.source.text && `${file}:${line}`,
    input.manifest !== source.manifest && documentTitle(input),
    fieldText(input.path),
  ].filter(Boolean);
  return parts.length > 0 ? [`at ${parts.join(', ')}`] : [];
}

const NATIVE_NEXT =
  'The native policies go on deciding, whatever exceptions postern has. Delete one only when `postern sync` prints the command for it (docs/guides/migration.md)\n';

const CATEGORY = /^(generate|cleanup|\w+ signatures|mutate existing|background scan|look-up|expansion|Rego):/;

function conclusion(engine: string, all: readonly Entry[]): string {
  const entries = all.filter(({ source }) => source.manifest.apiVersion.includes(engine.toLowerCase()));
  if (entries.length === 0) return '';
  const reasons = entries.flatMap(({ refusal }) =>
    refusal ? [CATEGORY.exec(refusal.message)?.[1] ?? 'rewrite by hand'] : [],
  );
  if (reasons.length === 0)
    return `${engine} can go: all its policies are taken over. Compare first${engine === 'Gatekeeper' ? ', and copy the exemptions of its webhooks' : ''} (docs/guides/migration.md)\n`;
  return `${engine} must stay for: ${unique(reasons)
    .map((reason) => `${reason} (${reasons.filter((one) => one === reason).length})`)
    .join(', ')}\n`;
}
