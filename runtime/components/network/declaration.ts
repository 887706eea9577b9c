/** Declares the component that asks the machine to change its network. */
import { existsSync } from '../../base/host/files.ts';
import type { Declaration } from '../declaration.ts';

/** In `kube-system`. A fleet or an operator writes it. */
export const networkSecret = { name: 'trivet-network', key: 'network.yaml' } as const;

export const network = {
  name: 'network',
  runsOnWitness: true,
  // The network of another Linux belongs to that system.
  isEnabled: () => existsSync('/usr/lib/systemd/system/trivet-network.path'),
  problems: {
    NetworkChangeUndone: {
      command: 'trivet logs system',
      help: '[A change of the network](changing-networks.md#the-trial) went back. Correct or remove it, unless the router will change soon.',
    },
    NetworkChangeWaits: {
      delaySeconds: 600,
      help: 'None of the servers that [the trial](changing-networks.md#the-trial) must reach answers. Repair the uplink, or correct `probes`.',
    },
    NetworkChangeRefused: {
      help: '[`network.yaml`](changing-networks.md#from-head-office) has a fault, so no machine follows it. The message has the correction.',
    },
  },
} as const satisfies Declaration;
