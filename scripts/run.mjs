/**
 * `node scripts/run.mjs <file> [arguments]`, in the project's root, starts each script. It bundles the file first, because
 * Node 20 cannot import TypeScript.
 */
import { importSource } from './bundle-module.mjs';

// The program finds its own arguments where Node would put them.
const [file] = process.argv.splice(2, 1);
await importSource(file);
