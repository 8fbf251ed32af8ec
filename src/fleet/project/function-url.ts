/** How this machine reaches the function of a project. */
import { isAddress, type Project } from './project.ts';

/** The codes of `getaddrinfo` for a name that does not exist, and for a resolver that does not answer. */
const UNRESOLVED: readonly unknown[] = ['ENOTFOUND', 'EAI_AGAIN'];

/**
 * Calls the function at `url`. A name like `host.minikube.internal` exists only in the cluster. If the store is a
 * folder and the URL has a port, the function runs on this machine, so it is then called at 127.0.0.1. The project's
 * own certificate has that address too, and keeps any other server from getting the request.
 */
export async function callFromHere<Reply>(
  { store, certificate }: Project,
  url: string,
  call: (url: string) => Promise<Reply>,
): Promise<Reply> {
  try {
    return await call(url);
  } catch (error) {
    const runsHere = !isAddress(store) && certificate !== undefined && /^https:\/\/[^/]+:\d/.test(url);
    if (!runsHere || !UNRESOLVED.includes((error as NodeJS.ErrnoException).code)) throw error;

    const local = new URL(url);
    local.hostname = '127.0.0.1';
    return call(local.href).catch(() => Promise.reject(error));
  }
}
