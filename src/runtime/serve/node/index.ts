export { listen, type Tls } from './listen.ts';
export { createPool } from './pool.ts';
export { renewTls } from './renew-tls.ts';
export { fetchTrusting, type Reply, type RequestOptions, sendRequest } from './send-request.ts';
export { createLog } from './write-log.ts';
