export { checkDockerConfig, dockerCredentials, type RegistryCredentials } from './credentials.ts';
export { type Cloud, cloudOf, ECR_HOST } from './hosts.ts';
export { PROVEN_READS, REFUSED_PASSWORD } from './probe-registry.ts';
export { createImageVerifier, type ImageReview, type ImageVerifier, type RegistryReport } from './verifier.ts';
