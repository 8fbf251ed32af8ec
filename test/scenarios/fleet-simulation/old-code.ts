/** The code of the last release, for use in this process. */
import { exportsOfLastRelease } from '../../support/old-sources.ts';

const EXPORTS = "export * from '#runtime/bundle'; export { createApp, createDecider } from '#runtime/serve';";

/** Its readers of the store, and its function. */
export const OLD_CODE = await exportsOfLastRelease(EXPORTS, ['src/engine', 'src/runtime']);

export const hasOldCode = Boolean(OLD_CODE);
