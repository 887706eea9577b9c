/** Finds the addresses of both uplinks, and probes them. */
import net from 'node:net';
import { uplinkLabel } from '../../base/cluster-network.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { uplinkNumber } from '../../config/machine/uplink-files.ts';
import { runProgram } from './run-program.ts';

/** The fields of `ip -json address`. */
interface Link {
  readonly ifindex: number;
  readonly ifname: string;
  readonly group: string;
  readonly addr_info: readonly { readonly local: string; readonly label: string; readonly scope: string }[];
}

export interface Uplinks {
  /** The source address of the site's default route. */
  readonly first: string | null;
  readonly second: { readonly name: string; readonly address: string; readonly nameServers: string[] } | null;
  /** Links that were the second uplink before they got their name. networkd leaves them in its group. */
  readonly formerSeconds: readonly string[];
}

export async function observeUplinks(): Promise<Uplinks> {
  const ask = async (...words: string[]) => JSON.parse(await runProgram('ip', ['-4', '-json', ...words]));
  const links: readonly Link[] = await ask('address');
  const [route]: readonly { dev: string; prefsrc?: string }[] = await ask('route', 'show', 'default');
  const addresses = links.flatMap((link) => link.addr_info.map((info) => ({ ...link, ...info })));
  const first = addresses.find(({ ifname, scope }) => ifname === route?.dev && scope === 'global');
  const second = addresses.find(({ label }) => label === uplinkLabel);
  const isFormerSecond = ({ group, addr_info }: Link): boolean =>
    group === String(uplinkNumber) &&
    addr_info.length > 0 &&
    addr_info.every(({ label }) => label !== uplinkLabel);
  return {
    first: route?.prefsrc ?? first?.local ?? null,
    second: second
      ? { name: second.ifname, address: second.local, nameServers: leasedServers(second) }
      : null,
    formerSeconds: links.filter(isFormerSecond).map(({ ifname }) => ifname),
  };
}

function leasedServers({ ifindex }: Link): string[] {
  const lease = readTextIfPresent(`/run/systemd/netif/leases/${ifindex}`) ?? '';
  return (/^DNS=(.*)$/m.exec(lease)?.[1] ?? '').split(' ').filter((word) => net.isIPv4(word));
}

/** Whether one of the servers accepts a connection. The source address selects the uplink. */
export async function probe(servers: readonly string[], localAddress: string | undefined, timeout: number) {
  for (const server of servers) {
    const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(server) ?? [];
    const socket = net.connect({ host, port: Number(port), localAddress, timeout });
    const isOpen = await new Promise<boolean>((resolve) => {
      for (const event of ['connect', 'timeout', 'error'])
        socket.on(event, () => resolve(event === 'connect'));
    });
    socket.destroy();
    if (isOpen) return true;
  }
  return false;
}
