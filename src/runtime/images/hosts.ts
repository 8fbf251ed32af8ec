/** Which hosts the function may call for a registry. */
import type { CompiledAttestor } from '#engine/policy';
import { excerpt, ImageFailure, UnlistedHost } from './failure.ts';

type Hosts = Pick<CompiledAttestor, 'tokenHosts' | 'redirectHosts'>;

/**
 * `<account>.dkr.ecr.<region>.amazonaws.com`, its dual-stack form `<account>.dkr-ecr.<region>.on.aws`, and both with
 * `-fips`. China has `.com.cn`, and the European Sovereign Cloud `.eu`. The group is the region.
 */
export const ECR_HOST = /^\d{12}\.dkr[.-]ecr(?:-fips)?\.([a-z0-9-]+)\.(?:amazonaws\.(?:com|com\.cn|eu)|on\.aws)$/;

/** The registries of each cloud. Google's are Artifact Registry, and gcr.io, which it serves too. */
const CLOUD_HOSTS = {
  aws: ECR_HOST,
  google: /^(?:[a-z0-9-]+-docker\.pkg\.dev|docker\.[a-z0-9-]+\.rep\.pkg\.dev|(?:(?:us|eu|asia)\.)?gcr\.io)$/,
  azure: /^[a-z0-9-]+\.azurecr\.io$/,
};

export type Cloud = keyof typeof CLOUD_HOSTS;

/** Returns the cloud whose identities can log in to a registry; `undefined` for any other host. */
export function cloudOf(host: string): Cloud | undefined {
  return (Object.keys(CLOUD_HOSTS) as Cloud[]).find((cloud) => CLOUD_HOSTS[cloud].test(host));
}

/** From the vendors' lists for firewalls; `$1` is the group of the pattern. Artifact Registry redirects within its own host. */
const KNOWN: readonly (readonly [RegExp, Hosts])[] = [
  [
    /^docker\.io$/,
    {
      tokenHosts: ['auth.docker.io'],
      redirectHosts: [
        'production.cloudflare.docker.com',
        'production.cloudfront.docker.com',
        'docker-images-prod.6aa30f8b08e16409b46e0173d6de2f56.r2.cloudflarestorage.com',
        'docker-images-prod.s3.dualstack.*.amazonaws.com',
        'docker-images-prod.s3.*.amazonaws.com',
        'docker-images-prod.s3.amazonaws.com',
      ],
    },
  ],
  [/^ghcr\.io$/, { redirectHosts: ['pkg-containers.githubusercontent.com'] }],
  [/^.+\.azurecr\.io$/, { redirectHosts: ['*.blob.core.windows.net', '*.data.azurecr.io'] }],
  [
    ECR_HOST,
    {
      redirectHosts: [
        'prod-$1-starport-layer-bucket.s3.$1.amazonaws.com',
        'prod-$1-starport-layer-bucket.s3.dualstack.$1.amazonaws.com',
        'prod-$1-starport-layer-bucket.s3-fips.$1.amazonaws.com',
        'prod-$1-starport-layer-bucket.s3-fips.dualstack.$1.amazonaws.com',
        'prod-$1-starport-layer-bucket.s3.amazonaws.com',
      ],
    },
  ],
];

/** Returns a registry's origin. As for Docker, only one on loopback speaks plain HTTP. */
export function registryOriginOf(host: string): string {
  const scheme = /^(?:localhost|127\.0\.0\.1)(?::\d+)?$/.test(host) ? 'http' : 'https';
  return new URL(`${scheme}://${host === 'docker.io' ? 'registry-1.docker.io' : host}`).origin;
}

/** The URL that a registry has named, if it is the registry's own or a listed one. Throws `ImageFailure`. */
export function allowedUrl(location: string, from: URL, registry: string, list: keyof Hosts, attestor: Hosts): URL {
  const url = URL.canParse(location, from.href) ? new URL(location, from) : undefined;
  if (!url?.host || url.username || url.password || url.origin !== registryOriginOf(url.host))
    throw new ImageFailure(`${registry} refers to an address that is not plain HTTPS`);
  const known = KNOWN.flatMap(([pattern, hosts]) =>
    pattern.test(registry) ? (hosts[list] ?? []).map((host) => registry.replace(pattern, host)) : [],
  );
  const fits = (listed: string): boolean => isListed(url.host, listed);
  if (url.origin === registryOriginOf(registry) || [...known, ...(attestor[list] ?? [])].some(fits)) return url;
  throw new UnlistedHost(`${registry} refers to ${excerpt(url.host)}, which is not in the attestor's \`${list}\``);
}

/** A `*` at the beginning stands for any subdomain. Elsewhere, which only `KNOWN` has, it stands for a region of AWS. */
function isListed(host: string, listed: string): boolean {
  if (listed.startsWith('*.')) return host.endsWith(listed.slice(1));
  return host === listed || host.replace(/\.[a-z]{2}-[a-z]+-\d\./, '.*.') === listed;
}
