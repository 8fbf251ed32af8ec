/**
 * Adjusts the result of a document that an install does not deploy. Its *role* says why:
 *
 * - `upgrade`: a Helm chart renders it in this form only on an upgrade.
 * - `unused`: it is in the folder of a chart or a kustomization that does not use it.
 * - `unused-part`: the same, but it looks like a patch or like values, so nobody would apply it by itself.
 *
 * A *skip* is the result for what was not judged. One with the severity `harmless` never fails the check, and one with
 * `warning` only with `--missing-facts fail`.
 */
import { failsCheck, formatFinding, isSkipped, type ObjectResult, skipped, type UndeployedRole } from '../results.ts';

const UNUSED = 'the chart or kustomization in its folder does not use it';

/** Returns the result as it counts for a document with this role. Without a role, it is unchanged. */
export function resultByRole(result: ObjectResult, role: UndeployedRole | undefined): ObjectResult {
  if (role === undefined) return result;
  return role === 'upgrade' ? onUpgrade(result) : asUnused(result, role);
}

/**
 * Marks a result as one of an upgrade. A skip that would fail the check becomes a warning, but findings still count.
 */
function onUpgrade(result: ObjectResult): ObjectResult {
  if (isSkipped(result))
    return failsCheck(result) ? { ...result, severity: 'warning', reason: `on an upgrade: ${result.reason}` } : result;

  const findings = result.findings.map((finding) => ({ ...finding, message: `on an upgrade: ${finding.message}` }));
  return { ...result, findings };
}

/**
 * Turns the result of an unused file into a skip. Somebody may apply the file by hand, so for the role `unused` a
 * denial is still reported, as a warning.
 */
function asUnused(result: ObjectResult, role: UndeployedRole): ObjectResult {
  if (isSkipped(result)) return failsCheck(result) ? skipped('harmless', UNUSED, result.place, result.name) : result;

  const { name, subject, findings } = result;
  const denial = role === 'unused' ? findings.find(({ action, ignored }) => action === 'Deny' && !ignored) : undefined;
  if (!denial) return skipped('harmless', UNUSED, subject.place, name);

  const reason = `${UNUSED}. If you deploy it, name the file as a path, because it would be denied: ${formatFinding(denial)}`;
  return skipped('warning', reason, subject.place, name);
}
