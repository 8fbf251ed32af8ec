/** What `doctor` checks for a cluster's attestors: their registries and their trusted roots. */
import type { ClusterClient } from '#cluster-client';
import { RENEW_ROOT, rootStateOf } from '#compiler/compile/attestors';
import { probeObject } from '#compiler/webhook';
import { type CompiledAttestor, registriesOf } from '#engine/policy';
import { once } from '#engine/values';
import { PROBE_REGISTRIES, parseRegistryReports } from '#runtime/review';
import { CheckSkipped, type HealthCheck } from './checks.ts';

/** One check for each registry. Only the function can try a registry: it has the credentials. */
export function registryChecks(attestors: readonly CompiledAttestor[], client: ClusterClient): readonly HealthCheck[] {
  // One probe asks the function to try all registries, and the checks share its answer.
  const probe = probeObject('installed', PROBE_REGISTRIES);
  const reports = once(async () => parseRegistryReports((await client.dryRun(probe)).text));

  const hosts = new Set(attestors.flatMap(registriesOf));
  return [...hosts].map(
    (host): HealthCheck => [
      'registry',
      async () => {
        const report = (await reports()).find((registry) => registry.host === host);
        if (report?.isReached) return `the function reaches ${host}, ${report.message}`;
        throw new Error(`${host}: ${report?.message ?? 'the function did not answer about it; fix the probe first'}`);
      },
    ],
  );
}

/**
 * Returns the checks of whether the attestors' trusted roots are current. `now` is in milliseconds since the epoch. A
 * trusted root has the keys of Sigstore with which signatures are verified.
 */
export function rootChecks(attestors: readonly CompiledAttestor[], now: number): readonly HealthCheck[] {
  const roots = attestors.flatMap((attestor) => rootStateOf(attestor, now) ?? []);
  // Attestors with the same message share one check.
  const stateByMessage = new Map(roots.map(({ message, state }) => [message, state]));

  return [...stateByMessage].map(([message, state]) => [
    'trusted root',
    async () => {
      if (state === 'current') return message;
      const text = `${message}: ${RENEW_ROOT}`;
      throw state === 'undated' ? new CheckSkipped(text) : new Error(text);
    },
  ]);
}
