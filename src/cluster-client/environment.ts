/** The environment of kubectl and helm. Their login plugins inherit it, and `aws eks get-token` prefers its access key to every profile. */
import type { ClientIo } from './io.ts';

const OWN_SECRETS =
  /^POSTERN_(?:STORE_\w+|SIGNING_KEY|SIGNING_COMMAND|UNSEALING_KEY|STATUS_TOKEN|REGISTRY_AUTH|NOTIFY_URL)$/;
const AWS_KEY = /^AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN)$/;
/** The access key ID of R2 is the ID of an API token. */
const R2_KEY_ID = /^[0-9a-f]{32}$/;
/** The IAM User Guide, "IAM identifiers": access keys, and temporary ones. */
const AWS_KEY_ID = /^A[KS]IA/;

/**
 * With these, Git tells its hooks where the repository is: `git rev-parse --local-env-vars`. That also lists GIT_CONFIG_COUNT and
 * GIT_CONFIG_PARAMETERS, which stay, as they do for a submodule: they can hold the credentials for a remote base.
 */
const GIT_HOOK_VARIABLES: ReadonlySet<string> = new Set([
  'GIT_ALTERNATE_OBJECT_DIRECTORIES',
  'GIT_COMMON_DIR',
  'GIT_CONFIG',
  'GIT_DIR',
  'GIT_GRAFT_FILE',
  'GIT_IMPLICIT_WORK_TREE',
  'GIT_INDEX_FILE',
  'GIT_INTERNAL_SUPER_PREFIX',
  'GIT_NO_REPLACE_OBJECTS',
  'GIT_OBJECT_DIRECTORY',
  'GIT_PREFIX',
  'GIT_REPLACE_REF_BASE',
  'GIT_SHALLOW_FILE',
  'GIT_WORK_TREE',
]);

/** kustomize runs `git init` and `git checkout` for a remote base. With a hook's variables, those would change the user's own clone. */
export function withoutGitHookVariables(env: ClientIo['env']): ClientIo['env'] {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !GIT_HOOK_VARIABLES.has(name)));
}

/**
 * Returns the environment for other programs. It lacks Git's hook variables, postern's secrets, and an R2 token in the
 * variables of AWS: one that looks like it, or that opens `store`.
 */
export function toolEnvironment(env: ClientIo['env'], store = ''): ClientIo['env'] {
  const keyId = env['AWS_ACCESS_KEY_ID']?.trim() ?? '';
  const opensR2 = store.startsWith('r2://') && keyId === (env['POSTERN_STORE_ACCESS_KEY_ID'] || keyId);
  const hides = R2_KEY_ID.test(keyId) || (opensR2 && !AWS_KEY_ID.test(keyId));
  return Object.fromEntries(
    Object.entries(withoutGitHookVariables(env)).filter(
      ([name]) => !OWN_SECRETS.test(name) && !(hides && AWS_KEY.test(name)),
    ),
  );
}
