/** The operations of `trivet fleet` for the addon `remote-access`. */
import { usualOpenMinutes } from '../../runtime/admin/remote-access.ts';
import { keysOption, viaOption } from '../../runtime/cli/commands/remote-access-commands.ts';
import { type FleetOperation, fleetOption } from './fleet-operation.ts';

export const remoteAccessOperations: readonly FleetOperation[] = [
  {
    usage: 'connect SITE [COMMAND...]',
    summary: 'Open remote access, and start a shell in which kubectl and trivet reach the site',
    options: [
      fleetOption,
      viaOption,
      [
        '--minutes <n>',
        `How long access stays open from now (default: ${usualOpenMinutes}, unless it is open already)`,
      ],
      ['--machine <name>', 'The machine that gets the request (default: the one that reports)'],
      ['--replace', 'Replace a request that has no answer yet'],
      keysOption,
    ],
    examples: [
      'trivet fleet connect oslo --via ada@relay.example.net',
      'trivet fleet connect oslo --minutes 10 -- kubectl get pods -A',
    ],
    run: async (input, args) => (await import('./fleet-remote-access.ts')).connectCommand(input, args),
  },
  {
    usage: 'relay-keys',
    summary: 'Print the relay’s file /etc/ssh/trivet-sites, with the keys that the sites report',
    options: [fleetOption],
    examples: ['trivet fleet relay-keys > trivet-sites'],
    run: async (input) => (await import('./fleet-remote-access.ts')).relayKeysCommand(input),
  },
];
