/** Runs the cluster's DNS server on this node. It answers from local data, and needs no other node. */

import { backoff } from '../../../base/backoff.ts';
import { type MonotonicClock, pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { resources } from '../../client/object-ref.ts';
import { normalAddress, normalRange } from '../addresses.ts';
import type { NetworkContext } from '../context.ts';
import { lostMachines } from '../lost-machines.ts';
import { dnsAddressesOf, dnsListener, dnsPort } from '../node-network.ts';
import { aliasesOf, allPortsAnnotation, hasFlag } from '../service-annotations.ts';
import type { ServiceIndex } from '../service-index.ts';
import { serviceNetworks } from '../service-networks.ts';
import { type AnswerQuestion, answerFrom } from './answer-questions.ts';
import type { ClusterNames } from './cluster-names.ts';
import type { AnswerDevice } from './devices/answer-devices.ts';
import { type DnsSocket, serveDns } from './dns-server.ts';
import { followNameServers, type NameServer } from './machine-dns.ts';
import { readQuestion } from './message.ts';
import { openUpstream, type Upstream } from './upstream.ts';

export interface DnsOptions extends Omit<NetworkContext, 'tables'>, Pick<ClusterNames, 'siteNames'> {
  /** If the list is empty, the server opens its sockets itself. */
  readonly sockets: readonly DnsSocket[];
  /** The name servers for names outside of the cluster. Default: those of this machine. */
  readonly nameServers?: () => readonly NameServer[];
  /** Whether the pod at this address gets only the cluster's own names. Default: no pod. */
  readonly isInternal?: (address: string) => Promise<boolean>;
  /** See `InternalPods`. Default: this agent has started no pod. */
  readonly namespaceOf?: (address: string) => string | null | undefined;
  /** Called once, when the server is ready, with the port of each socket. */
  readonly onPorts?: (ports: readonly number[]) => void;
}

const retryMilliseconds = 5_000;
/** The server's address appears on `lo` shortly after the start, so the first attempts follow quickly. */
const firstRetryMilliseconds = 50;

const ownSockets: readonly DnsSocket[] = [
  { protocol: 'udp', address: dnsListener, port: dnsPort },
  { protocol: 'tcp', address: dnsListener, port: dnsPort },
];

/** Only one label, so that longer names with a search domain such as `corp.local` never wait for a device. */
const deviceName = /^[a-z0-9][a-z0-9_-]*\.local$/;

export function runDns(options: DnsOptions): void {
  const { sockets, serviceRanges, clock, signal, services } = options;
  const own = [dnsListener, ...dnsAddressesOf(serviceRanges)];
  const upstream = openUpstream(options.nameServers ?? followNameServers(own, clock), clock);
  const answer = answerFrom(clusterNames(options), withDevices(upstream, clock), options.isInternal);
  const listenAt = (all: readonly DnsSocket[]) =>
    Promise.all(all.map((socket) => listen(socket, answer, options)));
  void (async () => {
    // Wait until all Services are known. Otherwise, the first answers would say that existing names are
    // missing. Meanwhile, questions wait in the sockets from systemd.
    await services.synced;
    const given = await listenAt(sockets);
    // Until a reboot, systemd keeps its open sockets, also if their unit now names another port.
    const needsOwn = sockets.every((socket, index) => 'fd' in socket && given[index] !== dnsPort);
    const ports = needsOwn ? await listenAt(ownSockets) : given;
    if (!signal.aborted) options.onPorts?.(ports);
  })();
}

/** Tries until the socket is open, and returns its port. Returns 0 if the agent stops first. */
async function listen(
  socket: DnsSocket,
  answer: AnswerQuestion,
  { clock, log, signal }: DnsOptions,
): Promise<number> {
  for (let failures = 0; !signal.aborted; failures += 1) {
    const wait = backoff(failures, { first: firstRetryMilliseconds, max: retryMilliseconds });
    try {
      return await serveDns(socket, answer, signal);
    } catch (error) {
      if (wait === retryMilliseconds)
        log.warn({ error: messageOf(error) }, 'the DNS server of the cluster cannot listen, and tries again');
      await pause(clock, wait, signal);
    }
  }
  return 0;
}

function clusterNames(options: DnsOptions): ClusterNames {
  const { nodeName, members, informers, services } = options;
  const nodes = informers.of(resources.nodes);
  const look = () => {
    const all = nodes.lister.all();
    const texts = [...serviceNetworks(options), ...all.flatMap((node) => node.spec?.podCIDRs ?? [])];
    const ranges = texts.map(normalRange).filter((range) => range !== null);
    return { ranges, isLost: lostMachines(all, nodeName, members).isLost };
  };
  let seen: ReturnType<typeof look> | null = null;
  const forget = (): void => {
    seen = null;
  };
  const current = (): ReturnType<typeof look> => {
    seen ??= look();
    return seen;
  };
  nodes.listen(forget);
  members.listen(forget);
  services.listen(forget);
  const byAddress = followServices(services, addressesOf);
  const byAlias = followServices(services, (key) =>
    aliasesOf(services.service(key) ?? {}).map((alias) => `${key.split('/')[0]}/${alias}`),
  );
  const byEndpoint = followServices(services, (key) =>
    hasFlag(services.service(key) ?? {}, allPortsAnnotation) ? endpointsOf(key, services) : [],
  );
  return {
    namespaceOf: (client) => {
      const known = options.namespaceOf?.(client);
      return known === undefined ? ([...(byEndpoint.get(client) ?? [])][0]?.split('/')[0] ?? null) : known;
    },
    serverAddresses: dnsAddressesOf(options.serviceRanges).filter((address) => !address.includes(':')),
    siteNames: options.siteNames,
    service: services.service,
    slices: services.slices,
    hasNamespace: services.hasNamespace,
    servicesAt: (address) => [...(byAddress.get(address) ?? [])].sort(),
    servicesNamed: (alias) => [...(byAlias.get(alias) ?? [])],
    isLost: (name, address) => current().isLost(name, address),
    ranges: () => current().ranges,
  };
}

/** Returns the keys of Services by each of the texts that `textsOf` gives them. */
function followServices(
  index: ServiceIndex,
  textsOf: (key: string, index: ServiceIndex) => readonly string[],
): ReadonlyMap<string, ReadonlySet<string>> {
  const byText = new Map<string, Set<string>>();
  const known = new Map<string, readonly string[]>();
  index.listen((key) => {
    for (const text of known.get(key) ?? []) {
      byText.get(text)?.delete(key);
      if (byText.get(text)?.size === 0) byText.delete(text);
    }
    const texts = textsOf(key, index);
    if (texts.length === 0) known.delete(key);
    else known.set(key, texts);
    for (const text of texts) byText.set(text, (byText.get(text) ?? new Set<string>()).add(key));
  });
  return byText;
}

/** A headless Service has no address of its own, so it is listed under the addresses of its endpoints. */
function addressesOf(key: string, index: ServiceIndex): readonly string[] {
  const spec = index.service(key)?.spec;
  if (spec === undefined) return [];
  return spec.clusterIP === 'None'
    ? endpointsOf(key, index)
    : normalTexts(spec.clusterIPs ?? [spec.clusterIP ?? '']);
}

function endpointsOf(key: string, index: ServiceIndex): readonly string[] {
  return normalTexts(
    index.slices(key).flatMap(({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }) => addresses)),
  );
}

function normalTexts(texts: readonly string[]): readonly string[] {
  return texts.flatMap((text) => normalAddress(text)?.text ?? []);
}

/** Adds the `.local` names of the site's devices to the names outside of the cluster. */
export function withDevices(servers: Upstream, clock: MonotonicClock): Upstream {
  let loaded: Promise<AnswerDevice> | undefined;
  return {
    ask: async (message, isTcp) => {
      const askServers = () => servers.ask(message, isTcp);
      const question = readQuestion(message);
      if (typeof question !== 'object' || !question?.isInternet || !deviceName.test(question.name))
        return askServers();
      loaded ??= import('./devices/answer-devices.ts').then(({ answerDevices }) => answerDevices(clock));
      return (await loaded)(question, askServers);
    },
  };
}
