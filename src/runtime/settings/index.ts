export { misconfiguredApp } from './misconfigured.ts';
export { readSettings, writeToConsole } from './read-settings.ts';
export { readRegistryAuth } from './registry-auth.ts';
export { trustedStore } from './trusted-store.ts';
