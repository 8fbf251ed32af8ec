/**
 * Translates all documents of an import. Each object of Kyverno or Gatekeeper goes to the translator for its kind, and
 * native policies are copied. Checks across all results follow, and can still leave an entry out.
 */

import type { Manifest } from '#compiler/manifest';
import { once, stringifyJson } from '#engine/values';
import {
  documentsOf,
  entryOf,
  type FrontEnd,
  groupKind,
  type ImportEntry,
  type ImportInventory,
  leftOut,
} from './entry.ts';
import { NO_CHOICES, type ParamChoices, preferLookUps } from './errors/param-or-look-up.ts';
import { fromNativePolicy, isNativePolicy } from './from-native.ts';
import { constraintKind, fromConstraint } from './gatekeeper/constraint.ts';
import { withInterplayChecked } from './gatekeeper/interplay.ts';
import { auditedExemptions } from './gatekeeper/match.ts';
import { fromMutator } from './gatekeeper/mutator.ts';
import { attempt, Input, refuse } from './input.ts';
import { withLibraries } from './kyverno/cel/libraries.ts';
import { fromMutatingPolicy, fromValidatingPolicy } from './kyverno/cel/policy.ts';
import { fromClusterPolicy } from './kyverno/cluster-policy.ts';
import { endOf, notesOnEnd } from './kyverno/exceptions/exception-ends.ts';
import { exceptionFlagsAmong, standingOf } from './kyverno/exceptions/exception-flags.ts';
import { exceptedPolicies, isDoubtful } from './kyverno/exceptions/exceptions.ts';
import { withExemptions } from './kyverno/exceptions/exemptions.ts';
import { fromImageValidatingPolicy } from './kyverno/images/image-policy.ts';
import { withDefaultingChecked } from './kyverno/mutate/defaulting.ts';
import { STAYS } from './kyverno/policy-metadata.ts';
import { settingsAmong } from './kyverno/settings.ts';
import { withOriginalNamed } from './originals/original.ts';
import { withPatchesChecked } from './patches/index.ts';
import { verified } from './verify.ts';

/** Turns a document into its entries: one for each rule, one for all of it, or none. */
type Translator = (document: Input, inventory: ImportInventory) => readonly ImportEntry[];

/** Makes a translator that gives one entry for the whole document. */
function whole(translate: FrontEnd): Translator {
  return (document, inventory) => [entryOf(document, (note) => translate(document, inventory, note))];
}

/** Extends a front end so that its drafts skip what Kyverno's settings exempt. */
function exempting(translate: FrontEnd): FrontEnd {
  return (policy, inventory, note) =>
    translate(policy, inventory, note).map((draft) => withExemptions(draft, inventory, note));
}

/** Makes a translator that leaves each document out for this reason. */
function stays(reason: string): Translator {
  return (document) => [leftOut(document, reason)];
}

/** Matches a `groupKind` of either engine. */
export const ENGINE_GROUP = /(?:^|\.)(?:kyverno\.io|gatekeeper\.sh)\//;

/** Matches a `groupKind` that is no policy: what the engines write for themselves, and their test files. */
export const NO_POLICY =
  /^(?:reports|status|cli|test|syncset|connection)\.|\.chainsaw\.|^chainsaw\.|^kyverno\.io\/\w*(?:Request|Report)$/;

/** By group and kind; the first that fits counts. */
const TRANSLATORS: readonly (readonly [RegExp, Translator])[] = [
  [NO_POLICY, () => []],
  [/^constraints\./, whole(fromConstraint)],
  [/^mutations\./, whole(fromMutator)],
  [/\/ConstraintTemplate$/, unusedTemplate],
  [/\/Config$/, configRemarks],
  [
    /\/ExpansionTemplate$/,
    stays('expansion: the imported constraints judge Pods when they are created, but not the workloads'),
  ],
  [/\/(Cluster)?Policy$/, fromClusterPolicy],
  [/\/(Namespaced)?ValidatingPolicy$/, whole(exempting(withLibraries(fromValidatingPolicy)))],
  [/\/(Namespaced)?MutatingPolicy$/, mutatingPolicy],
  [/\/PolicyException$/, exceptionRemarks],
  [/GeneratingPolicy$/, stays(STAYS.generate)],
  [/(Cleanup|Deleting)Policy$/, stays(STAYS.cleanup)],
  [/ImageValidatingPolicy$/, whole(exempting(fromImageValidatingPolicy))],
  [/\/(GlobalContextEntry|Provider)$/, stays('look-up: a native policy cannot read external data')],
];

