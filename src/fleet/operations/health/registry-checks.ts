/** What `doctor` checks for a cluster's attestors: their registries and their trusted roots. */
import type { ClusterClient } from '#cluster-client';
import { RENEW_ROOT, rootStateOf } from '#compiler/compile/attestors';
import { probeObject } from '#compiler/webhook';
import { type CompiledAttestor, registriesOf } from '#engine/policy';
import { once } from '#engine/values';
import { UNPROVEN_LOGIN } from '#runtime/images';
import { PROBE_REGISTRIES, parseRegistryReports } from '#runtime/review';
import { CheckSkipped, type HealthCheck, rejectedCheck } from './checks.ts';

/**
 * One check for each registry. Only the function has the credentials, so a probe asks it through the cluster's
 * webhooks. With a local copy, that is who answers.
 */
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
        if (!report?.isReached)
          throw new Error(`${host}: ${report?.message ?? 'the function did not answer about it; fix the probe first'}`);

        const text = `the function reaches ${host}, ${report.message}`;
        if (report.message.startsWith(UNPROVEN_LOGIN)) throw new CheckSkipped(text);
        return text;
      },
    ],
  );
}

/** Takes the place of `registryChecks` on a machine that cannot reach the cluster. */
export function untriedRegistries(attestors: readonly CompiledAttestor[]): readonly HealthCheck[] {
  const hosts = [...new Set(attestors.flatMap(registriesOf))].join(', ');
  const text = `the login to ${hosts} was not tried: run \`postern doctor\` on a machine that reaches the cluster`;
  return hosts === '' ? [] : [rejectedCheck('registry', new CheckSkipped(text))];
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
