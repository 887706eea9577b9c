/** The ports on which the machines themselves listen, and the rules that close them for visitors. Pure. */
import { poolEntries, poolOf } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import { managementPortsOf } from '../../config/management-ports.ts';
import { byFamily } from '../../kubernetes/network/addresses.ts';

const table = 'trivet-visitors';

/** The TCP ports for administration, with that of a host's SSH server. */
export function machinePortsOf(config: LiveConfig): readonly number[] {
  return [22, ...managementPortsOf(config)];
}

export const noVisitorRules = ['ip', 'ip6']
  .map((family) => `table ${family} ${table}\ndelete table ${family} ${table}\n`)
  .join('');

/** Returns text for `nft`. Services are not affected, because their packets have another address by then. */
export function visitorRules(config: LiveConfig, addonPorts: Iterable<number>): string {
  const { managementPorts, ...settings } = addonSettings(config, 'load-balancer');
  const pool = poolOf(poolEntries(settings)).filter((address) => address !== config.cluster.address);
  if (managementPorts === 'open' || pool.length === 0) return noVisitorRules;
  const ports = new Set([...machinePortsOf(config), ...addonPorts]);
  const tables = byFamily(pool).map(
    ([family, addresses]) => `table ${family} ${table} {
  chain incoming {
    type filter hook input priority filter;
    ${family} daddr { ${addresses.join(', ')} } tcp dport { ${[...ports].join(', ')} } reject with tcp reset
  }
}
`,
  );
  return noVisitorRules + tables.join('');
}
