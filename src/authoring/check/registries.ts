/** `postern check --verify-images`: the command asks registries as the function would. */
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { ImageSource } from '#runtime/facts';
import { registryFetch } from '#runtime/http-client/registry-fetch.ts';
import { createImageVerifier, type RegistryCredentials } from '#runtime/images';
import { readRegistryAuth } from '#runtime/settings';
import { withRegistryIdentity } from '#runtime/settings/registry-identity.ts';
import type { Targets } from './targets.ts';

const TIMEOUT_MS = 20_000;
const CACHE_BYTES = 64 * 2 ** 20;

/** Returns the targets with a source of images in their surroundings, which verifies images at their registries. */
export function withRegistries(targets: Targets, io: Io): Targets {
  const verifier = createImageVerifier({
    credentials: readCredentials(io),
    cacheBytes: CACHE_BYTES,
    registryFetch,
  });
  // A source has a fixed deadline, so each fetch gets a new one. They share the verifier's cache.
  const source = (): Required<ImageSource> => verifier.source(Date.now() + TIMEOUT_MS);
  // `known` asks no registry, so its source's deadline does not matter.
  const images: ImageSource = { known: source().known, fetch: (needs) => source().fetch(needs) };
  return { ...targets, surroundings: async (compiled) => ({ ...(await targets.surroundings(compiled)), images }) };
}

function readCredentials({ env }: Io): RegistryCredentials {
  try {
    return withRegistryIdentity(readRegistryAuth(env), env);
  } catch (error) {
    throw new InputError((error as Error).message);
  }
}
