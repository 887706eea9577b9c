/** The commands for throw-away clusters on this computer. */

import type { Command } from '../../runtime/cli/words/command.ts';
import { onlyFor } from '../../runtime/cli/words/operations.ts';
import { withRule } from '../../runtime/cli/words/option-rules.ts';

export const localClusterCommands: readonly Command[] = [
  {
    name: 'up',
    group: 'local',
    takes: '[recipe]',
    summary: 'Start a throw-away cluster on this computer, without virtual machines',
    details:
      'The command makes the cluster the current context of kubectl. The images, manifests and settings of RECIPE apply, and the command ends with the application’s state and addresses. If the cluster runs already, its nodes get the recipe’s next version, and keep their data. Pods need root: without root, only the Kubernetes API starts.',
    options: [
      ['--nodes <n>', 'Number of nodes (default: 1)'],
      ['--witness', 'Make the last node a witness, which only votes; the default is then 3 nodes'],
      [
        '--name <name>',
        'Name of the cluster; clusters with different names run side by side (default: local)',
      ],
      [
        '-p, --publish <ports>',
        'Forward a port of this computer to a node port or host port: [[ADDRESS:]PORT:]NODE-PORT[/udp][@VIRTUAL-IP]; may be repeated',
      ],
      ['--offline', 'Give nodes and pods no way out of the cluster’s network'],
      ['--ip-family <family>', 'Give the nodes’ network ipv4 (the default), dual, or only ipv6'],
      ['--slots', 'Give the nodes A/B slots, to rehearse updates, rollbacks, reboots and resets'],
      withRule(['--watch', 'Bring each saved file into the running application, until Ctrl-C'], {
        excludes: ['--slots', '--api-only', '--json'],
      }),
      ['--api-only', 'Start only the Kubernetes API, as without root'],
      ['--kubeconfig <file>', 'Add the cluster to this file (default: the kubeconfig that kubectl uses)'],
      ['--timeout <seconds>', 'Give up if the nodes are not ready after this time', 120],
      [
        '--wait <seconds>',
        'Wait at most this long for the recipe’s application (default: 60, or 0 with --json)',
      ],
      ['--json', 'Print JSON'],
    ],
    examples: ['trivet up', 'trivet up kitchen.yaml --nodes 3 --publish 8080:30080'],
    place: 'workstation',
    run: async (input) => (await import('./up.ts')).upCommand(input),
  },
  {
    name: 'machines',
    group: 'local',
    takes: '[operation] [...machines]',
    summary: 'Act as the power switch of "trivet up" and "trivet boot", or add a machine there',
    operations: {
      '': 'Show the machines',
      'off MACHINE…': 'Cut the power, without a shutdown',
      'on MACHINE…': 'Switch on again, with the same disk',
      add: 'Start a further machine with a blank disk',
    },
    options: [
      ...onlyFor(
        ['add'],
        ['--image <file>', 'With "trivet boot": the machine’s image (default: that of "trivet boot")'],
      ),
      ['--cluster <name>', 'A local cluster that "trivet clusters" lists; needed if several run'],
      ['--json', 'Print JSON'],
    ],
    examples: ['trivet machines off node-2', 'trivet machines add', 'trivet machines on node-2'],
    place: 'workstation',
    run: async (input) => (await import('./machines.ts')).machinesCommand(input),
  },
  {
    name: 'down',
    group: 'local',
    summary: 'Remove a cluster of "trivet up", with all its data',
    options: [
      ['--name <name>', 'Name of the cluster (default: local)'],
      withRule(['--all', 'Remove all clusters of this user'], { excludes: ['--name'] }),
    ],
    examples: ['trivet down', 'trivet down --all'],
    place: 'workstation',
    run: async (input) => (await import('./down.ts')).downCommand(input),
  },
];
