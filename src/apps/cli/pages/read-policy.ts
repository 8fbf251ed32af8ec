/** The console's answer to a click on a policy: that policy as one cluster runs it. */

import { relative } from 'node:path';
import { describePolicy, type PolicyDetails, type WrittenPolicy } from '#apps/console/policy-details.ts';
import type { Io } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { InputError, lineOf } from '#engine/diagnostics';
import { allPolicies } from '#engine/policy';
import { type Json, stringAt } from '#engine/values';
import { type Fleet, fixFor } from '#fleet/operations';
import { readRunningPolicies } from '#fleet/operations/health/enforced-now.ts';
import { projectDocuments } from './project-documents.ts';

/** The annotations of shipped and imported policies that describe them, each with the words to put before it. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  'policies.kyverno.io/description': '',
  description: '',
  'postern/denied': 'An example of a violation: ',
  'postern/instead': 'Write instead: ',
  'postern/changes': 'Before: ',
  'postern/into': 'After: ',
};

/**
 * Describes the policy `asked.name` in the cluster `asked.cluster`. A validating and a mutating policy can share a
 * name, so there can be two. Rejects with `InputError` if the cluster runs neither.
 */
export async function readPolicy(fleet: Fleet, asked: Json, io: Io): Promise<readonly PolicyDetails[]> {
  const [clusterName, name] = [stringAt(asked, 'cluster'), stringAt(asked, 'name')];
  const { cluster, enforced } = await readRunningPolicies(fleet, clusterName);
  const policies = allPolicies(enforced.policies).filter(
    (policy) => policy.name === name && policy.bindings.length > 0,
  );
  if (policies.length === 0)
    throw new InputError(`${clusterName} does not run ${name} yet: ${await fixFor(fleet, clusterName, cluster)}`);

  // The store has all that the dialog needs, so a project whose files cannot be read only loses the descriptions.
  const documents = await projectDocuments(fleet, io);
  return policies.map(describePolicy).map((details) => {
    const document = documents.find((manifest) => manifest.kind === details.kind && manifest.name === name);
    return { ...details, written: document && describeDocument(document, fleet.project.folder) };
  });
}

function describeDocument({ object, span }: Manifest, folder: string): WrittenPolicy {
  const { source, start } = span([]);
  const description = Object.entries(DESCRIPTIONS).flatMap(([annotation, opening]) => {
    const text = stringAt(object, 'metadata', 'annotations', annotation).trim();
    return text === '' ? [] : [`${opening}${text}`];
  });

  return { place: `${relative(folder, source.name)}:${lineOf(source, start)}`, description };
}
