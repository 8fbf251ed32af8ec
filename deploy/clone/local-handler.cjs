/**
 * The handler for `serverless invoke local`, which loads it with `require`, and so finds no `.mjs` file.
 * @param {{ requestContext?: object } | undefined} event
 * @returns {Promise<unknown>}
 */
exports.handler = async (event) => {
  const { handler } = await import('../../dist/lambda/index.mjs');
  if (!event?.requestContext) return handler(event);

  // AWS states when a request has arrived. Without that, the deadline would count from the start of this process,
  // and so include the start of `serverless` and the build.
  return handler({ ...event, requestContext: { ...event.requestContext, timeEpoch: Date.now() } });
};
