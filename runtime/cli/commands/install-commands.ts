/** The commands that make an ordinary Linux machine a node, and remove Trivet again. */
import type { Command } from '../words/command.ts';
import { withRule } from '../words/option-rules.ts';

export const installCommands: readonly Command[] = [
  {
    name: 'install',
    group: 'members',
    summary: 'Make this Linux machine a member of a cluster',
    details:
      'Works as root on a distribution with systemd 247 or later, such as Debian 12 and 13. It tries the kernel before it changes anything. Programs are written to /usr/local/lib/trivet, units to /etc/systemd/system, and the configuration to /etc/trivet/trivet.yaml. A package ("trivet build linux") has all further programs, and gets A/B updates. The bare executable of "trivet binary" needs --engine, or the distribution’s containerd, crun or runc, nftables and wireguard-tools. Repeat the command with a newer package or executable to upgrade. The configuration is kept, unless options are given.',
    options: [
      ['--cluster <name>', 'The name of the cluster'],
      ['--secret <secret>', 'The secret of the cluster; - reads it from standard input'],
      [
        '--join <address>',
        'The address of a member, HOST or HOST:PORT, if it is not on the same link; may be repeated',
      ],
      withRule(
        [
          '--token <token>',
          'A one-time token instead of the secret (trivet token create); - reads it from standard input',
        ],
        { excludes: ['--secret'] },
      ),
      ['--name <name>', 'The name of this node (default: the host name and part of the node’s id)'],
      [
        '--operator <file>',
        'The public key of an operator (operator.pub), who can then manage the node with trivet and kubectl; may be repeated',
      ],
      ['--expect <n>', 'How many new machines start a cluster together (default: 3). 1 for a single machine'],
      ['--witness', 'This machine only votes, so that two others are highly available'],
      withRule(['--config <file>', 'A complete configuration (trivet.yaml)'], {
        excludes: [
          '--cluster',
          '--secret',
          '--token',
          '--join',
          '--name',
          '--operator',
          '--expect',
          '--witness',
        ],
      }),
      ['--engine <file>', 'The archive with the container engine, for the bare executable'],
      [
        '--firewall <mode>',
        'What Trivet opens in the firewall: all (its ports, and the paths of pods), pods, or none. Default: all, or as before',
      ],
      ['--timeout <seconds>', 'How long to wait until the machine is a member; 0 does not wait', 300],
      ['--yes', 'Do not ask for missing options'],
      ['--json', 'Print the result as JSON'],
    ],
    examples: [
      'trivet install --cluster kitchen --secret -',
      'trivet install --join 192.0.2.11 --token t1-…',
      'trivet install --cluster lab --secret - --expect 1',
    ],
    place: 'device',
    run: async (input) => (await import('../installation.ts')).installCommand(input),
  },
  {
    name: 'firewall',
    group: 'access',
    summary: 'Update and describe Trivet’s entries in the firewall of this Linux machine',
    details:
      'For a machine with "trivet install", which runs it by itself when the node’s needs change. It knows ufw, firewalld and iptables. For other firewalls, it says what to allow.',
    options: [],
    examples: ['trivet firewall'],
    place: 'device',
    run: async () => (await import('../installation.ts')).firewallCommand(),
  },
  {
    name: 'uninstall',
    group: 'members',
    summary: 'Remove Trivet from a machine on which it was installed',
    details:
      'Removes everything that "trivet install" has added, and ends the pods of this node. In a script, add --delete-data or --keep-data.',
    options: [
      ['--leave', 'Remove the machine from its cluster first'],
      [
        '--delete-data',
        'Delete the node’s identity, its copy of the cluster’s data, and the volumes of its pods',
      ],
      withRule(['--keep-data', 'Keep this data in /var/lib/trivet, for a later installation'], {
        excludes: ['--delete-data'],
      }),
      ['--yes', 'Do not ask'],
      ['--json', 'Print the result as JSON'],
    ],
    examples: ['trivet uninstall', 'trivet uninstall --leave --delete-data'],
    place: 'device',
    run: async (input) => (await import('../installation.ts')).uninstallCommand(input),
  },
];
