/**
 * Advises a user whose `url` is a loopback address that the cluster cannot reach. To an API server in a container or a
 * virtual machine, 127.0.0.1 is that container or machine, and not the user's laptop.
 */
import type { Cluster } from '#runtime/bundle';
import { isLoopback, withoutBrackets } from '#runtime/http-client/proxy-settings.ts';
import { connectionOf, declaredIn } from '../documents/connection.ts';
import { askFunction } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';

/** What to set `url` to, if its loopback address can be why a probe has failed for `reason`. Never rejects. */
export async function loopbackAdvice(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  reason: string,
): Promise<string | undefined> {
  const { url = '' } = fleet.project;
  const { service, record } = connectionOf(name, cluster);
  // A cluster that has had its webhooks has reached the function before.
  const isFirstContact = record.applied === undefined;
  // minikube's API server has the port 8443 too. It calls itself, and fails on its own certificate.
  const isUnreached = reason.includes('dial tcp') || (isFirstContact && reason.includes('x509'));
  if (!isUnreached || service !== undefined || !URL.canParse(url)) return undefined;

  const { hostname, port } = new URL(url);
  if (!isLoopback(withoutBrackets(hostname))) return undefined;

  const answersHere = (await askFunction(fleet)).kind === 'answered';
  // The address has worked before, so the function is simply down.
  if (!answersHere && !isFirstContact) return undefined;

  const urlWithHost = (host: string): string => `https://${host}${port && `:${port}`}`;
  return [
    answersHere ? 'the function answers this machine, but' : 'check that `postern serve` runs. Also,',
    `an API server in a container or VM cannot reach the loopback address ${hostname}. For such a cluster, set \`url\` in`,
    `postern.yaml to ${urlWithHost('host.docker.internal')} (Docker Desktop, also with kind), ${urlWithHost('host.minikube.internal')}`,
    `(minikube) or ${urlWithHost('<gateway>')} (kind on Linux: see \`docker network inspect kind\`), and ${declaredIn(fleet.project, name) ? 'sync' : 'connect'} again`,
  ].join(' ');
}
