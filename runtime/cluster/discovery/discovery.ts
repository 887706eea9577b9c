/**
 * Runs discovery for a node's whole life, with every source and address that the configuration names. To add
 * a source, add a line to `chooseSources`.
 */

import { isIP } from 'node:net';
import type { Log } from '../../base/logging/log.ts';
import type { Config } from '../../config/schema.ts';
import { defaultPeerPort, parseEndpoint } from '../../peers/address-book.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import type { Announcement } from './announcement.ts';
import type { Hint, HintSource, StartHintSource } from './hints.ts';
import { type MdnsOptions, startMdns } from './mdns.ts';
import { systemLookup } from './name-lookup.ts';
import { type NamesOptions, startNames } from './names.ts';

/**
 * Calls `onHint` for every configured IP address, and starts the sources, which call `onHint` until they are
 * closed.
 */
export function startDiscovery(
  { discovery: configured, peers }: Pick<Config, 'discovery' | 'peers'>,
  own: Announcement,
  log: Log,
  onHint: (hint: Hint) => void,
): HintSource {
  const endpoints = configured.addresses.flatMap((address) => parseEndpoint(address, defaultPeerPort) ?? []);
  const isAddress = ({ host }: Endpoint): boolean => isIP(host) !== 0;
  for (const endpoint of endpoints.filter(isAddress)) onHint({ id: null, endpoint, origin: 'configured' });
  const hosts = endpoints.filter((endpoint) => !isAddress(endpoint));
  const mdns = { own, links: { only: configured.mdnsInterface, listenAddress: peers.address } };
  const names = { hosts, domain: configured.domain, lookup: systemLookup(), log };
  const sources = chooseSources(configured.mdns ? mdns : null, names).map((start) => start(onHint));
  return {
    setEager: (eager) => {
      for (const source of sources) source.setEager(eager);
    },
    problems: () => sources.flatMap((source) => source.problems()),
    close: () => {
      for (const source of sources) source.close();
    },
  };
}

function chooseSources(mdns: MdnsOptions | null, names: NamesOptions): StartHintSource[] {
  return [
    ...(mdns !== null ? [startMdns.bind(null, mdns)] : []),
    ...(names.hosts.length > 0 || names.domain !== undefined ? [startNames.bind(null, names)] : []),
  ];
}
