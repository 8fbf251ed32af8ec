/** The files of this folder serve the top-level wrangler.toml and serverless.yml. Projects do not get them. */
const { execFileSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const { join } = require('node:path');

/**
 * Builds `dist/` if it is missing or a source has changed. The npm package is built already, and has no build script.
 * @returns {void}
 */
exports.buildIfStale = () => {
  const script = join(__dirname, '../../scripts/prepare.mjs');
  if (existsSync(script)) execFileSync(process.execPath, [script], { stdio: ['ignore', 'inherit', 'inherit'] });
};
