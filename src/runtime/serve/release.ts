/** The version of this build, which `/status` reports. `scripts/build.mjs` fills in `BUILT_RELEASE`. */

declare const BUILT_RELEASE: string | undefined;

/**
 * A semantic version with the commit as build metadata, `<version>+<commit>`. `unbuilt` when the sources run directly.
 */
export const RELEASE: string = typeof BUILT_RELEASE === 'string' ? BUILT_RELEASE : 'unbuilt';
