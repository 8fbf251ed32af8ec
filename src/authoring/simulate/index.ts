export { type AssumedCluster, assumedCluster, assumedLookup } from './assumed-cluster.ts';
export { clusterView, parseCluster, type ViewRequest, withoutNamespaces } from './cluster-view.ts';
export { controllerUser, createsAnew, dependentsOf, podOf, WORKLOAD_RESOURCES } from './controllers.ts';
export { CUSTOM_WORKLOAD_KINDS, customPodTemplates } from './custom-workloads.ts';
export { describeDrops, warnOfDrops } from './dropped-objects.ts';
export { type EvaluationError, listErrors } from './evaluation-errors.ts';
export { explainerOf, notingOtherClusters, storyOf } from './explained.ts';
export { addImpliedGroups, impersonate, type User } from './impersonate.ts';
export { clusterKindsFor, type Kinds, typeOf } from './kinds.ts';
export { type FindLostPatches, lostPatchFinder, needsPatchProbe } from './lost-patches.ts';
export { buildRequest, createdObject, RequestError, resourceOfObject, storedObject } from './request.ts';
export { boundRules, couldMatch, replicaSetRules } from './resource-names.ts';
export {
  CONTEXT_KINDS,
  isParamWithoutNamespace,
  type Simulation,
  type Submission,
  simulate,
  submit,
} from './simulation.ts';
export { type Admission, type AdmissionOptions, combinePhases, decideThroughPhases } from './whole-admission.ts';
export { withAddedMetadata } from './workload-pods.ts';
export { WRITTEN_IMAGES, type WrittenImages } from './written-images.ts';
