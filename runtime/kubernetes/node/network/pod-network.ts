/** Writes the configuration of the pod network for the network plugin (`image/builder/native/`). */

import { existsSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { ipv6Ranges } from '../../../base/cluster-network.ts';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { hasIPv6 } from '../../../base/has-ipv6.ts';
import type { AskHelper } from '../../../base/helper.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { addressInRange } from '../../network/addresses.ts';
import { dnsListener, ingressSourceOf } from '../../network/node-network.ts';
import { mtuOver, readLinks } from '../../network/tunnel/mtu.ts';
import { planPluginList } from './plugin-list.ts';

const fileName = '10-trivet.conflist';

/** Whether the pod network was prepared since the machine started. */
export function hasPodNetwork(directory: string): boolean {
  return existsSync(path.join(directory, fileName));
}

/**
 * Rejects if the cluster's leader has not yet assigned a pod address range to this node.
 * @returns the ranges, one for each IP family that this machine has
 */
export async function preparePodNetwork(
  api: ApiClient,
  nodeName: string,
  directory: string,
  ask: AskHelper,
): Promise<readonly string[]> {
  const node = await api.get({ ...resources.nodes, namespace: '', name: nodeName });
  const usable = (node.spec?.podCIDRs ?? []).filter((pods) => !pods.includes(':') || hasIPv6());
  const ranges = usable.map((pods) => ({ pods, node: addressInRange(pods, 1) }));
  if (ranges.length === 0) throw new Error('this node has no addresses for its pods yet');
  const lines = ranges.map(({ node: address }) => `address replace ${address} dev lo`);
  // With this scope, the kernel does not choose the ingress's address for other programs' connections.
  for (const { pods } of ranges) lines.push(`address replace ${ingressSourceOf(pods)} dev lo scope host`);
  if (ranges.some(({ pods }) => pods.includes(':')))
    lines.push(`route replace local ${ipv6Ranges.gatewayAliases} dev lo`);
  // The DNS server needs its address at once, and the tunnel may take a while.
  lines.push(`address replace ${dnsListener} dev lo scope host`);
  await ask({ operation: 'ip', input: `${lines.join('\n')}\n` });
  const file = path.join(directory, fileName);
  const mtu = mtuOver(readLinks());
  const text = planPluginList(readTextIfPresent(file), { type: 'trivet', mtu, ranges });
  mkdirSync(directory, { recursive: true });
  // containerd may read the directory at any time, so the file must be complete when it appears.
  if (text !== null) writeFileDurably(file, text, 0o644);
  return ranges.map(({ pods }) => pods);
}