/**
 * Returns the entries for all documents. `isComplete` says that the manifests include all CustomResourceDefinitions of
 * the cluster. `now` is in milliseconds since the epoch. Throws `InputError` as `collectInventory` does.
 */
export function translate(
  manifests: readonly Manifest[],
  isComplete = false,
  now = Date.now(),
  choices: ParamChoices = NO_CHOICES,
): readonly ImportEntry[] {
  const inventory = collectInventory(manifests, isComplete, now);
  const { documents } = inventory;
  const entries = documents
    .filter((candidate) => ENGINE_GROUP.test(groupKind(candidate)))
    .flatMap((document) => {
      const [, translator = stays('its kind is not known')] =
        TRANSLATORS.find(([kinds]) => kinds.test(groupKind(document))) ?? [];
      const withLookUps = once(() =>
        withoutFaultyExceptions(translator, document, { ...inventory, looksUpConfigMaps: true }).filter((entry) =>
          verified([entry], manifests).every(({ refusal }) => !refusal),
        ),
      );
      return preferLookUps(withoutFaultyExceptions(translator, document, inventory), choices, withLookUps);
    });

  const native = documents.filter(isNativePolicy).flatMap((policy) => fromNativePolicy(policy, documents));
  const checked = withInterplayChecked(withDefaultingChecked(entries));
  const translated = checked.map(withPatchesChecked).map(withOriginalNamed);
  return verified([...translated, ...native, ...documents.flatMap(wrapperEntries)], manifests);
}

/**
 * Collects what a translator may need besides its own document. Throws `InputError` for settings of Kyverno that cannot
 * be read.
 */
export function collectInventory(manifests: readonly Manifest[], isComplete: boolean, now: number): ImportInventory {
  const documents = manifests.map((manifest) => new Input(manifest));
  const definitions = manifests.filter(({ kind }) => kind === 'CustomResourceDefinition').map(({ object }) => object);
  return {
    documents,
    definitions,
    isComplete,
    settings: settingsAmong(manifests),
    exceptionFlags: exceptionFlagsAmong(manifests),
    now,
  };
}

/**
 * Runs a translator. If a PolicyException causes a refusal, it runs it again without that exception, which is left out
 * by itself. Leaving out its policy would admit far more than the exception does.
 */
function withoutFaultyExceptions(
  translator: Translator,
  document: Input,
  inventory: ImportInventory,
): readonly ImportEntry[] {
  const entries = attempt(
    () => translator(document, inventory),
    (refusal) => [leftOut(refusal.input ?? document, refusal.message)],
  );
  const { input, message } =
    entries.find(({ refusal }) => refusal?.input?.manifest.kind === 'PolicyException')?.refusal ?? {};
  if (!input || input.manifest === document.manifest) return entries;

  const documents = inventory.documents.filter(({ manifest }) => manifest !== input.manifest);
  const reason = `${message}. ${document.manifest.name} is imported without this exception`;
  const difference = {
    text: `its exception ${input.manifest.name} is left out, so postern does not exempt its requests`,
  };
  const excepted = entries.filter(({ refusal }) => refusal?.input?.manifest === input.manifest).map(({ rule }) => rule);
  return [
    ...withoutFaultyExceptions(translator, document, { ...inventory, documents }).map((entry) =>
      excepted.includes(entry.rule) ? { ...entry, differences: [...(entry.differences ?? []), difference] } : entry,
    ),
    entryOf(new Input(input.manifest), () => input.refuse(reason)),
  ];
}

/**
 * Leaves out an object of Open Cluster Management that wraps policies. A wrapper can hold templates and parts of
 * objects, and says by other objects where it applies. Only a managed cluster has the result.
 */
function wrapperEntries(document: Input): readonly ImportEntry[] {
  if (!groupKind(document).includes('open-cluster-management.io/')) return [];
  if (!/(?:kyverno\.io|gatekeeper\.sh)\/v\d|AdmissionPolicy/.test(stringifyJson(document.value))) return [];
  const advice = 'import from a managed cluster with --context, or put each wrapped object into a file of its own';
  return [leftOut(document, `this ${document.manifest.kind} of Open Cluster Management wraps policies: ${advice}`)];
}

