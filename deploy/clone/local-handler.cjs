/**
 * The handler for `serverless invoke local`, which loads it with `require`, and so finds no `.mjs` file.
 * @param {unknown} event
 * @returns {Promise<unknown>}
 */
exports.handler = async (event) => (await import('../../dist/lambda/index.mjs')).handler(event);
