/**
 * The lowest minor version of Kubernetes whose API server can evaluate a policy itself. For older clusters, postern evaluates it. The
 * annotation `postern/kubernetes` may state that version, and is checked here.
 */

import type { Diagnostic } from '#engine/diagnostics';
import { kindSince, minorOf, type NativeSchema } from '#engine/kubernetes';
import { type CompiledPolicy, expressionsOf } from '#engine/policy';
import { memo, stringAt } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';
import { fieldWarnings } from '../warnings/cluster-warnings.ts';
import { featuresOf } from './language-features.ts';
import { acceptedSince, OLDEST_WITH_CEL } from './recorded-versions.ts';

/** A minor version, and what needs it. */
export interface VersionNeed {
  readonly minor: number;
  readonly because: string;
}

/** What needs the newest version in a policy: its kind, or a part of an expression. */
export function lowestVersion(policy: CompiledPolicy): VersionNeed {
  const kind = 'mutations' in policy ? 'MutatingAdmissionPolicy' : 'ValidatingAdmissionPolicy';
  const needs = expressionsOf(policy).map(({ source }) => lowestVersionOfExpression(source));
  return needs.reduce(newer, { minor: kindSince(kind), because: kind });
}

/**
 * The lowest version whose API server accepts a valid expression in a new policy or webhook configuration. Never below 1.29, the oldest
 * recorded server with match conditions.
 */
export function lowestVersionOfExpression(source: string): VersionNeed {
  return needs(source, () =>
    featuresOf(source)
      .map(({ key, text }) => ({ minor: acceptedSince(key), because: text }))
      .reduce(newer, { minor: OLDEST_WITH_CEL, because: 'CEL' }),
  );
}

/** The prefilter asks for each call in each case, and a routing for each condition. */
const needs = memo<VersionNeed>(4_000);

function newer(one: VersionNeed, other: VersionNeed): VersionNeed {
  return other.minor > one.minor ? other : one;
}

const ANNOTATION = 'postern/kubernetes';

/** Warns when a policy needs a newer version than its annotation states, or than the cluster has that it is compiled for. */
export function versionWarnings(
  document: PolicyDocument,
  policy: CompiledPolicy,
  kubernetes: string | undefined,
  types: () => NativeSchema,
): readonly Diagnostic[] {
  const { minor, because } = lowestVersion(policy);
  const warnings: Diagnostic[] = [];
  const stated = stringAt(document.object, 'metadata', 'annotations', ANNOTATION);
  if (stated !== '' && !(/^1\.\d+$/.test(stated) && minorOf(stated) >= minor)) {
    warnings.push({
      severity: 'warning',
      code: 'kubernetes-version',
      message: `\`${ANNOTATION}\` says ${stated}, but the policy needs Kubernetes 1.${minor}`,
      span: document.span(['metadata', 'annotations', ANNOTATION]),
      help: `write "1.${minor}"`,
    });
  }
  if (kubernetes !== undefined && minorOf(kubernetes) < minor) {
    warnings.push({
      severity: 'warning',
      code: 'newer-than-cluster',
      message: `Kubernetes ${kubernetes} cannot evaluate this policy itself: ${because} needs 1.${minor}`,
      span: document.span(['metadata', 'name']),
      help: 'postern evaluates it for this cluster',
    });
  }
  if (kubernetes !== undefined && 'mutations' in policy) {
    const span = document.span(['spec', 'mutations']);
    warnings.push(...fieldWarnings(policy, types(), kubernetes).map((warning) => ({ ...warning, span })));
  }
  return warnings;
}