/**
 * Translates Kyverno's MutatingPolicy. Its work at admission is imported, and `mutateExisting` is left out in a second
 * entry.
 */
function mutatingPolicy(policy: Input, inventory: ImportInventory): readonly ImportEntry[] {
  const entry = entryOf(policy, (note) => exempting(withLibraries(fromMutatingPolicy))(policy, inventory, note));
  const existing = policy.at('spec', 'evaluation', 'mutateExisting');
  return !entry.refusal && existing.at('enabled').boolean(false) ? [entry, leftOut(existing, STAYS.existing)] : [entry];
}

/** Builds an entry that has only a note. */
function remark(source: Input, text: string): readonly ImportEntry[] {
  return [{ source, policies: [], notes: [text] }];
}

/** Gatekeeper's Config gets only remarks in the report, because its exemptions go into each policy. */
function configRemarks(config: Input, inventory: ImportInventory): readonly ImportEntry[] {
  if (config.manifest.name !== 'config')
    return remark(config, 'it has no effect: Gatekeeper only reads the Config named `config`');
  const audited = auditedExemptions(inventory).join(', ');
  return audited === ''
    ? []
    : remark(
        config,
        `Gatekeeper still audits ${audited}. The imported policies leave them out, so no audit names their violators`,
      );
}

/**
 * Reports a ConstraintTemplate without a constraint. One that has any needs no entry, because it is translated with
 * each of them.
 */
function unusedTemplate(template: Input, inventory: ImportInventory): readonly ImportEntry[] {
  const kind = constraintKind(template);
  if (documentsOf(inventory, `constraints.gatekeeper.sh/${kind}`).length > 0) return [];
  if (inventory.isComplete) return remark(template, `it has no effect: no ${kind} uses it`);
  return [leftOut(template, `no ${kind} uses it`)];
}

const DOUBT_NOTE =
  "it reaches beyond its own namespace, and Kyverno may ignore it. To let its flags decide, add --context or the Deployment of Kyverno's admission controller";

/**
 * Returns the notes on a PolicyException. The exception itself is translated with its policies, and a fault in its end
 * is reported there.
 */
function exceptionRemarks(exception: Input, inventory: ImportInventory): readonly ImportEntry[] {
  const standing = standingOf(exception.manifest, inventory.exceptionFlags);
  if (standing.kind === 'ignored')
    return remark(exception, `it is not imported, because Kyverno ignores it: ${standing.why}`);

  const unused = unusedException(exception, inventory);
  const notes = attempt(
    () => [
      ...notesOnEnd(exception, inventory.now),
      ...(unused.length === 0 ? notesIfEndless(exception, inventory) : []),
      ...(unused.length === 0 && isDoubtful(exception, inventory) ? [DOUBT_NOTE] : []),
    ],
    () => [],
  );
  return [...notes.flatMap((text) => remark(exception, text)), ...unused];
}

/**
 * Returns the note for an exception without an end. It gets no document of its own, so nothing else would tell the user
 * of it.
 */
function notesIfEndless(exception: Input, { now }: ImportInventory): readonly string[] {
  if (endOf(exception, now) !== undefined) return [];

  const policies = [...new Set(exceptedPolicies(exception))].join(', ');
  return [`it has no end, so it becomes a part of ${policies}, which \`postern report --exemptions\` lists`];
}

/** Reports an exception for a policy that is missing: with a note for a whole cluster, and otherwise as left out. */
function unusedException(exception: Input, { documents, isComplete }: ImportInventory): readonly ImportEntry[] {
  const policies = documents.filter((document) => /kyverno\.io\/\w*Policy$/.test(groupKind(document)));
  const names = policies.flatMap(({ manifest: { name, namespace } }) => [name, `${namespace}/${name}`]);
  if (exceptedPolicies(exception).length === 0) refuse('it names no policy');

  const missing = exceptedPolicies(exception)
    .filter((name) => !names.includes(name))
    .join(', ');
  if (missing === '') return [];

  return isComplete
    ? remark(exception, `the cluster has no policy ${missing}`)
    : [leftOut(exception, `its policy ${missing} is not among the files`)];
}
