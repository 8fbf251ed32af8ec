/** Steps that several platforms print. */
import type { ProjectValues, SetupStep } from '../values.ts';

export const INSTALL: SetupStep = ['npm install', 'the pinned deployment tool; commit package-lock.json'];
export const SET_URL =
  'write the address that it prints into postern.yaml, as `url`, or give it to `postern connect --url`';

export const BUILD_FLAGS = '--file postern/Dockerfile --build-arg BUILT=postern --tag "$IMAGE" --push .';
/**
 * The command that sets `image` in postern.yaml. It replaces an earlier one, so that it can be repeated. `sed -i`
 * differs between Linux and macOS.
 */
export const SET_IMAGE = `{ grep -v '^image:' postern.yaml; echo "image: $IMAGE"; } > .postern/edited && mv .postern/edited postern.yaml`;
export const LACKS_IMAGE =
  'this postern is not a release, so it has no image, and this step builds one: set IMAGE to a <registry>/postern:<tag> that clusters can pull';

/** Lists the steps that build the image: none for a release. With a branch, the project's senders need it too. */
export function imageSteps({ image, branch }: ProjectValues): readonly SetupStep[] {
  if (image !== undefined) return [];
  return [[`docker build ${BUILD_FLAGS}${branch ? ` && ${SET_IMAGE}` : ''}`, LACKS_IMAGE]];
}

export function setupStep(script: string, { image }: ProjectValues, made = 'the bucket, the function'): SetupStep {
  const command = `bash postern/setup/${script}`;
  const why = `makes ${made} and the access of the workflow`;
  return image === undefined ? [`${command} "$IMAGE"`, `${why}; ${LACKS_IMAGE}`] : [command, why];
}

/** Where the manual has the commands for a store, by its scheme. */
const PAGES: Readonly<Record<string, string>> = {
  gs: 'docs/deploy/google-cloud.md',
  azblob: 'docs/deploy/azure.md',
};

export function storeStep({ address }: ProjectValues): SetupStep {
  const page = PAGES[address.scheme] ?? 'docs/deploy/in-cluster.md';
  return [undefined, `make the bucket, and give the function and CI their access: ${page}`];
}
