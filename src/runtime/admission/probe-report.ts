/**
 * What the function says to a probe. It travels as warnings, which the API server passes on whatever other webhooks
 * decide.
 */
import type { RegistryReport } from '#runtime/images';

export interface ProbeReport {
  readonly cluster: string;
  readonly routing: string;
  /** What answers through this routing. */
  readonly revision: number;
  readonly digest: string;
  /** Why the function cannot get the facts that this routing needs. */
  readonly facts?: string;
  /** All that `facts` is about are sources whose lists fail, and whose last state it has. */
  readonly old?: true;
  /** Why its last check of the store failed. */
  readonly store?: string;
  /** The revision that it took from its reserve, if it has lately started without its store. */
  readonly reserve?: number;
  /** The newest store format that it reads. */
  readonly format?: number;
  /** Its policies have attestors. */
  readonly attestors?: true;
  /** The public keys that it trusts, separated by commas. */
  readonly keys?: string;
}

/**
 * The API server drops a warning that has control characters, and cuts them all when they have more than 4,096
 * characters.
 */
export function probeWarnings(report: ProbeReport): readonly string[] {
  return Object.entries(report).map(
    ([field, value]) =>
      `postern probe: ${field}=${String(value)
        .replace(/\p{Cc}+/gu, ' ')
        .slice(0, 1_000)}`,
  );
}

/** The report in a text that has each warning at the end of a line; `undefined` when it has none. */
export function parseProbeReport(text: string): ProbeReport | undefined {
  const fields = [...text.matchAll(/postern probe: (\w+)=(.*)$/gm)].map(
    ([, field = '', value]) => [field, value] as const,
  );
  const { cluster, routing, revision, digest, facts, old, store, reserve, format, attestors, keys } =
    Object.fromEntries(fields);
  if (!cluster || !routing || !revision || !digest) return undefined;
  return {
    cluster,
    routing,
    revision: Number(revision),
    digest,
    ...(facts ? { facts } : {}),
    ...(old ? { old: true } : {}),
    ...(store ? { store } : {}),
    ...(reserve ? { reserve: Number(reserve) } : {}),
    ...(format ? { format: Number(format) } : {}),
    ...(attestors ? { attestors: true } : {}),
    ...(keys ? { keys } : {}),
  };
}

/** A function of 0.16.0 reports `format`, `attestors` and `keys` only to a probe with this annotation. */
export const PROBE_FORMAT = 'postern/probe-format';

/** A probe with this annotation makes the function call its registries. */
export const PROBE_REGISTRIES = 'postern/probe-registries';

export function registryWarnings(reports: readonly RegistryReport[]): readonly string[] {
  return reports.map(({ host, isReached, message }) => `postern registry: ${host} ${isReached} ${message}`);
}

export function parseRegistryReports(text: string): readonly RegistryReport[] {
  return [...text.matchAll(/postern registry: (\S+) (\w+) (.*)$/gm)].map(([, host = '', isReached, message = '']) => ({
    host,
    isReached: isReached === 'true',
    message,
  }));
}
