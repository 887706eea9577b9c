/** Runs discovery for a node's whole life, with every source and address that the configuration names. */

import { isIP } from 'node:net';
import type { Log } from '../../base/logging/log.ts';
import type { Config } from '../../config/schema.ts';
import { defaultPeerPort, parseEndpoint } from '../../peers/address-book.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import type { Announcement } from './announcement.ts';
import type { Hint, HintSource } from './hints.ts';
import { startMdns } from './mdns.ts';
import { systemLookup } from './name-lookup.ts';
import { startNames } from './names.ts';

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
  const sources: HintSource[] = [];
  if (configured.mdns) sources.push(startMdns(mdns, onHint));
  if (hosts.length > 0 || names.domain !== undefined) sources.push(startNames(names, onHint));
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
