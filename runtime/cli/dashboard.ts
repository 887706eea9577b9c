/**
 * `trivet dashboard`: gets sign-in links from a node, opens one, and prints the other as text and QR code.
 */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { devNull } from 'node:os';
import tls from 'node:tls';
import { promisify } from 'node:util';
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { type DashboardLinks, linksPath } from '../admin/dashboard.ts';
import { messageOf } from '../base/message-of.ts';
import { oneLine, writeUnfiltered } from '../base/terminal-output.ts';
import { parseEndpoint } from '../peers/address-book.ts';
import { type Endpoint, formatEndpoint } from '../peers/endpoint.ts';
import { listRunning } from './clusters/running-clusters.ts';
import { defaultSocket, localClusterBehind, localClusterOf, remoteOf } from './commands/reach-node.ts';
import { chooseEndpoint, formatLinks, readAddress } from './dashboard-link.ts';
import { grafanaDataSource, throughLocalPort } from './grafana-source.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const probeMilliseconds = 5_000;

export async function dashboardCommand(agent: AgentAddress, input: Input): Promise<void> {
  if (input.flag('grafana')) return await printDataSource(agent, input);
  const address = input.text('address') ?? forwardedAddress(input);
  if (address !== undefined && readAddress(address, 1) === null)
    throw usageError(`--address ${address}: it must be HOST or HOST:PORT, with an IPv6 address in brackets.`);
  const links = await askLinks(agent, input);
  const endpoint = chooseEndpoint(links, address);
  const origin = `https://${formatEndpoint(endpoint)}`;
  const [forBrowser, printed] = links.tokens;
  const link = `${origin}/#sign-in=${printed}`;
  const problem = await probe(endpoint, links);
  if (problem !== null) process.stderr.write(`trivet: ${problem}\n`);
  if (links.hasNoRights)
    process.stderr.write(
      `trivet: ${oneLine(links.user)} has no rights, so the page will be empty. Check the name, or bind a role to it, such as "view".\n`,
    );
  if (input.flag('json')) {
    const { node, user, expiresInSeconds, fingerprint } = links;
    process.stdout.write(`${JSON.stringify({ link, node, user, expiresInSeconds, fingerprint }, null, 2)}\n`);
    return;
  }
  writeUnfiltered(process.stdout, formatLinks(links, link, process.stdout.isTTY === true));
  if (problem === null && !input.flag('print')) await openBrowser(`${origin}/#open=${forBrowser}`);
}

/** `trivet remote-access connect` names the local port of the dashboard of `TRIVET_SERVER`. */
function forwardedAddress(input: Input): string | undefined {
  const { TRIVET_SERVER: server, TRIVET_DASHBOARD: address } = process.env;
  return server && address && remoteOf(input)?.server === server ? address : undefined;
}

async function printDataSource(agent: AgentAddress, input: Input): Promise<void> {
  const access = await askAgent(agent, 'monitoring.grafana');
  const route = { local: localClusterOf(input), server: remoteOf(input)?.server, running: listRunning() };
  process.stdout.write(grafanaDataSource(throughLocalPort(access, route), askedHost(input) ?? null));
}

/** The host of `--server`, if the machine there is the one that answers. */
function askedHost(input: Input): string | undefined {
  const remote = remoteOf(input);
  if (localClusterBehind(input)) return '127.0.0.1';
  return remote?.server === undefined || remote.node !== undefined
    ? undefined
    : parseEndpoint(remote.server, 0)?.host;
}

async function askLinks(agent: AgentAddress, input: Input): Promise<DashboardLinks> {
  const [user, groups, remote] = [input.text('user'), input.texts('group'), remoteOf(input)];
  if (user === '') throw usageError('--user needs a name, such as alice.');
  const has = (...options: string[]) => options.some((option) => input.text(option) !== undefined);
  // kubectl's context comes before a site that is only remembered.
  const hasNode =
    remote?.server !== undefined ||
    has('socket', 'cluster', 'keys', 'node') ||
    existsSync(defaultSocket) ||
    localClusterOf(input) !== undefined;
  if (has('kubeconfig', 'context') || !hasNode) return await askWithKubectl(input);
  const links = await askAgent(agent, 'dashboard.links', { user, groups });
  return { ...links, askedHost: askedHost(input) };
}

/** kubectl knows every kind of credential that a kubeconfig can have. */
async function askWithKubectl(input: Input): Promise<DashboardLinks> {
  const flags = { kubeconfig: 'kubeconfig', context: 'context', user: 'as', group: 'as-group' };
  const words = Object.entries(flags).flatMap(([option, flag]) =>
    input.texts(option).map((value) => `--${flag}=${value}`),
  );
  try {
    const request = ['create', '--raw', linksPath, '-f', devNull, '--request-timeout=30s'];
    return JSON.parse((await promisify(execFile)('kubectl', [...request, ...words])).stdout);
  } catch (error) {
    const { code, stderr = '' } = error as { readonly code?: unknown; readonly stderr?: string };
    const cause = code === 'ENOENT' ? 'kubectl is not installed' : stderr.trim() || messageOf(error);
    throw new CommandError(
      `No link was issued for your kubeconfig: ${oneLine(cause)}\nAs an operator, name a node: trivet dashboard --server ADDRESS, or --cluster NAME`,
    );
  }
}

/** Returns why a browser on this computer would not reach the page. Sends nothing but the TLS handshake. */
async function probe(
  endpoint: Endpoint,
  { node, port, fingerprint }: DashboardLinks,
): Promise<string | null> {
  const socket = tls.connect({ ...endpoint, rejectUnauthorized: false });
  const where = formatEndpoint(endpoint);
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(probeMilliseconds) });
    if (socket.getPeerCertificate().fingerprint256 === fingerprint) return null;
    return `${where} shows another certificate than the dashboard of ${node}. Unless that is your own proxy, name the node’s address with --address.`;
  } catch {
    return `${where} does not answer from here. Open TCP port ${port} in the firewall of ${node}, or name another address with --address.`;
  } finally {
    socket.destroy();
  }
}

/** No shell gets the link, because a node has made it. */
const openers: Partial<Record<NodeJS.Platform, readonly string[]>> = {
  darwin: ['open'],
  win32: ['rundll32', 'url.dll,FileProtocolHandler'],
};

async function openBrowser(link: string): Promise<void> {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY, SUDO_USER } = process.env;
  const opener = BROWSER
    ? [BROWSER]
    : (openers[process.platform] ?? (DISPLAY || WAYLAND_DISPLAY ? ['xdg-open'] : []));
  const [browser] = opener;
  if (browser === undefined) return;
  // Browsers refuse to run as root.
  const asUser = SUDO_USER && process.getuid?.() === 0 ? ['sudo', '-H', '-u', SUDO_USER] : [];
  const [program = '', ...words] = [...asUser, ...opener, link];
  const child = spawn(program, words, { detached: true, stdio: 'ignore' });
  await once(child, 'spawn').catch(() =>
    process.stderr.write(`trivet: ${browser} cannot be started: open the link yourself.\n`),
  );
  child.unref();
}
