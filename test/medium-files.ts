/**
 * Test files that need only Node and Git, but that `npm test` leaves to `test:all`, unless a filter names them. Each
 * layer keeps some of its tests in `npm test`.
 */
export const MEDIUM_FILES = [
  // They need the whole of `dist/`: see `support/needed-build.ts`.
  'apps/console/play',
  'authoring/check/judge/threads',
  'dist/*',

  // Most of these run whole commands against a simulated fleet.
  'apps/cli/!(commands|test|test-mutation-errors)',
  'apps/cli/{catalog,connect,editor,fleet,migrate,pages,serve}/*',
  'apps/cli/{check,report,why}/!(check|report|why)',
  'apps/cli/check/check-fleet',
  'authoring/files/{read-and-write,read-document}',
  'fleet/operations/*',
  'fleet/operations/{audit,bundles,deliver,gitops,installation,join,observe,plan,pods,rollout,state}/*',
  'fleet/operations/{facts,health,render,sync}/!(facts|render|signing-keys|sync-guards)',
  'fleet/operations/objects/manifest-text',
  'fleet/operations/publish/{failing-policies,guards,older-readers,suspend-policy,trial}',
  'scenarios/!(denial-messages)',

  // Each takes a process of its own.
  'compat/format-8-*',
  'runtime/images/*',
  'runtime/store/{aws-proxy,r2,reserve,rest/rest,s3,worker-store}',

  // Each takes more than about three seconds of CPU time.
  'authoring/check/judge/mutation-reach',
  'compiler/compile/{exceptions/allowed-values,fields/repairs}',
  'compiler/prefilter/shards',
  'compiler/webhook/{deny-first,timeouts}',
  'engine/cel/bounds',
  'engine/policy/work-limit',
  'fleet/report/rollups-keep-answers',
  'importer/{import,kyverno/exceptions/exception-ends,readable-output,rego/inventory,rego/syntax/syntax}',
  'runtime/facts/compact',
  'runtime/serve/{node/shared-lookups,telemetry/crowded-hour,round-trips,store-routes/routes}',
  'sender/cached-store',
].map((name) => `test/${name}.test.ts`);
