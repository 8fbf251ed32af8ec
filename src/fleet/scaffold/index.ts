export { type Created, createProject } from './create.ts';
export { PLATFORM_NAMES } from './platforms/platform.ts';
export { type ChangedKeys, changeTrustedKeys, writeSigningKey } from './trusted-keys.ts';
export { type Upgraded, upgradeProject } from './upgrade/upgrade.ts';
export { CI_NAMES } from './values.ts';
