/** Chooses the platform of a Node process, by the variables that its host sets. */
import { CLOUD_RUN, NODE_SERVER, type Platform } from '#runtime/serve';
import { lambdaPlatform } from '#runtime/serve/lambda/platform.ts';
import { readVariableText } from './variables.ts';

/**
 * Returns Lambda or Cloud Run where the process runs there, and otherwise a long-lived server. Both take the CPU away
 * after a response. A read that began then would time out, which looks like an outage of the store, and the next review
 * would be decided by an old bundle.
 */
export function choosePlatform(variables: object): Platform {
  if (readVariableText(variables, 'AWS_LAMBDA_FUNCTION_NAME') !== '') return readLambdaPlatform(variables);
  if (readVariableText(variables, 'K_SERVICE') !== '') return CLOUD_RUN;
  return NODE_SERVER;
}

/** Returns Lambda's platform, with the memory of this function. */
export function readLambdaPlatform(variables: object): Platform {
  return lambdaPlatform(Number(readVariableText(variables, 'AWS_LAMBDA_FUNCTION_MEMORY_SIZE')) || 512);
}
