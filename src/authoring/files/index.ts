export { type CompiledSources, compileSources } from './compile-sources.ts';
export { pickDefinitions, readDefinitionFiles } from './definitions.ts';
export { applyChanges, changesOverlap, type TextChange } from './edits.ts';
export { factSourceOf, readFactsFile } from './facts-file.ts';
export { reasonOf } from './file-fault.ts';
export { excluding, type FoundFile, filesAt, findManifests, MANIFESTS, NoManifests } from './find-files.ts';
export { folderOf, partMatcher } from './glob.ts';
export {
  findMisnamedTests,
  findTests,
  isHidden,
  type ManifestFile,
  readManifests,
  SAVED_ORIGINALS_HEADER,
  TESTS_FILE,
} from './input.ts';
export { hasPackage, packageFolder } from './installation.ts';
export { withLineEndsOf } from './line-ends.ts';
export { type MergedText, type MergeVersions, mergeText } from './merge-text.ts';
export { isOwnOutput, OWN_OUTPUT, ownOutputAmong } from './own-output.ts';
export { findPackages, type Package, renderArguments, renderCommand, withParents } from './packages.ts';
export { loadPolicyFiles } from './policy-files.ts';
export { NOT_QUOTED, quotableIn, SEE_DETAILS, withoutQuotes } from './quotable.ts';
export { readDocument, readSettingsDocument } from './read-document.ts';
export {
  decodeText,
  MAX_INPUT_BYTES,
  openText,
  readBytes,
  readOptionalText,
  readText,
  textChunks,
} from './read-text.ts';
export { stampOfFiles, watchFiles } from './watch-files.ts';
export { writeWhole } from './write-whole.ts';
