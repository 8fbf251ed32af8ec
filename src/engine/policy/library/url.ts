/** Kubernetes' CEL library for URLs. */
import { CelError, CelMap, type Library, TextList, type Value } from '#engine/cel/runtime.ts';
import type { Work } from '#engine/values';
import { bytesOf, decodeByteString } from './byte-string.ts';
import { KubernetesValue, readOnce } from './kubernetes-value.ts';
import {
  escapedPart,
  parseRequestUri,
  parseUrl,
  queryValues,
  splitHostAndPort,
  type Url,
  urlText,
} from './url-parse.ts';

/** A URL in CEL. URLs with the same text are equal. */
export class UrlValue extends KubernetesValue {
  readonly typeName = 'kubernetes.URL';
  readonly url: Url;

  constructor(url: Url) {
    super();
    this.url = url;
  }

  override get weight(): number {
    const { host, path, query, fragment } = this.url;
    return 8 * (host.length + path.written.length + query.length + fragment.written.length);
  }

  protected override equalsSame(other: Value): boolean | undefined {
    return other instanceof UrlValue ? urlText(this.url) === urlText(other.url) : undefined;
  }

  override toString(): string {
    return decodeByteString(urlText(this.url));
  }
}

/** What parsing a URL takes more than other parsers, since it works with bytes. */
const STEPS_PER_CHARACTER = 4;

const CONVERSION = 'URL parse error during conversion from string:';

/** The text must be a request URI, but is parsed as a URL (API server: pkg/cel/library/urls.go stringToUrl). */
function url(this: Work, text: string): UrlValue | CelError {
  this.spend(text.length * STEPS_PER_CHARACTER);
  const bytes = bytesOf(text);
  const request = parseRequestUri(bytes);
  if ('error' in request) return new CelError(`${CONVERSION} ${request.error}`);
  const parsed = parseUrl(bytes);
  return 'error' in parsed ? new CelError(`${CONVERSION} ${parsed.error}`) : new UrlValue(parsed);
}

/** The error of a text that is not a request URI. */
export function requestUriFault(text: string): string | undefined {
  const parsed = parseRequestUri(bytesOf(text));
  return 'error' in parsed ? parsed.error : undefined;
}

function query({ url }: UrlValue): Value {
  return new CelMap(
    Array.from(
      queryValues(url.query),
      ([key, values]) => [decodeByteString(key), TextList.holding(values.map(decodeByteString))] as const,
    ),
  );
}

const GETTERS: readonly (readonly [name: string, id: string, of: (url: Url) => string])[] = [
  ['getScheme', 'url_get_scheme', ({ scheme }) => scheme],
  ['getHost', 'url_get_host', ({ host }) => host],
  ['getHostname', 'url_get_hostname', ({ host }) => splitHostAndPort(host).hostname],
  ['getPort', 'url_get_port', ({ host }) => splitHostAndPort(host).port],
  ['getEscapedPath', 'url_get_escaped_path', ({ path }) => escapedPart(path, 'path')],
];

/** API server: pkg/cel/library/urls.go. */
export const urls: Library = {
  name: 'kubernetes.urls',
  overloads: [
    {
      name: 'url',
      id: 'string_to_url',
      signature: '(string) -> kubernetes.URL',
      run: url,
      specialize: readOnce(
        (text, work) => url.call(work, text),
        (value) => value,
      ),
    },
    ...GETTERS.map(([name, id, of]) => ({
      name,
      id,
      signature: 'kubernetes.URL.() -> string',
      run: (value: UrlValue) => decodeByteString(of(value.url)),
    })),
    { name: 'getQuery', id: 'url_get_query', signature: 'kubernetes.URL.() -> map<string, list<string>>', run: query },
    {
      name: 'isURL',
      id: 'is_url_string',
      signature: '(string) -> bool',
      run(this: Work, text: string) {
        this.spend(text.length * STEPS_PER_CHARACTER);
        return requestUriFault(text) === undefined;
      },
    },
  ],
};
