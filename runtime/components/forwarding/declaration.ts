/** Declares the component that keeps this machine from routing for its neighbours. */
import type { Declaration } from '../declaration.ts';

export const forwarding = {
  name: 'forwarding',
  problems: {
    ForwardingRulesRefused: {
      severity: 'critical',
      delaySeconds: 30,
      help: 'The kernel or `nft` refuses the rules for [forwarded packets](firewall.md). After a boot, pods have no network until it accepts them.',
    },
  },
} as const satisfies Declaration;
