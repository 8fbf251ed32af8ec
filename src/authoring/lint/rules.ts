/** The rules of `lint`. CONTRIBUTING.md has a recipe for a new one. */
import type { ViewRequest } from '#authoring/simulate';
import type { PolicyDocument } from '#compiler/compile';
import { WITHOUT_NAMESPACES } from '#compiler/compile/exceptions/missing-namespaces.ts';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { forgottenContainers } from './exception-conditions.ts';
import { exceptionReach } from './exception-reach.ts';
import { expiredExceptions, fleetSlips } from './fleet-slips.ts';
import { stoppedOwnWork } from './own-work.ts';
import { deniedBeforeRepair } from './repaired-later.ts';
import { differingBindings } from './split-bindings.ts';
import { staleRoots } from './stale-roots.ts';
import { findTraps } from './traps/index.ts';
import { unmergeableSubresource } from './traps/unmergeable-subresources.ts';
import { type FilteringCluster, lintUnfilteredBindings } from './unfiltered.ts';
import { lintWebhooks } from './webhooks/lint.ts';

interface LintInput {
  /** All documents but the `webhooks`. */
  readonly documents: readonly PolicyDocument[];
  /** The webhook configurations. */
  readonly webhooks: readonly PolicyDocument[];
  /** `undefined` if the `documents` do not compile. */
  readonly compiled: CompiledPolicies | undefined;
  /** The compiler's own errors and warnings. */
  readonly ofCompiler: readonly Diagnostic[];
  /** The clusters of the project. */
  readonly declared: ViewRequest['declared'] | undefined;
  /** The clusters for which a prefilter is wanted. */
  readonly filtering: readonly FilteringCluster[];
  /** Milliseconds since the epoch. */
  readonly now: number;
}

type LintRule = (input: LintInput) => readonly Diagnostic[];

/** Findings are reported in this order. */
export const RULES: readonly LintRule[] = [
  ({ webhooks }) => lintWebhooks(webhooks),
  ({ ofCompiler }) => ofCompiler.map(withLintSeverity),
  ({ documents }) => findTraps(documents).map(withLintSeverity),
  ({ documents }) => documents.flatMap(forgottenContainers),
  ifCompiled(({ documents, filtering, now }, compiled) => lintUnfilteredBindings(documents, compiled, filtering, now)),
  ifCompiled(({ documents }, compiled) => exceptionReach(documents, compiled)),
  ifCompiled(({ documents, now }, compiled) => stoppedOwnWork(documents, compiled, now)),
  ifCompiled(({ documents }, compiled) => deniedBeforeRepair(documents, compiled)),
  ({ documents }) => differingBindings(documents),
  ({ documents, declared }) => fleetSlips(documents, declared),
  ({ documents, compiled, now }) => staleRoots(documents, compiled?.attestors ?? [], now),
  ({ documents, compiled, now }) => expiredExceptions(documents, compiled?.exceptions ?? [], now),
];

/** Only `lint` fails for these. Other commands must go on, so that old commits can be published. */
const ERRORS_OF_LINT: readonly string[] = [WITHOUT_NAMESPACES, unmergeableSubresource.code];

function withLintSeverity(diagnostic: Diagnostic): Diagnostic {
  return ERRORS_OF_LINT.includes(diagnostic.code) ? { ...diagnostic, severity: 'error' } : diagnostic;
}

/** Makes a rule that finds nothing while the documents do not compile. */
function ifCompiled(find: (input: LintInput, compiled: CompiledPolicies) => readonly Diagnostic[]): LintRule {
  return (input) => (input.compiled ? find(input, input.compiled) : []);
}
