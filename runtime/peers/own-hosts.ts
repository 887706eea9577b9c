import { machineInterfaces } from '../base/cluster-network.ts';
import { os } from '../base/host/system.ts';

/**
 * All current addresses of this machine, including link-local ones and loopback, but without the addresses of
 * the pod network.
 */
export function ownHosts(): string[] {
  const interfaces = machineInterfaces(os.networkInterfaces());
  return Object.values(interfaces).flatMap((infos) => infos.map(({ address }) => address));
}

/** Whether the local address of a connection is a floating one. The helper gives those this label. */
export function isFloatingHost(localAddress = ''): boolean {
  const floating = os.networkInterfaces()['lo:trivet'] ?? [];
  return floating.some(({ address }) => [address, `::ffff:${address}`].includes(localAddress));
}
