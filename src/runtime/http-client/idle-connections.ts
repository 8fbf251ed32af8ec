/**
 * Keeps requests off dead connections. Lambda and NAT gateways drop idle connections without a FIN, all at once, and
 * the next request on one is reset or gets no answer. An agent's own `timeout` does not run in a frozen process.
 */
import type { Agent } from 'node:http';
import type { Socket } from 'node:net';
import { timeSince } from '#engine/values';

/** As in Node's global agent. */
const MAX_IDLE_MS = 5_000;

const watchedAgents = new WeakSet<Agent>();
const idleSince = new WeakMap<Socket, number>();

/** Call it before each request. It closes the connections that have been idle for too long. */
export function closeStaleConnections(agent: Agent): void {
  if (!watchedAgents.has(agent)) {
    watchedAgents.add(agent);
    agent.on('free', (socket: Socket) => idleSince.set(socket, Date.now()));
  }

  for (const socket of idleSockets(agent)) {
    if (timeSince(idleSince.get(socket) ?? 0, Date.now()) > MAX_IDLE_MS) socket.destroy();
  }
}

/** Call it after a connection has failed, so that the retry opens a new one. Requests under way go on. */
export function closeIdleConnections(agent: Agent): void {
  for (const socket of idleSockets(agent)) socket.destroy();
}

function idleSockets(agent: Agent): readonly Socket[] {
  return Object.values(agent.freeSockets).flatMap((sockets) => sockets ?? []);
}
