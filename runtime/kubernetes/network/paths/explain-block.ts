/** Says what blocks a path of pods, and how to open it. Pure. */
import { tunnelPort } from '../../../base/cluster-network.ts';

export type Path = { readonly kind: 'dns' | 'pod' } | { readonly kind: 'node'; readonly name: string };

export interface Block {
  readonly path: Path;
  /** The place in nftables at which the probe was dropped; null if it was lost elsewhere. */
  readonly rule: { readonly table: string; readonly chain: string } | null;
  readonly isForwarding: boolean;
}

const command = 'On that machine, "sudo trivet firewall" lists the entries that Trivet needs.';

export function explainBlock(block: Block): { readonly title: string; readonly advice: string } {
  const { path } = block;
  const target =
    path.kind === 'node'
      ? `the node ${path.name}`
      : { dns: 'the cluster’s DNS', pod: 'each other' }[path.kind];
  return { title: `The pods of this node cannot reach ${target}.`, advice: adviceFor(block) };
}

function adviceFor({ path, rule, isForwarding }: Block): string {
  if (rule?.table.includes(' trivet-'))
    return `Trivet's own table ${rule.table} drops their packets (chain ${rule.chain}). If this lasts, restart the machine, and report it with a support bundle.`;
  if (rule !== null)
    return `The machine's firewall drops their packets, in the chain ${rule.chain} of the table ${rule.table}. Allow them there. ${command}`;
  if (path.kind !== 'dns' && !isForwarding)
    return 'A program has switched off forwarding. Remove net.ipv4.ip_forward=0 from the machine’s sysctl settings, and set it to 1.';
  if (path.kind === 'node')
    return `Allow UDP port ${tunnelPort} between the two machines, and check the firewall of ${path.name}. ${command}`;
  return `No rule of nftables drops their packets. If the machine uses iptables-legacy, allow them there. ${command}`;
}
