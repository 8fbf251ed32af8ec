/**
 * The plugin of a clone's serverless.yml. It builds the function, and stops a deployment that lacks the key or the
 * bucket: that would replace a working function with one that decides nothing. It stops no other command.
 */
const { existsSync, readFileSync } = require('node:fs');
const { join } = require('node:path');
const { buildIfStale } = require('./build.cjs');

const DEPLOYING = ['deploy', 'deploy function'];
const NEEDING_CODE = [...DEPLOYING, 'package', 'invoke local'];

/** The fallback in serverless.yml, with which `info` and `remove` need no variable. */
const FALLBACK_BUCKET = 'postern-bundles';

const LOCAL_HANDLER = 'deploy/clone/local-handler.handler';

const ADVICE = 'Run `npm run deploy -- --lambda`, or take its steps by hand: docs/deploy/step-by-step.md';

module.exports = class ClonePlugin {
  /**
   * @param {object} serverless
   * @param {{ package?: string, docker?: boolean }} options
   * @param {{ log: { warning(text: string): void } }} utilities
   */
  constructor(serverless, options, { log }) {
    this.hooks = {
      initialize() {
        const command = serverless.processedInput.commands.join(' ');
        if (!NEEDING_CODE.includes(command)) return;

        const folder = options.package || serverless.service.package?.path;
        const packaged = command === 'deploy' ? readPackagedService(folder) : undefined;
        const missing = findMissingVariables(packaged ?? serverless.service).join(' and ');
        if (missing && DEPLOYING.includes(command))
          throw new serverless.classes.Error(`Nothing was deployed, because the function lacks ${missing}. ${ADVICE}`);
        if (missing) log.warning(`The function lacks ${missing}. ${ADVICE}`);

        if (!packaged) buildIfStale();
        if (command === 'invoke local' && !options.docker)
          serverless.service.functions.admission.handler = LOCAL_HANDLER;
      },
    };
  }
};

/**
 * Reads the settings that `deploy` takes with `--package` or `package.path`: those from the time of packaging.
 * @param {string | undefined} folder
 * @returns {object | undefined}
 */
function readPackagedService(folder) {
  const file = folder && join(folder, 'serverless-state.json');
  return file && existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).service : undefined;
}

/**
 * Lists the required variables that neither the shell nor an edit of serverless.yml has set.
 * @param {{ provider: object, functions: object }} service
 * @returns {string[]}
 */
function findMissingVariables({ provider, functions }) {
  const variables = { ...provider.environment, ...functions.admission?.environment };
  const missing = ['POSTERN_PUBLIC_KEYS', 'POSTERN_BUCKET'].filter((name) => !String(variables[name] ?? '').trim());

  const isFallback = variables.POSTERN_BUCKET === FALLBACK_BUCKET && process.env.POSTERN_BUCKET !== FALLBACK_BUCKET;
  return isFallback ? [...missing, 'POSTERN_BUCKET'] : missing;
}
