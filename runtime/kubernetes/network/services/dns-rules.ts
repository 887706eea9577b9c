/**
 * The rules that lead the questions of pods to a DNS server, as lines for the chains of `service-rules.ts`.
 * Pure.
 *
 * Usually, they replace address and port in each packet, without connection tracking. This is faster than
 * DNAT. Also, two questions that a client sends at once cannot disturb each other. If the agent's heartbeats
 * stop, questions over UDP go to the server of another node (`dns/backup-server.ts`).
 */
import { forOutside } from '../link-matches.ts';
import { dnsPort, heartbeatPort } from '../node-network.ts';
import type { Target } from './choose-endpoints.ts';
import type { Elements } from './service-elements.ts';

/** Both addresses are IPv4. */
export interface DnsAddresses {
  /** The address to which pods send their questions. */
  readonly service: string;
  /** The address at which the server listens. */
  readonly listener: string;
}

/** Shorter than the 2.5 seconds after which musl's resolver repeats a question for the only time. */
const aliveSeconds = 2;

export function dnsRules(
  dns: DnsAddresses | null,
  nodeAddress: string,
  tunnel: string,
): Record<'incoming' | 'outgoing' | 'translated', string> {
  if (dns === null) return { incoming: '', outgoing: '', translated: '' };
  const { service, listener } = dns;
  const asked = { address: service, port: 53 };
  const server = { address: listener, port: dnsPort };
  const question = `udp dport 53 ip daddr @dns-with-backup ip daddr != @dns-alive return
    ${replace('d', asked, server)}`;
  const incoming = `    iifname != "lo" ip daddr ${listener} drop
    ${forOutside(tunnel, `ip daddr ${service} drop`)}
    ${question}
    ip saddr ${service} meta l4proto { tcp, udp } th sport 53 notrack`;
  // A refusal would make a resolver give up at once. Without an answer, it asks again.
  const outgoing = `    ip saddr ${listener} icmp type destination-unreachable drop
    ip daddr ${service} udp dport ${heartbeatPort} update @dns-alive { ip daddr timeout ${aliveSeconds}s } drop
    ${question}
    oifname "${tunnel}" return
    ${replace('s', server, asked)}`;
  const translated = `    udp dport 53 dnat ip to ip daddr map @dns-backups
    iifname "${tunnel}" ip daddr ${nodeAddress} udp dport ${dnsPort} dnat to ${listener}`;
  return { incoming, outgoing, translated };
}

/** Each protocol has its own rule, because `nft` corrects the checksum only if it knows the protocol. */
function replace(side: 's' | 'd', from: Target, to: Target): string {
  return ['tcp', 'udp']
    .map((protocol) => {
      const [address, port] = [`ip ${side}addr`, `${protocol} ${side}port`];
      const match = `${address} ${from.address} ${port} ${from.port}`;
      return `${match} notrack ${address} set ${to.address} ${port} set ${to.port}`;
    })
    .join('\n    ');
}

/** @param backup the address of another node in the pod network; null if no other server answers */
export function dnsBackupElements(dns: DnsAddresses | null, backup: string | null): Elements {
  if (dns === null || backup === null) return new Map();
  return new Map([
    [`dns-with-backup ${dns.service}`, ''],
    [`dns-backups ${dns.service}`, `${backup} . ${dnsPort}`],
  ]);
}
