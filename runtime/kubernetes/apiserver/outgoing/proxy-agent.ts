/**
 * Chooses the proxy for servers outside of the site from `HTTPS_PROXY` and `NO_PROXY`, as kube-apiserver
 * does. The proxy support of Node.js is not enough, because it does not understand networks such as
 * 10.0.0.0/8 in `NO_PROXY`. Requests to nodes, pods and Services do not use this file.
 */
import http from 'node:http';
import https from 'node:https';
import { BlockList, isIP } from 'node:net';

type Environment = Readonly<Record<string, string | undefined>>;

let known: { readonly proxy: string; readonly agent: https.Agent } | null = null;

/** Returns the agent for a request to this host; undefined if the host is reached directly. */
export function proxyAgentFor(host: string, environment: Environment = process.env): https.Agent | undefined {
  const { HTTPS_PROXY: proxy = '', NO_PROXY: direct = '' } = environment;
  if (proxy === '' || isReachedDirectly(host, direct)) return undefined;
  if (known?.proxy !== proxy) known = { proxy, agent: new https.Agent({ proxyEnv: { HTTPS_PROXY: proxy } }) };
  return known.agent;
}

/**
 * Like `proxyAgentFor`, but for a URL. An `http:` URL uses `HTTP_PROXY`. Returns false if no proxy is needed;
 * the request then gets its own connection.
 */
export function agentForUrl(
  { protocol, hostname }: URL,
  environment: Environment = process.env,
): http.Agent | false {
  if (protocol === 'https:') return proxyAgentFor(hostname, environment) ?? false;
  const { HTTP_PROXY = '', NO_PROXY = '' } = environment;
  if (HTTP_PROXY === '' || isReachedDirectly(hostname, NO_PROXY)) return false;
  return new http.Agent({ proxyEnv: { HTTP_PROXY } });
}

/**
 * Whether the host is this machine, or is in the list. The list has addresses, networks and host names. A
 * host name includes its subdomains, and an asterisk stands for all hosts.
 */
export function isReachedDirectly(host: string, list: string): boolean {
  const name = host.replace(/^\[|\]$/g, '').toLowerCase();
  const entries = ['localhost', '127.0.0.0/8', '::1', ...list.toLowerCase().split(',')];
  return entries.map((entry) => entry.trim()).some((entry) => entry !== '' && matches(name, entry));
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
