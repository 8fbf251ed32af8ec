/** The sockets of `serve`. It gets another one when the `url` of its project changes. */
import { InputError } from '#engine/diagnostics';
import type { App } from '#runtime/serve';
import { type Listening, listen, type Tls } from '#runtime/serve/node/listen.ts';

export interface ListenAddress {
  /** Empty for all addresses of this machine. */
  readonly host: string;
  readonly port: number;
}

/** `url` and `port` are those of the first socket. */
export interface Listeners extends Listening {
  /**
   * Listens at this address too: clusters call the old one until they get new webhooks. Resolves to the new socket's
   * URL, or to `undefined` if none was needed. Rejects with `InputError`.
   */
  add(address: ListenAddress): Promise<string | undefined>;
}

/** Starts to listen on `first`. More addresses can be added later. Rejects with `InputError`. */
export async function openListeners(app: App, first: ListenAddress, firstTls: Tls | undefined): Promise<Listeners> {
  const sockets = new Map<ListenAddress, Listening>();
  let tls = firstTls;

  const open = async (address: ListenAddress): Promise<Listening> => {
    const socket = await listen(app, { ...address, ...(tls && { tls }) }).catch((cause: Error) => {
      throw new InputError(
        `cannot listen on port ${address.port}: ${cause.message}. Stop what uses it, or give another --port`,
        { cause },
      );
    });
    sockets.set(address, socket);
    return socket;
  };

  const close = async (address: ListenAddress): Promise<void> => {
    await sockets.get(address)?.stop();
    sockets.delete(address);
  };

  const { url, port } = await open(first);
  return {
    url,
    port,
    async add(address) {
      const onPort = [...sockets.keys()].filter((other) => other.port === address.port);
      if (onPort.some(({ host }) => host === '' || host === address.host)) return undefined;

      // A socket for all addresses needs the whole port.
      const replaced = address.host === '' ? onPort : [];
      await Promise.all(replaced.map(close));
      try {
        return (await open(address)).url;
      } catch (error) {
        await Promise.all(replaced.map(open));
        throw error;
      }
    },
    renew(next) {
      for (const socket of sockets.values()) socket.renew(next);
      tls = next;
    },
    stop: async () => void (await Promise.all([...sockets.keys()].map(close))),
  };
}
