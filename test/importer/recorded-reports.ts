/** What a running Kyverno and Gatekeeper have reported for test/cluster/kyverno/scanned.ts. leave-kyverno.cluster.ts records it. */

/** `recording` is `gatekeeper`, or the API group of Kyverno's reports. */
export const recordingFile = (recording) => `test/importer/recorded/${recording}.json.gz`;

export const resultsOf = (rules) =>
  Object.fromEntries(rules.map(({ kind, name, result }) => [`${kind} ${name}`, result]));

export const expectedOf = (recording) => (recording === 'gatekeeper' ? OF_GATEKEEPER : OF_KYVERNO);

const OF_KYVERNO = {
  'ClusterPolicy baseline': 'equal',
  'ClusterPolicy live-limits': 'equal',
  'ClusterPolicy owner': 'equal',
  'ClusterPolicy replicas': 'equal',
  'ClusterPolicy shipper': 'not compared',
  'ClusterPolicy stage': 'equal',
  'ClusterPolicy tag': 'equal',
  'ClusterPolicy team': 'equal',
  'ClusterPolicy unscanned': 'not compared',
  'Policy shop/ports': 'equal',
  'ValidatingPolicy registry': 'equal',
};

const OF_GATEKEEPER = {
  'NeedsLabel cut': 'not compared',
  'NeedsLabel team': 'equal',
  'NewHostNetwork pods': 'not compared',
  'NoNodePort services': 'equal',
  'AssignMetadata audited': 'equal',
};
