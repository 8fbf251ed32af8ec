/** `npm run release:check [-- <tag>]`: lists what is missing for a release, and exits with 1 if anything is. It changes no tracked file. */
import { DOCUMENT_FORMAT } from '#runtime/bundle/document.ts';
import { releaseProblems } from './checks.ts';

const root = process.cwd();
const problems = releaseProblems(root, DOCUMENT_FORMAT, process.argv[2]);
console.log(problems.length === 0 ? 'ready to release' : problems.join('\n'));
process.exitCode = problems.length === 0 ? 0 : 1;
