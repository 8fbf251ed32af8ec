/**
 * The environment for kubectl, the API server and other Go programs. Several test files run at once, so each process gets one core. With that and fewer
 * garbage collections, they need about a third less CPU time: most processes are kubectl, which ends before it needs a collection.
 */
export const GO_SETTINGS = { GOMAXPROCS: '1', GOGC: '400', GOMEMLIMIT: '768MiB' };
