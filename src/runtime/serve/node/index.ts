export { fetchTrusting, type Reply, type RequestOptions, sendRequest } from '#runtime/http-client/send-request.ts';
export { listen, type Tls } from './listen.ts';
export { createPool } from './pool.ts';
export { renewTls } from './renew-tls.ts';
export { createLog } from './write-log.ts';
