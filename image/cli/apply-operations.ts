/** The operations of `trivet fleet` that render, publish and read back the sites' configurations. */

import { withRule } from '../../runtime/cli/words/option-rules.ts';
import type { ApplyOperation } from './fleet-apply.ts';
import { type FleetOperation, fleetOption } from './fleet-operation.ts';
import { waveActions, waveRules } from './report-operations.ts';

function runner(name: ApplyOperation): FleetOperation['run'] {
  return async (input, args) => (await import('./fleet-apply.ts')).runApplyOperation(name, input, args);
}

const secrets = ['--secrets', 'Also print the values of Secrets'] as const;
const dryRun = ['--dry-run', 'Show the result, but change nothing'] as const;

export const applyOperations: readonly FleetOperation[] = [
  {
    usage: 'apply',
    summary: 'Sign and publish the settings and manifests in the fleet’s folders, at once or in waves',
    options: [
      fleetOption,
      withRule(dryRun, { excludes: ['--pause'] }),
      withRule(['--allow-removal', 'Also remove addons, data, and objects that may be in use'], {
        excludes: ['--pause'],
      }),
      withRule(['--now', 'Let the sites apply the release at once, and not in their next window'], {
        excludes: ['--pause'],
      }),
      withRule(['--overwrite', 'Replace revisions that this checkout lacks'], { excludes: ['--pause'] }),
      withRule(
        [
          '--force',
          'Publish for all sites despite faults, removals and newer revisions, and run their Jobs again',
        ],
        { excludes: ['--pause'] },
      ),
      withRule(
        ['--update-images', 'Pull moved tags, and build the images again although their files are unchanged'],
        { excludes: ['--pause'] },
      ),
      ...waveRules.map((option) => withRule(option, { excludes: ['--pause', '--all-at-once'] })),
      ...waveActions,
      withRule(['--all-at-once', 'End the rollout, and publish for all sites'], {
        excludes: ['--pause', '--resume', '--restart'],
      }),
    ],
    examples: ['trivet fleet apply --dry-run', 'trivet fleet apply --canary lab --waves 10,50,100'],
    run: runner('apply'),
  },
  {
    usage: 'render SITE',
    summary: 'Print the settings and manifests that the folders give a site',
    options: [fleetOption, secrets],
    examples: ['trivet fleet render oslo'],
    run: runner('render'),
  },
  {
    usage: 'published SITE',
    summary: 'Print the settings and manifests that are published for a site',
    options: [fleetOption, secrets],
    examples: ['trivet fleet published oslo'],
    run: runner('published'),
  },
  {
    usage: 'import TABLE',
    summary: 'Update the labels and values of existing sites from a CSV table',
    options: [fleetOption, dryRun],
    examples: ['trivet fleet import sites.csv --dry-run'],
    run: runner('importTable'),
  },
];
