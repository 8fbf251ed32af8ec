/** `npm run site`: builds the manual as a site in site/dist, and serves it. With `-- --build` it only builds. */

import { SHIPPED_NAMES } from '../../src/authoring/catalog/shipped-names.ts';
import { examples } from '../build/console-examples.mjs';
import { site } from './site.ts';

const root = process.cwd();

await site(root, await examples(root, SHIPPED_NAMES), process.argv.slice(2));
