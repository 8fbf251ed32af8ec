/** Asks what a region and an account allow a function. An answer that cannot be read never stops a deployment. */
import type { Shell } from './shell.ts';

/** What Lambda answers for an operation that the region lacks. A missing right has another text. */
const UNKNOWN_OPERATION = /Unable to determine service\/operation name/;

/** The usual quota is 1,000, and that of a new account often 10. Below this, one rollout can use up all instances. */
const LOW_CONCURRENCY = 100;

export function lacksFunctionUrls(shell: Shell, functionName: string): boolean {
  const { errors } = shell.ask(['aws', 'lambda', 'get-function-url-config', '--function-name', functionName]);
  return UNKNOWN_OPERATION.test(errors);
}

export function checkConcurrency(shell: Shell): { readonly warnings: string[]; readonly unchecked: string[] } {
  const query = ['--query', 'AccountLimit.ConcurrentExecutions', '--output', 'text'];
  const { isOk, out } = shell.ask(['aws', 'lambda', 'get-account-settings', ...query]);
  if (!isOk || !/^\d+$/.test(out))
    return { warnings: [], unchecked: ['Lambda\'s quota "Concurrent executions", which is often 10 in a new account'] };

  const warning = `the account's quota lets Lambda run only ${out} instances at once, and each takes one review. Further reviews fail as in an outage. Raise "Concurrent executions" in Service Quotas`;
  return { warnings: Number(out) < LOW_CONCURRENCY ? [warning] : [], unchecked: [] };
}
