export {
  isWithoutEffect,
  plain,
  printDiagnostics,
  printWithoutEffect,
  spanToFilePosition,
  withExpiryDate,
} from './diagnostics.ts';
export { markdownCell, oneLine, shellCommand, uriOfPath, withoutControls } from './escape.ts';
export { annotation } from './github.ts';
export { type ExitCode, type Io, paint } from './io.ts';
export { type JunitCase, junitText, xml } from './junit.ts';
export { COLUMNS, wrap } from './layout.ts';
export { patchLines } from './patch-text.ts';
export { plainStory } from './plain-story.ts';
export { allNamesHint, formatShortWarning } from './short-lists.ts';
export { someOf } from './some-of.ts';
export { expressionTitle } from './step-text.ts';
export { hasEffect, storyLines, traceLines } from './story-text.ts';
export { age, shortDigest, table } from './table.ts';
export { version } from './version.ts';
