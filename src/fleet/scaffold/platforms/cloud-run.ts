/** The image on Google's Cloud Run. */
import { namesOf } from '#fleet/project';
import { fillTemplate, type ProjectValues, type SetupStep } from '../values.ts';
import { FOR_GITOPS, type PlatformScaffold } from './platform.ts';
import { BUILD_FLAGS, LACKS_IMAGE, SET_IMAGE, SET_URL, storeStep } from './steps.ts';

const DEPLOY = 'gcloud run services replace service.yaml';

/**
 * Cloud Run runs only amd64, and pulls a private image only from Artifact Registry: "Container runtime contract" and
 * "Deploying container images" in its manual. The upgrade writes the image into service.yaml.
 */
const BUILD_IMAGE: SetupStep = [
  `docker build --platform linux/amd64 ${BUILD_FLAGS} && ${SET_IMAGE} && postern init --upgrade .`,
  `${LACKS_IMAGE}. For Cloud Run it must be in Artifact Registry, or public on Docker Hub or GHCR`,
];

export const CLOUD_RUN_SCAFFOLD: PlatformScaffold = {
  name: 'cloud-run',
  canUse: ({ scheme }) => scheme === 'gs',
  needs: '--store gs://<bucket>',
  copies: FOR_GITOPS,
  deployment: { commands: [DEPLOY], image: 'gcr.io/google.com/cloudsdktool/google-cloud-cli:slim' },
  hasCertificate: false,
  unseals: false,
  isCentral: true,
  files: { 'service.yaml': ['deploy/cloud-run.yaml', serviceText] },
  steps(values) {
    const isComplete = values.googleProject && values.googleRegion;
    const next = values.hasPublicUrl ? SET_URL : 'its ingress is internal, so put your load balancer in front of it';
    return [
      storeStep(values),
      ...(values.image === undefined ? [BUILD_IMAGE] : []),
      [DEPLOY, isComplete ? next : `first fill in each <…> in service.yaml; ${next}`],
    ];
  },
};

function serviceText(template: string, values: ProjectValues): string {
  return fillTemplate(template, [
    [/(?<=^ {2}name: |serviceAccountName: )postern/gm, namesOf(values.name).id],
    [/(?<=ingress: )all/, values.hasPublicUrl ? 'all' : 'internal'],
    [/<region>/, values.googleRegion ?? '<region>'],
    [/<project>/, values.googleProject ?? '<project>'],
    [/<image>/, values.image ?? '<image>'],
    [/<store>/, values.store],
    [/<public keys>/, values.publicKeys],
    [/<status tokens>/, values.statusDigests],
  ]);
}
