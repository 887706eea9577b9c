/**
 * Chooses the proxy for a URL by the rules of Go, so that Trivet agrees with containerd, restic and kubectl.
 * Node's own support lacks networks such as 10.0.0.0/8 in `NO_PROXY`, and proxies without a scheme.
 */
import { BlockList, isIP } from 'node:net';
import { HttpError } from './http-error.ts';
import { hostOf, portOf } from './url-parts.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Returns null if the server is reached directly. Throws `HttpError` if the variable is unusable. */
export function proxyFor(url: URL, environment: Environment = process.env): URL | null {
  const spelling = (name: string) => (environment[name] ? name : name.toLowerCase());
  const name = spelling(url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
  const text = environment[name]?.trim();
  if (!text || isLoopback(url) || isListed(url, environment[spelling('NO_PROXY')] ?? '')) return null;
  const proxy = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (proxy === null || !/^https?:$/.test(proxy.protocol))
    throw new HttpError('BAD_PROXY', `${name} is not the address of an HTTP proxy`);
  return proxy;
}

export function isLoopback(url: URL): boolean {
  return isListed(url, 'localhost,127.0.0.0/8,::1');
}

/** An entry is `*`, a network, or an address or a name with an optional port. Names include subdomains. */
function isListed(url: URL, list: string): boolean {
  const entries = list.toLowerCase().match(/[^\s,]+/g) ?? [];
  return entries.some((entry) => {
    const [, host = entry, port] = /^\[(.*)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
    return (port === undefined || Number(port) === portOf(url)) && matches(hostOf(url), host);
  });
}

function matches(host: string, entry: string): boolean {
  const [address = '', length] = entry.split('/');
  const version = isIP(address);
  if (version !== 0) return isIP(host) !== 0 && isInNetwork(host, address, length);
  return entry === '*' || host === entry || host.endsWith(`.${entry.replace(/^\*?\./, '')}`);
}

function isInNetwork(host: string, address: string, length: string | undefined): boolean {
  const bits = isIP(address) === 4 ? 32 : 128;
  const prefix = length === undefined ? bits : Number(length);
  if (!Number.isInteger(prefix) || prefix < 0 || prefix > bits) return false;
  const network = new BlockList();
  network.addSubnet(address, prefix, familyOf(address));
  return network.check(host, familyOf(host));
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 4 ? 'ipv4' : 'ipv6';
}
