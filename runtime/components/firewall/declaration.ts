/** Declares the component that tells a host’s firewall what the node needs. */
import { existsSync } from '../../base/host/files.ts';
import { installPaths } from '../../machine/install/paths.ts';
import type { Declaration } from '../declaration.ts';

export const firewall = {
  name: 'firewall',
  runsOnWitness: true,
  isEnabled: () => existsSync(installPaths.record),
  problems: {
    FirewallNotUpdated: {
      command: 'trivet firewall',
      help: "Trivet could not change [its entries in the host's firewall](linux-hosts.md#firewalls). The message has the cause.",
    },
  },
} as const satisfies Declaration;
