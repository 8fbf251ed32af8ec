export { refuseBroken } from './broken.ts';
export { type Checkout, COMMIT, type Commit, checkoutOf } from './checkout.ts';
export { withDefaultSettings } from './cluster-files.ts';
export { type ClusterCredential, generationIn, publicKeyOf, tokenVariable } from './credentials.ts';
export { declareClusters, declareFields, declareLabel, declareTimeout, declareUrl } from './declare.ts';
export { keepingSystemNamespaces } from './excluded-namespaces.ts';
export { callFromHere } from './function-url.ts';
export { defaultBranchOf, remoteOf, repositoryOf } from './git.ts';
export { ignoredFiles, isAddable, keepOutOfGit, privatePathFor, RESERVE_FILE } from './ignored.ts';
export type { KeyService } from './key-service.ts';
export { type ManifestSource, manifestSourceOf } from './manifest-source.ts';
export {
  type ClusterMode,
  type CredentialsMode,
  credentialsModeOf,
  type DeliveryMode,
  deliveryTo,
  type FactsMode,
  factsModeOf,
  hasAccess,
  isWithoutCluster,
  modeOf,
  type SyncDelivery,
} from './mode.ts';
export { namesOf, PROJECT_NAME, PROJECT_NAME_RULE, type ProjectNames } from './names.ts';
export { type CheckoutOrigin, readCheckoutOrigin } from './origin.ts';
export { portablePath } from './portable-path.ts';
export {
  findProject,
  findSigner,
  hasPresentSignature,
  isAddress,
  loadProject,
  openProjectStore,
  openRawStore,
  PROJECT_FILE,
  type Project,
  readProjectUnsealingKey,
  readStatusToken,
  SECRETS,
  trustOf,
} from './project.ts';
export { IMAGE_FILE, NO_IMAGE, releasedImage } from './released-image.ts';
export { identifyKey, isKeyAddress, openKeyService, remoteKeyOf } from './remote-signer.ts';
export { isFleetDocument, isLeaked, isLeakedKey, KEY_CHANGE_GUIDE } from './removed-keys.ts';
export { CONNECTION_FIELDS, DECLARED_CLUSTER, type DeclaredCluster, SERVICE } from './schema.ts';
export { projectOfStore } from './store-project.ts';
export { requireSubmodules } from './submodules.ts';
export { type WayOfDelivery, wayOf } from './ways.ts';
export {
  CONNECT_DEFAULTS,
  missingDefaults,
  SYNC_DEFAULTS,
  storedWebhookSettings,
  type WebhookSettingName,
  type WebhookSettings,
  webhookSettingsOf,
} from './webhook-settings.ts';
