/** What the playground is given. All of it is in the link of the page. */
import type { SUPPORTED_VERSIONS } from '#engine/kubernetes';

export interface FleetSituation {
  readonly kubernetes: (typeof SUPPORTED_VERSIONS)[number];
  /** What the cluster has, as YAML: policies, bindings, params, namespaces, definitions, roles. */
  readonly cluster: string;
  /** Where `cluster` comes from, if the console has written it. It is shown beside the verdict until that text changes. */
  readonly origin?: string;
  /** Which cluster of a fleet it is: `prod,env=prod`. Empty for all bindings. */
  readonly view: string;
  /** The manifest of the request, or an AdmissionReview. */
  readonly object: string;
  /** The object before an UPDATE. */
  readonly oldObject: string;
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE';
  readonly user: string;
  /** Separated by commas. */
  readonly groups: string;
}

/** The texts that have an editor. */
export type DocumentName = 'cluster' | 'object' | 'oldObject';
