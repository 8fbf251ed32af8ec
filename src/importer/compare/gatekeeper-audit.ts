/** Reads the result of Gatekeeper's audit from the status of a constraint (Gatekeeper pkg/audit/manager.go). */

import type { Manifest } from '#compiler/manifest';
import { type JsonObject, objectsAt, stringAt, stringifyJson, valueAt } from '#engine/values';
import { documentsOf, type ImportInventory } from '../entry.ts';
import { constraintKind } from '../gatekeeper/constraint.ts';
import { configuredExemptions, exemptNamespaces } from '../gatekeeper/match.ts';
import { attempt } from '../input.ts';
import { globMatches } from '../ir/strings.ts';
import { lastChange } from './original-rules.ts';
import { exemptionNamespace, MAX_AGE_MS, noReport, type RuleReport, TOO_OLD } from './reported.ts';

/** An audit sends no operation and no user. A test for UPDATE or DELETE is false there, as it is for a creation. */
const READS_REQUEST = /userInfo|\bCREATE\b/;

/** Begins a violation of a workload for the Pod that an ExpansionTemplate has made of it. */
const EXPANDED = '[Implied by ';

/** Builds the report for a constraint from its last audit. If that cannot be used, the report's `flaw` says why. */
export function constraintReport(constraint: Manifest, inventory: ImportInventory): RuleReport {
  return attempt(
    () => readAudit(constraint, inventory),
    ({ message }) => noReport(`Gatekeeper's Config cannot be read: ${message}`),
  );
}

/** Throws `Unsupported` for a Config whose exemptions cannot be read. */
function readAudit(constraint: Manifest, inventory: ImportInventory): RuleReport {
  const { object, kind } = constraint;
  const templates = documentsOf(inventory, 'templates.gatekeeper.sh/ConstraintTemplate')
    .filter((template) => constraintKind(template) === kind)
    .map(({ manifest }) => manifest.object);
  const configs = documentsOf(inventory, 'config.gatekeeper.sh/Config').map(({ manifest }) => manifest.object);

  const auditedAt = Date.parse(stringAt(object, 'status', 'auditTimestamp'));
  const flaw = whyUnusable(object, auditedAt, lastChange([object, ...templates, ...configs]), inventory.now);
  if (flaw !== undefined) return noReport(flaw);

  const listed = objectsAt(object, 'status', 'violations');
  const total = Number(valueAt(object, 'status', 'totalViolations'));
  const truncation =
    total > listed.length
      ? `Gatekeeper lists only ${listed.length} of its ${total} violations: raise its --constraint-violations-limit`
      : undefined;

  const violations = listed.filter((violation) => !stringAt(violation, 'message').startsWith(EXPANDED));
  const objectKey = (violation: JsonObject): string =>
    ['group', 'kind', 'namespace', 'name'].map((field) => stringAt(violation, field)).join('/');
  const messages = new Map(violations.map((violation) => [objectKey(violation), stringAt(violation, 'message')]));

  const exempt = exemptNamespaces('webhook', inventory);
  const unaudited = configuredExemptions('audit', inventory);
  const code = stringifyJson(templates.flatMap((template) => objectsAt(template, 'spec', 'targets').map(codeOf)));
  return {
    flaw: truncation,
    excuse: READS_REQUEST.test(code) ? 'it reads the operation or the user, which an audit does not have' : undefined,
    kinds: violations.map((violation) => ({ group: stringAt(violation, 'group'), kind: stringAt(violation, 'kind') })),
    resultFor(stored) {
      const namespace = exemptionNamespace(stored);
      const isAmong = (globs: readonly string[]): boolean =>
        namespace !== '' && globs.some((glob) => globMatches(glob, namespace));
      if (isAmong(exempt)) return { verdict: 'exempt' };
      if (isAmong(unaudited))
        return { verdict: 'none', doubt: "Gatekeeper's Config keeps their namespace from audits" };

      const message = messages.get([stored.group, stored.kind, stored.namespace, stored.name].join('/'));
      const result = message === undefined ? { verdict: 'none' as const } : { verdict: 'violation' as const, message };
      if (stored.changedAt > auditedAt) return { ...result, doubt: 'they have changed since the last audit' };
      return message === undefined && truncation !== undefined ? { ...result, doubt: truncation } : result;
    },
  };
}

function codeOf({ rego = null, libs = null, code = null }: JsonObject): JsonObject {
  return { rego, libs, code };
}

/**
 * Says why a constraint's audit proves nothing, or returns `undefined`. Gatekeeper writes an audit without violations
 * also for a constraint that it does not evaluate.
 */
function whyUnusable(constraint: JsonObject, auditedAt: number, changedAt: number, now: number): string | undefined {
  if (Number.isNaN(auditedAt) || valueAt(constraint, 'status', 'totalViolations') === undefined)
    return 'Gatekeeper has not audited it';
  if (auditedAt < changedAt) return 'it has changed since the last audit, or its template or the Config has';
  if (now - auditedAt > MAX_AGE_MS) return `the last audit is ${TOO_OLD}`;

  const pods = objectsAt(constraint, 'status', 'byPod');
  if (pods.some((pod) => objectsAt(pod, 'errors').length > 0)) return 'its status has errors';
  const generation = Number(valueAt(constraint, 'metadata', 'generation'));
  if (pods.some((pod) => Number(pod['observedGeneration']) < generation))
    return 'Gatekeeper has not loaded its last change';

  const points = objectsAt(constraint, 'spec', 'scopedEnforcementActions')
    .flatMap((action) => objectsAt(action, 'enforcementPoints'))
    .map((point) => stringAt(point, 'name'));
  const isScoped = stringAt(constraint, 'spec', 'enforcementAction') === 'scoped';
  const isAudited = !isScoped || points.includes('*') || points.includes('audit.gatekeeper.sh');
  return isAudited ? undefined : 'its `scopedEnforcementActions` leave out the audit';
}
