/** The severity, category and controls of policies. A bundle has no annotations, so they come from the files of the project. */
import {
  CHECK_CONTROLS_ANNOTATION,
  CONTROLS_ANNOTATION,
  type Controls,
  parseCheckControls,
  parseControls,
  shippedPolicy,
} from '#authoring/catalog';
import { readManifests } from '#authoring/files';
import type { Io } from '#authoring/output';
import { loadManifests } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { stringAt } from '#engine/values';
import type { Project } from '#fleet/project';
import type { PolicyInfo } from '#fleet/report';

/** Reads what a report says of each policy, by its name. Unreadable files cost only these labels, and get a note. */
export async function policyInfos({ policies, help }: Project, io: Io): Promise<ReadonlyMap<string, PolicyInfo>> {
  const files = await readManifests(policies, io).catch((error: unknown) => {
    if (!(error instanceof InputError)) throw error;
    io.err(`the report has no severities or controls: ${error.message}\n`);
    return [];
  });
  const objects = loadManifests(files).documents.map(({ object }) => object);
  // Of a mutating and a validating policy with one name, the validating one makes the findings.
  const ordered = ['MutatingAdmissionPolicy', 'ValidatingAdmissionPolicy'].flatMap((kind) =>
    objects.filter((one) => one['kind'] === kind),
  );
  const infos = await Promise.all(
    ordered.map(async (policy) => {
      const name = stringAt(policy, 'metadata', 'name');
      const annotation = (key: string): string => stringAt(policy, 'metadata', 'annotations', key);
      const { controls } = parseControls(annotation(CONTROLS_ANNOTATION));
      // A copy from a release without this annotation has that of the shipped policy. Its category shows that it is a copy.
      const isOldCopy = annotation(CHECK_CONTROLS_ANNOTATION) === '' && annotation('postern/category') !== '';
      const labelled = isOldCopy ? await shippedPolicy(name, io) : policy;
      const ofChecks = parseCheckControls(stringAt(labelled, 'metadata', 'annotations', CHECK_CONTROLS_ANNOTATION));
      // An imported policy keeps Kyverno's annotations.
      const info = {
        severity: annotation('postern/severity') || annotation('policies.kyverno.io/severity').toLowerCase(),
        category: annotation('postern/category') || annotation('policies.kyverno.io/category'),
        helpUrl: annotation('postern/help-url') || help?.url,
        controls: namesOf(controls),
        checkControls: new Map([...ofChecks].map(([check, own]) => [check, namesOf(own.controls)])),
      };
      return [name, info] as const;
    }),
  );
  return new Map(infos);
}

function namesOf(controls: Controls): readonly string[] {
  return Object.entries(controls).flatMap(([standard, ids]) => ids.map((id) => `${standard} ${id}`));
}
