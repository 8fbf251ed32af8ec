/** What `doctor` checks for a cluster's attestors: their registries and their trusted roots. */
import { age, oneLine } from '#authoring/output';
import type { ClusterClient } from '#cluster-client';
import { RENEW_ROOT, rootStateOf } from '#compiler/compile/attestors';
import { type CompiledAttestor, registriesOf } from '#engine/policy';
import { once } from '#engine/values';
import { PROVEN_READS, type RegistryReport } from '#runtime/images';
import type { Observation } from '../observe/observation.ts';
import { probeRegistries } from '../observe/probe.ts';
import { CheckSkipped, type HealthCheck, rejectedCheck } from './checks.ts';

const PASSING_MESSAGES: readonly string[] = Object.values(PROVEN_READS);

/**
 * One check for each registry. Only the function has the credentials, so a probe asks it through the cluster's
 * webhooks. With a local copy, that is who answers.
 */
export function registryChecks(attestors: readonly CompiledAttestor[], client: ClusterClient): readonly HealthCheck[] {
  // One probe asks the function to try all registries, and the checks share its answer.
  const reports = once(() => probeRegistries(client));
  return hostsOf(attestors).map((host) => ['registry', async () => describeLogin(host, await reports())]);
}

/**
 * Takes the place of `registryChecks` on a machine that cannot reach the cluster, whose sender makes that probe. `now`
 * is in milliseconds since the epoch.
 */
export function reportedRegistryChecks(
  attestors: readonly CompiledAttestor[],
  { registries, probed }: Observation,
  now: number,
): readonly HealthCheck[] {
  const hosts = hostsOf(attestors);
  if (hosts.length === 0) return [];

  if (!registries) {
    const fix =
      probed?.kind === 'answered'
        ? "that needs this version of the cluster's sender, and of its function or local copy, with the present policies"
        : 'fix the probe first';
    return [rejectedCheck('registry', new CheckSkipped(`the login to ${hosts.join(', ')} was not tried: ${fix}`))];
  }

  const origin = ` (reported by its sender, ${age(registries.time, now)} ago)`;
  return hosts.map((host) => ['registry', async () => describeLogin(host, registries.reports, origin)]);
}

function hostsOf(attestors: readonly CompiledAttestor[]): readonly string[] {
  return [...new Set(attestors.flatMap(registriesOf))];
}

/** Says how the function gets into a registry. Throws if it does not, and `CheckSkipped` if that is not proven. */
function describeLogin(host: string, reports: readonly RegistryReport[], origin = ''): string {
  const report = reports.find((registry) => registry.host === host);
  if (!report) throw new Error(`${host}: the function did not answer about it; fix the probe first${origin}`);

  const message = `${oneLine(report.message)}${origin}`;
  if (!report.isReached) throw new Error(`${host}: ${message}`);

  const text = `the function reaches ${host}, ${message}`;
  if (!PASSING_MESSAGES.includes(report.message)) throw new CheckSkipped(`no read has passed: ${text}`);
  return text;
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
