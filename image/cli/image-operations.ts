/** The operation of `trivet fleet` for the container images in the bucket. */

import { withRule } from '../../runtime/cli/words/option-rules.ts';
import { type FleetOperation, fleetOption } from './fleet-operation.ts';

export const imageOperations: readonly FleetOperation[] = [
  {
    usage: 'image ACTION [IMAGE]',
    summary: 'Manage the container images in the bucket: add FILE or NAME:TAG, list, remove NAME, prune',
    options: [
      fleetOption,
      withRule(['--name <name>', 'The name by which manifests name the image (default: its own)'], {
        needs: ['image add'],
      }),
      withRule(
        ['--platform <name>', 'Only linux/amd64 or linux/arm64 (default: both, if the image has them)'],
        { needs: ['image add'] },
      ),
      withRule(['--dry-run', 'Count the unused files, and delete nothing'], { needs: ['image prune'] }),
      withRule(['--force', 'Upload all parts again, or also prune recent ones'], {
        needs: ['image add', 'image prune'],
      }),
    ],
    examples: ['trivet fleet image add till.tar --name till:2.1'],
    run: async (input, args) => (await import('./fleet-images.ts')).runImageOperation(input, args),
  },
];
