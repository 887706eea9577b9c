/** The commands for throw-away clusters on this computer. */
import type { Command } from '../../runtime/cli/words/command.ts';

export const localClusterCommands: readonly Command[] = [
  {
    name: 'up',
    takes: '[recipe]',
    summary: 'Start a throw-away cluster on this computer, without virtual machines',
    details:
      'The command returns when pods can run, and makes the cluster the current context of kubectl. The images, manifests and settings of RECIPE apply. Pods need root: without root, only the Kubernetes API starts.',
    options: [
      ['--nodes <n>', 'Number of nodes', 1],
      [
        '--name <name>',
        'Name of the cluster; clusters with different names run side by side (default: local)',
      ],
      [
        '-p, --publish <ports>',
        'Forward a port of this computer to a node port or host port: [[ADDRESS:]PORT:]NODE-PORT[/udp]; may be repeated',
      ],
      ['--offline', 'Give nodes and pods no way out of the cluster’s network'],
      ['--api-only', 'Start only the Kubernetes API, as without root'],
      ['--kubeconfig <file>', 'Add the cluster to this file (default: the kubeconfig that kubectl uses)'],
      ['--timeout <seconds>', 'Give up if the nodes are not ready after this time', 120],
      ['--json', 'Print JSON'],
    ],
    examples: ['trivet up', 'trivet up kitchen.yaml --nodes 3 --publish 8080:30080'],
    place: 'workstation',
    run: async (input) => {
      const { upCommand } = await import('./up.ts');
      return upCommand({
        recipe: input.args[0],
        nodes: input.count('nodes', 1),
        name: input.text('name'),
        publish: input.texts('publish'),
        offline: input.flag('offline'),
        apiOnly: input.flag('apiOnly'),
        kubeconfig: input.text('kubeconfig'),
        limitSeconds: input.count('timeout', 1),
        json: input.flag('json'),
      });
    },
  },
  {
    name: 'down',
    summary: 'Remove a cluster of "trivet up", with all its data',
    options: [
      ['--name <name>', 'Name of the cluster (default: local)'],
      ['--all', 'Remove all clusters of this user'],
    ],
    examples: ['trivet down', 'trivet down --all'],
    place: 'workstation',
    run: async (input) => {
      const { downCommand } = await import('./down.ts');
      return downCommand({ name: input.text('name'), all: input.flag('all') });
    },
  },
];
