/**
 * The last fallback of `provider.region` in serverless.yml, which is resolved before a plugin runs. It rejects with a
 * string, because osls would print the stack of an error.
 * @returns {Promise<never>}
 */
exports.missing = () => Promise.reject('export AWS_REGION. To deploy, then run `npm run deploy -- --lambda`');
