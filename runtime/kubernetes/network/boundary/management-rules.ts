/** The rules for the setting `node.managementFrom`, as text for `nft`. Pure. */
import { byFamily } from '../addresses.ts';
import { fromPod, sourceMatch } from '../link-matches.ts';

const table = 'inet trivet-management';

export interface ManagementFacts {
  /** The cards and ranges of the setting. */
  readonly sources: readonly string[];
  /** TCP ports. */
  readonly ports: readonly number[];
  readonly memberAddresses: readonly string[];
  readonly tunnel: string;
}

export const noManagementRules = `table ${table}\ndelete table ${table}\n`;

/** Only a connection's first packet is checked, so the kernel need not track connections. */
export function managementRules({ sources, ports, memberAddresses, tunnel }: ManagementFacts): string {
  if (ports.length === 0) return noManagementRules;
  const admitted = [
    `iifname { "lo", "${tunnel}" }`,
    fromPod,
    ...sources.flatMap((source) => sourceMatch(source) ?? []),
    ...byFamily(memberAddresses).map(([family, own]) => `${family} saddr { ${own.toSorted().join(', ')} }`),
  ];
  return `${noManagementRules}table ${table} {
  chain clients {
    ${admitted.map((match) => `${match} return`).join('\n    ')}
    reject with tcp reset
  }
  chain incoming {
    type filter hook input priority -10;
    tcp dport { ${[...new Set(ports)].join(', ')} } tcp flags & (syn | ack) == syn jump clients
  }
}
`;
}
