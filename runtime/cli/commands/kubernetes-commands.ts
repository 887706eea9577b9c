import type { Command } from '../words/command.ts';
import { nodeOptions } from './reach-node.ts';

export const kubernetesCommands: readonly Command[] = [
  {
    name: 'upgrade-kubernetes',
    group: 'updates',
    onlyReads: { without: ['confirm'] },
    summary: 'Switch an existing cluster to the newest version of Kubernetes',
    details: 'First lists the objects and roles that would stop working. Running containers do not restart.',
    options: [
      ['--confirm <name>', 'The cluster’s name, to confirm; without it nothing is done'],
      ['--json', 'Print JSON'],
      ...nodeOptions,
    ],
    examples: ['trivet upgrade-kubernetes --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../upgrade-kubernetes.ts')).upgradeKubernetes(input),
  },
];
