/** The commands for one machine: its configuration, logs, services, updates and power. */

import type { Command } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { onlyFor } from '../words/operations.ts';
import { withRule } from '../words/option-rules.ts';
import { agentOf, machineOf, nodeOptions, remoteOf } from './reach-node.ts';
import { withSite } from './service-commands.ts';

const json = ['--json', 'Print JSON'] as const;

const machineLogs = ['', 'agent', 'containerd', 'system', 'audit'];

export const machineCommands: readonly Command[] = [
  {
    name: 'config',
    group: 'updates',
    onlyReads: ['', 'settings'],
    takes: '[operation] [...words]',
    summary: 'Show the configuration in force, and change settings for all nodes of the cluster',
    operations: {
      '': 'Show the configuration in force on the node',
      settings: 'List the settings that are set in the cluster',
      'set KEY VALUE': 'Change a setting for all nodes',
      'unset KEY': 'Let each node use its own configuration again',
    },
    internalOperations: {
      collect: 'Read the configuration from the cloud (runs before the agent)',
      forget: 'Remove a member’s enrolment secret from the boot partition (started by the agent)',
      machine: 'Apply the settings in machine.yaml on the boot partition (runs before the network)',
      network: 'Try a change of the network, or offer the set-up page (started by systemd)',
      'save-network': 'Write a changed network into machine.yaml (started by systemd)',
      ready: 'Tell Azure that the machine has started (does nothing elsewhere)',
    },
    options: [
      ...onlyFor(
        [''],
        ['--explain', 'Show the source of each value, and sources that are missing or not valid'],
      ),
      json,
      ...nodeOptions,
    ],
    internalOptions: [
      withRule(['--timeout <seconds>', 'Time limit for the cloud’s answer (collect, ready)', 30], {
        needs: ['collect', 'ready'],
      }),
    ],
    examples: [
      'trivet config --explain --server 192.0.2.11',
      'trivet config set cluster.evictAfterSeconds 60 --server 192.0.2.11',
      `trivet config set registries '[{ host: registry.example.net, ca: ca.pem }]'`,
      'trivet config unset cluster.evictAfterSeconds',
    ],
    place: 'node',
    run: async (input) => (await import('../config.ts')).configCommand(input),
  },
  {
    name: 'logs',
    group: 'diagnosis',
    onlyReads: true,
    takes: '[unit] [...names]',
    summary: 'Show the log of a service, the agent, the whole machine, or a deleted pod',
    operations: {
      '': 'Show the log of the agent',
      'SERVICE…':
        'Show the output of these services. For a service with the name of a unit, write NAMESPACE/NAME',
      agent: 'Show the log of the agent, as without a unit',
      containerd: 'Show the log of the container engine',
      system: 'Show the log of the whole machine',
      audit: 'Show the audit log of this machine’s Kubernetes API, as one JSON event on each line',
      pods: 'List the deleted pods of all machines whose last logs are kept',
      'pod [NAMESPACE/]NAME': 'Show the last log of a deleted pod, or of a workload’s last deleted pod',
    },
    options: [
      ...onlyFor(machineLogs, ['-f, --follow', 'Wait for new messages, until Ctrl+C']),
      ...onlyFor([...machineLogs, 'pod'], ['-n, --lines <number>', 'Show only the last messages', 1_000]),
      ...onlyFor(
        machineLogs,
        withRule(['-p, --previous', 'Show the messages saved before the machine’s or service’s last start'], {
          excludes: ['--follow'],
        }),
      ),
      ...onlyFor(
        [''],
        withRule(['--all', 'Show the output of all services'], { excludes: ['UNIT'] }),
        withRule(['-t, --timestamps', 'Begin each line of a service with its time'], {
          needs: ['UNIT', '--all'],
        }),
      ),
      ...onlyFor(['pod'], ['-p, --previous', 'Show each container’s run before its last one']),
      ...nodeOptions,
    ],
    examples: [
      'trivet logs --follow web worker',
      'trivet logs --follow --server 192.0.2.11',
      'trivet logs system --previous',
      'trivet logs pods',
      'trivet logs pod shop/web',
    ],
    place: 'node',
    run: async (input) => {
      const [unit = 'agent', pod] = input.args;
      const how = {
        lines: input.count('lines', 0),
        previous: input.flag('previous'),
        follow: input.flag('follow'),
      };
      if (input.flag('all') || ![...machineLogs, 'pod', 'pods'].includes(unit)) {
        return withSite(input, ({ serviceLogs }, api) =>
          serviceLogs(api, input.args, { ...how, timestamps: input.flag('timestamps') }),
        );
      }
      if (input.args.length > 2)
        throw usageError(`logs ${unit} has too many arguments. See: trivet logs --help`);
      if (unit === 'pod' && pod === undefined)
        throw usageError('logs pod needs a name: "trivet logs pods" lists the deleted pods.');
      if (unit !== 'pod' && pod !== undefined)
        throw usageError(`logs ${unit} takes no name. For a deleted pod: trivet logs pod NAME`);
      if (unit === 'pod' || unit === 'pods')
        return (await import('../pod-logs.ts')).podLogsCommand(agentOf(input), pod, input);
      const { logsCommand } = await import('../remote.ts');
      return logsCommand(machineOf(input), { unit, ...how });
    },
  },
  {
    name: 'services',
    group: 'diagnosis',
    onlyReads: true,
    summary: 'Show the services of a machine, and whether they run',
    options: [json, ...nodeOptions],
    examples: ['trivet services --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../services.ts')).servicesCommand(machineOf(input), input),
  },
  {
    name: 'check-hardware',
    group: 'diagnosis',
    onlyReads: true,
    summary: 'Check the drivers, watchdog, clock, temperature, links and disk of a machine',
    options: [json, ...nodeOptions],
    examples: ['trivet check-hardware --server 192.0.2.11'],
    place: 'node',
    run: async (input) =>
      (await import('../check-hardware.ts')).checkHardwareCommand(machineOf(input), input),
  },
  {
    name: 'devices',
    group: 'diagnosis',
    onlyReads: true,
    summary: 'List the devices of all machines, each with its line for a recipe',
    options: [json, ...nodeOptions],
    examples: ['trivet devices --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../devices.ts')).devicesCommand(agentOf(input), input),
  },
  {
    name: 'update',
    group: 'updates',
    onlyReads: ['status'],
    takes: '<operation> [file]',
    summary: 'Install an A/B update of the system, or roll back a release of the application',
    operations: {
      'install [FILE]': 'Install an update from a file or disk, and restart into it',
      status: 'Show the versions in the machine’s two slots, and the updates of the cluster',
      now: 'Update all machines of the cluster now, one after the other',
      pause: 'Keep the cluster from starting further updates',
      resume: 'Let the cluster update itself again',
      'pin VERSION': 'Keep the cluster from installing versions above VERSION',
      unpin: 'Remove the pin, so that the cluster installs every new version',
      'rollback [ORIGIN]':
        'Roll back the application’s release, but not the system. ORIGIN is image, fleet or a manifest source',
      'accept [ORIGIN]': 'Let a release of the application pass its trial as it is',
      'retry [ORIGIN]': 'Give a failed release of the application another trial',
    },
    internalOperations: {
      confirm: 'Decide whether a version has passed its trial (runs at every start)',
      'boot-loader': 'Install the boot loader of a version that is good (started by systemd)',
      start: 'Choose and start a slot of an installed package (started by systemd)',
      activate: 'Write the units of an installed package’s version (started by "update start")',
      slots: 'Check or repair the slots for the agent (started by systemd)',
      receive: 'Install the update that an operator offers (started by systemd)',
    },
    options: [
      ...onlyFor(['install', 'now'], ['--retry', 'Install a version again although it has failed its trial']),
      ...onlyFor(
        ['install'],
        withRule(
          ['--all', 'Update all machines of the cluster from the file, one after the other, and wait'],
          { needs: ['FILE'], excludes: ['--no-restart'] },
        ),
      ),
      ...onlyFor(
        ['install'],
        withRule(['--force', 'Restart even if this stops the cluster or a volume, or loses the network'], {
          excludes: ['--all', '--no-restart'],
        }),
      ),
      ...onlyFor(
        ['rollback'],
        ['--force', 'Roll back although the release may have changed data'],
        withRule(['--with-data', 'Also roll the PVCs back to their snapshots from before the release'], {
          excludes: ['--force'],
        }),
        withRule(
          ['--confirm <name>', 'The cluster’s name, to confirm --with-data; without it nothing is done'],
          {
            needs: ['--with-data'],
          },
        ),
      ),
      ...onlyFor(
        ['install'],
        ['--no-restart', 'Do not restart into the new version'],
        withRule(
          ['--wait', 'Wait until the new system and its application have passed or failed their trials'],
          { excludes: ['--no-restart'] },
        ),
      ),
      ...onlyFor(['status', 'now', 'pause', 'resume', 'pin', 'unpin', 'rollback', 'accept', 'retry'], json),
      ...nodeOptions,
    ],
    examples: [
      'trivet update install trivet-usb-x86_64-0.6.0.update --server 192.0.2.11',
      'trivet update install trivet-usb-x86_64-0.6.0.update --all',
      'trivet update now --server 192.0.2.11',
      'trivet update pin 1.4 --server 192.0.2.11',
      'trivet update rollback image --server 192.0.2.11',
    ],
    place: 'node',
    run: async (input) => {
      const [operation = '', file] = input.args;
      const remote = remoteOf(input);
      if (input.flag('all'))
        return (await import('../remote.ts')).updateClusterCommand(
          file!,
          agentOf(input),
          input.flag('retry'),
        );
      if (input.flag('wait') && remote === null)
        throw usageError(
          '--wait follows another machine through its restart: use it with "install FILE --server ADDRESS".',
        );
      const { isReleaseOperation, releaseCommand } = await import('../release.ts');
      if (isReleaseOperation(operation)) return releaseCommand(operation, agentOf(input), input);
      const { isRolloutOperation, rolloutCommand } = await import('../rollout.ts');
      if (isRolloutOperation(operation)) return rolloutCommand(operation, agentOf(input), input);
      if (remote !== null && operation === 'install') {
        if (file === undefined) throw usageError('Usage: trivet update install FILE --server ADDRESS');
        return (await import('../remote.ts')).offerUpdateCommand(
          file,
          { ...remote, isForOneMachine: true },
          input,
        );
      }
      if ((remote?.server ?? remote?.cluster ?? remote?.node) !== undefined && operation !== 'status')
        throw usageError(`update ${operation} works only on the machine itself.`);
      return (await import('../update.ts')).updateCommand(machineOf(input), input);
    },
  },
  {
    name: 'reboot',
    group: 'members',
    summary: 'Restart a machine',
    options: [
      ['--force', 'Proceed even if this stops the cluster until the machine is back'],
      json,
      ...nodeOptions,
    ],
    examples: ['trivet reboot --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../power.ts')).powerCommand(machineOf(input), input, 'reboot'),
  },
  {
    name: 'shutdown',
    group: 'members',
    summary: 'Switch a machine off, or the whole site',
    options: [
      withRule(['--force', 'Proceed even if this stops the cluster until the machine is back'], {
        excludes: ['--all'],
      }),
      withRule(['--all', 'Switch all machines of the cluster off together, and lose no data'], {
        excludes: ['--node'],
      }),
      withRule(['--confirm <name>', 'The cluster’s name, to confirm --all; without it nothing is done'], {
        needs: ['--all'],
      }),
      json,
      ...nodeOptions,
    ],
    examples: [
      'trivet shutdown --server 192.0.2.11',
      'trivet shutdown --all --confirm kitchen --server 192.0.2.11',
    ],
    place: 'node',
    run: async (input) => {
      const { powerCommand, shutDownSiteCommand } = await import('../power.ts');
      if (input.flag('all')) return shutDownSiteCommand(agentOf(input), input);
      return powerCommand(machineOf(input), input, 'shutdown');
    },
  },
  {
    name: 'reset',
    group: 'members',
    summary: 'Factory reset: delete the data and the identity of a machine',
    options: [
      ['--confirm <name>', "The machine's name, to confirm; without it nothing is done"],
      ['--lose-volumes', 'Give up the data that cannot move to another machine'],
      json,
      ...nodeOptions,
    ],
    examples: ['trivet reset --server 192.0.2.14', 'trivet reset --server 192.0.2.14 --confirm pos-0007'],
    place: 'node',
    run: async (input) => (await import('../reset.ts')).resetCommand(machineOf(input), input),
  },
  {
    name: 'support-bundle',
    group: 'diagnosis',
    onlyReads: true,
    takes: '[file]',
    summary: 'Collect status, configuration and logs of a machine in one archive, without keys and Secrets',
    options: [['--force', 'Replace FILE if it exists'], ...nodeOptions],
    examples: ['trivet support-bundle --server 192.0.2.11'],
    place: 'node',
    run: async (input) =>
      (await import('../support-bundle.ts')).supportBundleCommand(machineOf(input), input),
  },
];
