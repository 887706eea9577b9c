/** Gives a pod Docker's resolver, whose address the settings of nginx and other proxies name. */
import type { PodParts } from '../pod-parts.ts';

/** Without it, the kernel would not send a question from 127.0.0.1 to the node. */
export const resolverSysctls = { 'net.ipv4.conf.eth0.route_localnet': '1' };

const table = 'ip trivet-resolver';

/** The part of containerd's verbose status of a sandbox that has the paths of its namespaces. */
interface SandboxInfo {
  readonly runtimeSpec?: { linux?: { namespaces?: readonly { type: string; path?: string }[] } };
}

/** Writes rules in the pod's own network. To the node, their questions look like any others. */
export async function addResolver(
  { engine, ask, node }: Pick<PodParts, 'engine' | 'ask' | 'node'>,
  podSandboxId: string,
): Promise<void> {
  const { info } = await engine.podSandboxStatus({ podSandboxId, verbose: true });
  const { runtimeSpec }: SandboxInfo = JSON.parse(info.info ?? '{}');
  const network = runtimeSpec?.linux?.namespaces?.find(({ type }) => type === 'network');
  const { dnsAddress } = node();
  const input = `table ${table}
delete table ${table}
table ${table} {
  chain questions {
    type nat hook output priority -100;
    ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to ${dnsAddress}
  }
  chain sources {
    type nat hook postrouting priority 100;
    ip saddr 127.0.0.0/8 ip daddr ${dnsAddress} masquerade
  }
}
`;
  await ask({ operation: 'nft', input, namespace: network?.path ?? '' });
}
