/**
 * Options for a test's HTTP server, so that it never closes a connection. The API server does not repeat a call whose
 * connection closes under it. By default, Node closes an idle connection after 5 s, and an unused one after 60 s.
 */
export const KEEPS_CONNECTIONS = { keepAliveTimeout: 0, headersTimeout: 0, requestTimeout: 0 };
