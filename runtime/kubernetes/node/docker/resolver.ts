/** Gives a pod Docker's resolver, whose address the settings of nginx and other proxies name. */
import { listAt, objectAt, stringAt } from '../../api/objects/read-path.ts';
import type { PodActorParts } from '../pods/actor-parts.ts';

/** Without it, the kernel would not send a question from 127.0.0.1 to the node. */
export const resolverSysctls = { 'net.ipv4.conf.eth0.route_localnet': '1' };

const table = 'ip trivet-resolver';

/** Writes rules in the pod's own network. To the node, their questions look like any others. */
export async function addResolver(
  { engine, ask, node }: Pick<PodActorParts, 'engine' | 'ask' | 'node'>,
  podSandboxId: string,
): Promise<void> {
  const { info } = await engine.podSandboxStatus({ podSandboxId, verbose: true });
  const network = listAt(JSON.parse(info.info ?? '{}'), 'runtimeSpec', 'linux', 'namespaces').find(
    (one) => objectAt(one).type === 'network',
  );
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
  await ask({ operation: 'nft', input, namespace: stringAt(network, 'path') });
}
