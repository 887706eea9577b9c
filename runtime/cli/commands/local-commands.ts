/** The commands that need no agent, and the commands that systemd starts on a device. */
import type { Command } from '../words/command.ts';
import { withRule } from '../words/option-rules.ts';
import { defaultSocket } from './reach-node.ts';

export const localCommands: readonly Command[] = [
  {
    name: 'recovery-key',
    group: 'access',
    takes: '[file]',
    summary: 'Print the key that opens the encrypted data partition of a machine',
    details: 'FILE is recovery/NAME.json on the boot partition of the machine.',
    options: [['--keys <dir>', 'The directory of the operator’s key (default: ./keys, or ~/.config/trivet)']],
    internalOptions: [['--make', 'Create the key, on the machine (started by systemd)']],
    examples: ['trivet recovery-key recovery/pos-0007.json'],
    place: 'workstation',
    run: async (input) => (await import('../recovery-key.ts')).recoveryKeyCommand(input),
  },
  {
    name: 'licenses',
    group: 'program',
    takes: '[name]',
    summary: 'List the components of this executable and their licences; with NAME, print the licence',
    options: [
      withRule(['--all', 'Print the licence texts of all components'], { excludes: ['NAME'] }),
      ['--json', 'Print JSON'],
    ],
    examples: ['trivet licenses', 'trivet licenses zlib'],
    place: 'workstation',
    run: async (input) => (await import('../licenses.ts')).licensesCommand(input),
  },
  {
    name: 'agent',
    group: 'program',
    summary: 'Run the node agent (started by systemd)',
    options: [
      ['--config <file>', 'The configuration file of the image', '/etc/trivet/config.yaml'],
      [
        '--over <file>',
        'An optional configuration file on the boot partition, which overrides the image’s file',
      ],
      ['--collected <file>', 'The output of "trivet config collect", which overrides the files above'],
      [
        '--credentials <directory>',
        'Directory of systemd credentials; "trivet.config" in it overrides the files above',
      ],
    ],
    examples: [],
    place: 'device',
    isInternal: true,
    run: async (input) => {
      (await import('../../agent/start-flags.ts')).resetStartFlags();
      const { agentCommand } = await import('../agent.ts');
      return agentCommand({
        image: input.text('config') ?? '',
        bootPartition: input.text('over') ?? null,
        collected: input.text('collected') ?? null,
        credentials: input.text('credentials') ?? null,
      });
    },
  },
  {
    name: 'disks',
    group: 'program',
    takes: '[operation]',
    summary: 'Prepare the machine’s disks (started by systemd)',
    options: [],
    examples: [],
    place: 'device',
    isInternal: true,
    run: async (input) => (await import('../disks.ts')).disksCommand(input.args[0]),
  },
  {
    name: 'console',
    group: 'program',
    summary: 'Show the status on the machine’s consoles, and keep it current (started by systemd)',
    options: [
      withRule(['--device <path>', 'Use this device instead of the kernel’s consoles; may be repeated'], {
        excludes: ['--once'],
      }),
      [
        '--patience <seconds>',
        'Wait at most this long for the agent’s first answer before showing anything',
        0,
      ],
      ['--once', 'Print the status once to standard output'],
      ['--socket <path>', 'The administration socket', defaultSocket],
    ],
    examples: [],
    place: 'device',
    isInternal: true,
    run: async (input) => (await import('../console.ts')).consoleCommand(input),
  },
];
