/** An error in one part of a project's settings, which need not stop the work on the others. */
import { InputError } from '#engine/diagnostics';
import { readBy, type SchemaFault } from '#engine/schema';
import { isObject, type Json } from '#engine/values';
import { PROJECT_SCHEMA } from './schema.ts';

/** Why each declaration cannot be used, by the name of its cluster, or of a stray file without its extension. */
export type BrokenClusters = ReadonlyMap<string, string>;

/** Throws `InputError` if this cluster's settings cannot be read or, without a name, those of any cluster. */
export function refuseBroken({ broken }: { readonly broken?: BrokenClusters }, name?: string): void {
  for (const [cluster, message] of broken ?? [])
    if (name === undefined || name === cluster) throw new InputError(message);
}

/** An emergency command goes on despite errors in postern.yaml, except in the fields that it `needs`. */
export interface Emergency {
  /** Top-level fields, and fields of `clusterDefaults`. */
  readonly needs: readonly string[];
  warn(message: string): void;
}

interface UsableSettings {
  readonly document: Json | undefined;
  readonly skipped: readonly SchemaFault[];
}

/** The document of postern.yaml without the faulty parts that are not needed. A cluster is left out as a whole. */
export function usableSettings(document: Json | undefined, needs: Emergency['needs']): UsableSettings {
  const read = readBy(PROJECT_SCHEMA, document);

  for (const fault of 'faults' in read ? read.faults : []) {
    const [section] = fault.path;
    const part = fault.path.slice(0, section === 'clusters' || section === 'clusterDefaults' ? 2 : 1).map(String);
    const isCluster = section === 'clusters' && part.length === 2;
    // Without a mistyped `chanel`, a rollback would move the default channel.
    const isNeeded = needs.some(
      (field) => field === part.at(-1) || fault.message.includes(`did you mean \`${field}\``),
    );
    const rest = isNeeded && !isCluster ? undefined : withoutPart(document, part);
    if (rest === undefined) continue;

    const usable = usableSettings(rest, needs);
    return { document: usable.document, skipped: [fault, ...usable.skipped] };
  }
  return { document, skipped: [] };
}

/** `undefined` if the value has no such part. */
function withoutPart(value: Json | undefined, [field, ...deeper]: readonly string[]): Json | undefined {
  if (field === undefined || !isObject(value) || !Object.hasOwn(value, field)) return undefined;

  const { [field]: part, ...others } = value;
  if (deeper.length === 0) return others;

  const rest = withoutPart(part, deeper);
  return rest === undefined ? undefined : { ...others, [field]: rest };
}
