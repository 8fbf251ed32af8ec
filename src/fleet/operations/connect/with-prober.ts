/** What `sender: true` adds to a cluster. */

import type { CompiledPolicies } from '#engine/policy';
import type { Project } from '#fleet/project';
import { AUDIT_ROLE, auditRights } from '../audit/rights.ts';
import { FACTS_ACCOUNT, SENDER_ACCOUNT } from '../facts/rights.ts';
import { marked } from '../objects/objects.ts';
import { senderKey, senderWorkload } from '../pods/sender.ts';
import { probeRights } from '../proof/rights.ts';
import { canDeploySender } from '../stored/connection.ts';
import type { ChosenFacts } from './choose-facts.ts';
import type { SenderKey } from './choose-sender.ts';

/**
 * Adds a sender that probes to what a cluster has for its facts. With snapshots, the sender of these takes on both jobs.
 * `audited` are the views that it must be able to audit, if it audits.
 */
export function withProber(
  project: Project,
  name: string,
  facts: ChosenFacts,
  { key, derived }: SenderKey,
  audited: readonly CompiledPolicies[] | undefined,
): ChosenFacts {
  const metadata = facts.source === 'live' ? SENDER_ACCOUNT : FACTS_ACCOUNT;
  const subjects = [{ kind: 'ServiceAccount', ...metadata }];
  const isShared = facts.source === 'snapshot';
  const all = [
    ...(isShared ? [] : [{ apiVersion: 'v1', kind: 'ServiceAccount', metadata }]),
    ...probeRights(subjects),
    ...(audited ? auditRights(AUDIT_ROLE, audited, subjects) : []),
    ...(isShared ? [] : senderWorkload(project, name, key, metadata.name)),
  ];
  const objects = canDeploySender(project) ? all.map(marked) : [];
  return {
    ...facts,
    ...(derived && { salt: derived.salt }),
    objects: [...facts.objects, ...objects],
    secrets: derived && objects.length > 0 ? [senderKey(derived.pem)] : facts.secrets,
    prober: { key, objects },
  };
}
