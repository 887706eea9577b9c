/** The command of the addon `remote-access`. */
import { usualOpenMinutes } from '../../admin/remote-access.ts';
import { remoteAccess } from '../../components/remote-access/declaration.ts';
import type { Command, Option } from '../words/command.ts';
import { flagOf, onlyFor } from '../words/operations.ts';
import { agentOf, nodeOptions } from './reach-node.ts';

export const viaOption: Option = [
  '--via <destination>',
  'Your own account on the relay, as for ssh: USER@HOST or ssh://USER@HOST:PORT (default: TRIVET_RELAY)',
];
export const keysOption = nodeOptions.find((option) => flagOf(option) === '--keys')!;

const ofNodes = ['', 'status', 'open', 'close', 'key'];

export const remoteAccessCommand: Command = {
  name: 'remote-access',
  group: 'access',
  onlyReads: ['', 'status', 'key'],
  takes: '[operation] [...arguments]',
  summary: 'Reach a site behind NAT through an SSH server, the relay',
  details: 'The site needs the addon remote-access. For the sites of a fleet, use trivet fleet connect.',
  operations: {
    status: 'Show whether access is open',
    open: 'Connect the machines to the relay for a limited time',
    close: 'End that time now',
    key: 'Print the site’s line for the relay’s file /etc/ssh/trivet-sites',
    'sshd-config': 'Print the configuration of the relay’s sshd',
    'connect SITE [COMMAND...]':
      'Start a shell on this computer, or the command after --, in which kubectl and trivet reach the site',
  },
  options: [
    ...onlyFor(['open'], ['--minutes <n>', 'How long access stays open', usualOpenMinutes]),
    ...onlyFor(
      ['sshd-config'],
      ['--user <name>', 'The account with which sites log in', remoteAccess.settings.user.default],
    ),
    ...onlyFor(['connect'], viaOption),
    ...onlyFor(['', 'status', 'open', 'close'], ['--json', 'Print JSON']),
    ...onlyFor(ofNodes, ...nodeOptions.filter((option) => option !== keysOption)),
    ...onlyFor([...ofNodes, 'connect'], keysOption),
  ],
  examples: [
    'trivet remote-access sshd-config',
    'trivet remote-access key --server 192.0.2.11',
    'trivet remote-access open --minutes 30 --server 192.0.2.11',
    'trivet remote-access connect kitchen --via ada@relay.example.net',
  ],
  place: 'node',
  run: async (input) =>
    (await import('../remote-access/remote-access.ts')).remoteAccessCommand(input, () => agentOf(input)),
};
