/**
 * Which proxy a connection takes, by `HTTPS_PROXY` and `NO_PROXY`. The entries mean what they mean to kubectl (Go's
 * package httpproxy).
 */
import { BlockList, isIP } from 'node:net';

type Variables = Readonly<Record<string, string | undefined>>;

/** Returns the address in `HTTPS_PROXY`, or an empty string. A SOCKS proxy, as of `ssh -D`, is left to kubectl. */
export function proxyAddress(env: Variables = process.env): string {
  const address = (env['HTTPS_PROXY'] || env['https_proxy'] || '').trim();
  return /^socks\w*:\/\//i.test(address) ? '' : address;
}

/**
 * Returns the proxy for a host. `undefined` for a direct connection. Throws for a proxy that cannot be used; the
 * message lacks its address, which can hold a password.
 */
export function proxyFor(hostname: string, port: number, env: Variables = process.env): URL | undefined {
  const address = proxyAddress(env);
  const host = withoutBrackets(hostname.toLowerCase());
  const exempt = (env['NO_PROXY'] || env['no_proxy'] || '').toLowerCase().match(/[^\s,]+/g) ?? [];
  if (address === '' || exempt.some((entry) => matches(entry, host, port))) return undefined;
  const text = address.includes('://') ? address : `http://${address}`;
  const proxy = /^https?:/i.test(text) && URL.canParse(text) ? new URL(text) : undefined;
  // A proxy on another machine would reach its own loopback interface.
  if (isLoopback(host) && !(proxy && isLoopback(withoutBrackets(proxy.hostname)))) return undefined;
  if (proxy) return proxy;
  throw new Error(`HTTPS_PROXY must be like http://proxy.example.com:3128: correct it, or add ${host} to NO_PROXY`);
}

/** A URL writes an IPv6 address in brackets, and a socket takes it without. */
export function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, '');
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || isInRange(host, '127.0.0.0/8') || isInRange(host, '::1');
}

/** `example.com` is that host and its subdomains; `.example.com` and `*.example.com` are only the subdomains. */
function matches(entry: string, host: string, port: number): boolean {
  if (entry === '*') return true;
  const [, name = entry, onlyPort] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== undefined && Number(onlyPort) !== port) return false;
  if (isIP(host)) return isInRange(host, withoutBrackets(name));
  return host === name || host.endsWith(`.${name.replace(/^\*?\./, '')}`);
}

/** `range` is an address or a CIDR range. For any other text, the result is false. */
function isInRange(host: string, range: string): boolean {
  const [family, allBits] = isIP(host) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  const [, network = '', bits = allBits] = /^([^/]+)(?:\/(\d+))?$/.exec(range) ?? [];
  if (!isIP(host) || isIP(network) !== isIP(host) || Number(bits) > allBits) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(host, family);
}
