/**
 * The files whose proof another file gives too. They run with `POSTERN_TEST_ALL=1`, or if a filter names them. Each
 * key is a path below test/cluster without its ending, and its value says what runs always.
 */
export const REPEATS: Readonly<Record<string, string>> = {
  // They judge the benchmarks' own code, and nothing of the product.
  benchmarks: 'nothing',

  // Upgrades from releases before the last.
  'upgrade/chart-upgrade': 'node/kubelet, test/compat/last-release',

  // Further journeys from the setup to a denial.
  'fleet/fleet': 'fleet/sync, docs',
  'fleet/no-access': 'production/production',
  'platforms/lambda': 'production/production',
  'platforms/worker': 'platforms/from-clone',
  'prefilter/prefilter-fleet': 'prefilter/outage, prefilter/failures, production/production',
};
