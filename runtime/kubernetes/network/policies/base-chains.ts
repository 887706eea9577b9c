/**
 * The chains that lead new connections to the maps `egress` and `ingress`. Each direction has base chains of
 * its own, so a packet that the sender's policies accept still meets those of the receiver. Pure.
 */
import type { Address } from '../addresses.ts';
import { dnsListener, dnsPort, toIngressMark } from '../node-network.ts';
import type { Chain } from './ruleset.ts';

export interface NodeFacts {
  /** The IPv4 address to which pods send DNS questions. */
  readonly dnsAddress: string | null;
  /** The addresses of this node's ingress, one for each family of its pods. */
  readonly ingressSources: readonly Address[];
}

const known = 'ct state established,related accept';
const hairpin = 'iifname . oifname @hairpins accept';
const toIngress = `ct mark ${toIngressMark}`;
const egress = 'iifname vmap @egress';
const ingress = 'oifname vmap @ingress';

export function baseChains({ dnsAddress, ingressSources }: NodeFacts): Readonly<Record<string, Chain>> {
  const ifDns = (rule: string) => (dnsAddress === null ? [] : [`meta l4proto { tcp, udp } ${rule}`]);
  const toBackup = ifDns(`ct original ip daddr ${dnsAddress} ct original proto-dst 53 accept`);
  const toServer = ifDns(`ip daddr ${dnsListener} th dport ${dnsPort} accept`);
  return {
    // Questions are checked before `dns-rules.ts` replaces their destination, and not again afterwards.
    'to-dns': {
      hook: 'prerouting priority -310',
      rules: ifDns(`ip daddr ${dnsAddress} th dport 53 ${egress}`),
    },
    // The same holds for connections to the addresses of the ingress.
    'to-ingress': { hook: 'prerouting priority -105', rules: [known, `${toIngress} ${egress}`] },
    'to-node': { hook: 'input priority 0', rules: [known, ...toServer, `${toIngress} accept`, egress] },
    'from-pod': {
      hook: 'forward priority 0',
      rules: [known, hairpin, ...toBackup, `${toIngress} accept`, egress],
    },
    'to-pod': { hook: 'forward priority 1', rules: [known, hairpin, ingress] },
    // The node's other connections, such as probes, always pass. The hook `output` would not know the link of
    // a connection through a Service.
    'from-ingress': {
      hook: 'postrouting priority 0',
      rules: [known, ...ingressSources.map(({ family, text }) => `${family} saddr ${text} ${ingress}`)],
    },
  };
}
