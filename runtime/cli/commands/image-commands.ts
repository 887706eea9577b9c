/** The command for the container images of a site. */

import type { Command } from '../words/command.ts';
import { onlyFor } from '../words/operations.ts';
import { agentOf, nodeOptions } from './reach-node.ts';

export const imageCommands: readonly Command[] = [
  {
    name: 'image',
    group: 'applications',
    onlyReads: ['', 'list'],
    takes: '[operation] [file-or-name]',
    summary: 'Load container images into a running cluster, list them, or remove one',
    details: 'Loaded images reach every node, need no registry, and are part of backups.',
    operations: {
      list: 'Show the loaded and pushed images, and the nodes that have them',
      'load FILE':
        'Send the images of a file from "docker save", or of an OCI archive or layout. A broken transfer is resumed',
      'remove NAME': 'Remove the image with this name from the cluster',
    },
    options: [
      ...onlyFor(['load'], ['--name <image>', 'The name that pods use (default: the names in the file)']),
      ...onlyFor(['load'], ['--force', 'Accept a single copy, or another architecture']),
      ...onlyFor(['remove'], ['--force', 'Remove it although pods use it']),
      ['--json', 'Print JSON'],
      ...nodeOptions,
    ],
    examples: [
      'trivet image load shop.tar --server 192.0.2.11',
      'trivet image remove shop:2.0 --server 192.0.2.11',
    ],
    place: 'node',
    run: async (input) => (await import('../image.ts')).imageCommand(agentOf(input), input),
  },
];
