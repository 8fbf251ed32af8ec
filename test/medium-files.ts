/**
 * Test files that need only Node and Git, but that `npm test` leaves to `test:all`, unless a filter names them. Each
 * layer keeps some of its tests in `npm test`.
 */
export const MEDIUM_FILES = [
  // They need the whole of `dist/`: see `support/needed-build.ts`.
  'apps/console/play',
  'authoring/check/threads',
  'dist/*',

  // Most of these run whole commands against a simulated fleet.
  'apps/cli/!(check|commands|report|testing|why)',
  'apps/cli/{check,why}-*',
  'fleet/operations/!(denials|facts|render|sync-guards)',
  'fleet/operations/publish/{failing-policies,guards,older-readers,suspend-policy,trial}',
  'fleet/operations/sync/*',

  // Each takes a process of its own.
  'compat/format-8-*',
  'runtime/images/*',
  'runtime/store/{aws-proxy,r2,reserve,rest,s3,worker-store}',

  // Each takes more than about three seconds of CPU time.
  'authoring/check/mutation-reach',
  'compiler/compile/{allowed-values,repairs}',
  'compiler/prefilter/shards',
  'compiler/webhook/{deny-first,timeouts}',
  'engine/cel/bounds',
  'engine/policy/work',
  'fleet/report/same-answers',
  'importer/{exception-ends,import,readable,rego-inventory,rego-syntax}',
  'runtime/facts/compact',
  'runtime/serve/{telemetry/crowded-hour,round-trips,store-routes/routes}',
  'sender/cached-store',
].map((name) => `test/${name}.test.ts`);
