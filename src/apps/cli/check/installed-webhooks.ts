/** What `check --outage` needs of a running cluster: an outage today meets the webhooks of the last sync, not those of the files. */
import type { OutageOptions } from '#authoring/check';
import { type Io, oneLine } from '#authoring/output';
import { kubectlClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { isMutatingCopy, nativeIn, posternWebhooks } from '#fleet/operations/objects/installed.ts';

/** A user who may not read webhook configurations gets a note, and the rehearsal of the files alone. */
export async function withInstalled(options: OutageOptions, context: string, io: Io): Promise<OutageOptions> {
  try {
    const client = kubectlClient(io, context);
    const installed = await posternWebhooks(client);
    // Copies that cannot be listed count as absent, so the check can only report too much.
    const natives = await nativeIn(client, options.kubernetes).catch(() => []);
    const bindings = natives.filter(isMutatingCopy).filter(({ kind }) => kind.endsWith('Binding'));
    return { ...options, installed, installedCopies: bindings.map(({ name }) => name) };
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    io.err(`${oneLine(`the cluster's webhooks cannot be read, so this holds only after a sync: ${error.message}`)}\n`);
    return options;
  }
}
