/** Finds out whether a default router answers ARP, which routers do even if they ignore a ping. */

import { readFileSync } from '../../base/host/files.ts';
import { createSocket } from '../../base/host/names.ts';
import { sleep } from '../../base/host/time.ts';

const discardPort = 9;
const answerMilliseconds = 1_000;
/** `ATF_COM` in /proc/net/arp. */
const resolvedFlag = 0x2;

export async function probeRouter(): Promise<boolean> {
  const routers = defaultRouters(readFileSync('/proc/net/route', 'latin1'));
  const isResolved = (): boolean =>
    resolvedNeighbours(readFileSync('/proc/net/arp', 'latin1')).some((one) => routers.includes(one));
  if (routers.length === 0) return false;
  if (isResolved()) return true;
  // The datagram only makes the kernel ask for the address. If it cannot be sent, the table shows that.
  await using socket = createSocket('udp4').on('error', () => {});
  for (const router of routers) socket.send('', discardPort, router);
  await sleep(answerMilliseconds);
  return isResolved();
}

/** @param routes the text of /proc/net/route, whose addresses are little-endian */
export function defaultRouters(routes: string): readonly string[] {
  return [...routes.matchAll(/^\S+\t0{8}\t(\w{8})\t(?:\S+\t){4}0{8}\t/gm)]
    .map(([, gateway = '']) => Buffer.from(gateway, 'hex').reverse().join('.'))
    .filter((address) => address !== '0.0.0.0');
}

/** @param table the text of /proc/net/arp */
export function resolvedNeighbours(table: string): readonly string[] {
  return table.split('\n').flatMap((line) => {
    const [address = '', , flags] = line.split(/\s+/);
    return Number(flags) & resolvedFlag ? address : [];
  });
}
