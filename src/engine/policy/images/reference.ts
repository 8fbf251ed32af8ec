/** Image references as container runtimes read them (distribution/reference ParseDockerRef), and the globs that select them. */

export interface ImageReference {
  /** The registry in lower case, without the default port. All names of Docker Hub are `docker.io`. */
  readonly host: string;
  readonly repository: string;
  readonly tag: string;
  /** `sha256:<hex>`. With it, a runtime ignores the tag. */
  readonly digest: string | undefined;
}

const HUB = 'docker.io';
const HUB_NAMES = [HUB, 'index.docker.io', 'registry-1.docker.io', 'registry.hub.docker.com'];
const MAX_LENGTH = 512;
const HOST = /^[a-z0-9][a-z0-9.-]*(:\d{1,5})?$/;
const COMPONENT = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/;
const NAME = /^([^:@]+)(?::(\w[\w.-]{0,127}))?(?:@(sha256:[0-9a-f]{64}))?$/;

/** Parses an image reference. `undefined` for an invalid one, and for a digest that is not SHA-256. */
export function parseImage(text: string): ImageReference | undefined {
  if (text.length > MAX_LENGTH) return undefined;
  const { host, path } = splitHost(text);
  const [, name = '', tag = 'latest', digest] = NAME.exec(path) ?? [];
  if (!HOST.test(host) || !name.split('/').every((part) => COMPONENT.test(part))) return undefined;
  return { host, repository: host === HUB && !name.includes('/') ? `library/${name}` : name, tag, digest };
}

/** One name for all spellings of a registry. */
export function canonicalHost(written: string): string {
  const host = written
    .toLowerCase()
    .replace(/\.?:0*/, ':')
    .replace(/:443$|\.$/, '');
  return HUB_NAMES.includes(host) ? HUB : host;
}

/** The canonical host of a reference or a glob, and what follows it. */
export function splitHost(text: string): { readonly host: string; readonly path: string } {
  const first = text.slice(0, Math.max(0, text.indexOf('/')));
  if (!/[.:A-Z]|^localhost$/.test(first)) return { host: HUB, path: text };
  return { host: canonicalHost(first), path: text.slice(first.length + 1) };
}

/** Whether a text is `<host>/<repository>`, with `*` in the repository only. On Docker Hub, the account is a name or everything. */
export function isImageGlob(glob: string): boolean {
  const { host, path } = splitHost(glob);
  if (path === glob || /[:@]/.test(path) || !parseImage(`${host}/${path.replaceAll('*', 'x')}`)) return false;
  return host !== HUB || path === '*' || !/^[^/]*\*/.test(path);
}

/** The RE2 pattern for every spelling of the images that some globs select, with any tag or digest. */
export function imagePattern(globs: readonly string[]): string {
  if (globs.length === 0) return '[^\\s\\S]';
  return `^(?:${[...new Set(globs.flatMap(spellings))].join('|')})(?:[:@][^/]*)?$`;
}

/** A first component that is no host: it has no dot, colon or capital, and is not `localhost`. */
const ACCOUNT = [...'localhost'].reduceRight(
  (rest, letter) => `(?:[^/.:A-Z${letter}][^/.:A-Z]*|${letter}${rest})?`,
  '[^/.:A-Z]+',
);

function spellings(glob: string): readonly string[] {
  const { host, path } = splitHost(glob);
  if (host !== HUB) return [hostPattern([host]) + pathPattern(path, '[^:@]*')];
  const hub = hostPattern(HUB_NAMES);
  if (path === '*') return [`${hub}[^:@]*`, `${ACCOUNT}/[^:@]*`, '[^/:@]+'];
  const full = path.includes('/') ? path : `library/${path}`;
  const [, official] = /^library\/([^/]+)$/.exec(full) ?? [];
  const paths = [pathPattern(full, '[^:@]*'), ...(official ? [pathPattern(official, '[^/:@]*')] : [])];
  return [`(?:${hub})?(?:${paths.join('|')})`];
}

/** The names have the same port. */
function hostPattern(names: readonly string[]): string {
  const port = names[0]?.split(':')[1];
  const hosts = names.map((name) => name.replace(/:.*/, '').replaceAll('.', '\\.'));
  return `(?i:${hosts.join('|')})\\.?${port ? `:0*${port}` : '(?::0*443)?'}/`;
}

function pathPattern(path: string, wildcard: string): string {
  return path.replaceAll('.', '\\.').replace(/\*+/g, wildcard);
}
