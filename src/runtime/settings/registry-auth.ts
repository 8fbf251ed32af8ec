import { dockerCredentials, type RegistryCredentials } from '#runtime/images';
import { readVariableText } from './variables.ts';

/** The logins of `POSTERN_REGISTRY_AUTH`, which holds Docker's config.json. */
export function readRegistryAuth(variables: object): RegistryCredentials {
  return dockerCredentials(readVariableText(variables, 'POSTERN_REGISTRY_AUTH'));
}
