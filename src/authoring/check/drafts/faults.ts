/**
 * Finds the violators that no exception could name, so that each draft compiles. A custom resource or a file can hold
 * any value. So a limit that the compiler puts on an exception's fields (compiler/compile/exceptions) needs a test here
 * too, if a draft copies that field from the object.
 */

import type { Violator } from '../results.ts';
import { impossibleName, KIND_NAME } from './names.ts';
import { allowedFor } from './values.ts';

const MAX_PORT = 65_535;

/** Returns why no exception can be written for a violator, as the start of a sentence. `undefined` if one can. */
export function whyNotWritable({ kind, namespace, containers = [], values }: Violator): string | undefined {
  if (!KIND_NAME.test(kind)) return `no kind can be named \`${kind}\``;
  if (namespace !== '' && impossibleName('namespace', [namespace]) !== undefined)
    return `no namespace can be named \`${namespace}\``;

  const { hostPaths = [], hostPorts = [] } = values ? allowedFor([values], undefined) : {};
  const container = impossibleName('container', [
    ...containers,
    ...hostPaths.flatMap((hostPath) => hostPath.containers ?? []),
  ]);
  if (container !== undefined) return `no container can be named \`${container}\``;

  const port = hostPorts.find((hostPort) => !Number.isInteger(hostPort) || hostPort < 1 || hostPort > MAX_PORT);
  return port === undefined ? undefined : `no host port can be ${port}`;
}
