/** Makes the sample objects on which `lint`, a plan and `add` try policies. What no sample shows can still exist. */
export { BARE_POD, listMirroredImages, listPodVariants, usualImages } from './pods.ts';
export { readTestFiles, readTestObjects, SAMPLE_NAMESPACE, type TestObject, type TestText } from './test-objects.ts';
export { wrapTemplate } from './workloads.ts';
