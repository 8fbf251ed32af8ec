/** The parts of the server that need Node: the HTTP listener, the pool of threads, and the log on standard output. */

export { fetchTrusting, type Reply, type RequestOptions, sendRequest } from '#runtime/http-client/send-request.ts';
export { listen, type Tls } from './listen.ts';
export { createPool } from './pool.ts';
export { renewTls } from './renew-tls.ts';
export { createLog } from './write-log.ts';
