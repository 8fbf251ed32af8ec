/**
 * For `node --import`. It moves the clock by `CLOCK_SHIFT_MS`, so that a fixture never ages. Signed documents name the
 * ports of their recording, and `PORT_MAP=<recorded>:<today>,…` sends those calls to the ports of this run.
 *
 * It reads both variables at each use, because one process can run several commands (warm-commands/pool.ts).
 */
import { Socket } from 'node:net';

const RealDate = Date;
const now = () => RealDate.now() + Number(process.env.CLOCK_SHIFT_MS ?? 0);

globalThis.Date = new Proxy(RealDate, {
  construct: (_, args, target) => Reflect.construct(RealDate, args.length > 0 ? args : [now()], target),
  get: (_, key) => (key === 'now' ? now : RealDate[key]),
});

function portOfToday(port) {
  const pairs = (process.env.PORT_MAP ?? '').split(',').map((pair) => pair.split(':').map(Number));
  return new Map(pairs).get(Number(port));
}

const { connect } = Socket.prototype;

Socket.prototype.connect = function (...args) {
  // Node passes either a port, the options, or a list that begins with the options.
  const [first] = [args[0]].flat();
  if (typeof first !== 'object') args[0] = portOfToday(first) ?? first;
  else if (portOfToday(first.port)) first.port = portOfToday(first.port);

  return connect.apply(this, args);
};
