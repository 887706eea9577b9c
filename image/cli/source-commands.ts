/** The commands for keys, and for an update source that is signed with them. */

import type { Command } from '../../runtime/cli/words/command.ts';
import { onlyFor } from '../../runtime/cli/words/operations.ts';
import { withRule } from '../../runtime/cli/words/option-rules.ts';
import { keptVersions } from '../fleet/source/change-index.ts';

const newDirectory = ['--dir <directory>', 'Directory for the keys (default: ./keys)'] as const;
const keysDirectory = [
  '--dir <directory>',
  'Directory of the keys (default: the keys of the recipe in this folder, or else ./keys)',
] as const;

export const sourceCommands: readonly Command[] = [
  {
    name: 'keys',
    group: 'access',
    takes: '<operation> [key]',
    summary: 'Create, show or replace the keys for signing images and updates',
    operations: {
      create: 'Create new keys',
      complete: 'Make the files that a directory of keys has never had, such as the enrolment secret',
      show: 'Show the keys that exist',
      'replace KEY':
        'Replace a key of an update source: index, image or root. Machines learn the new key from "trivet publish"',
    },
    options: [
      ...onlyFor(['create'], newDirectory),
      ...onlyFor(['complete', 'replace'], keysDirectory),
      ...onlyFor(['show'], withRule(keysDirectory, { excludes: ['--development'] })),
      ...onlyFor(['show'], ['--development', 'Show the development keys']),
      ['--json', 'Print JSON'],
    ],
    examples: ['trivet keys create', 'trivet keys replace index --dir keys'],
    place: 'workstation',
    run: async (input) => (await import('./keys.ts')).keysCommand(input),
  },
  {
    name: 'publish',
    group: 'updates',
    takes: '<directory> [...images]',
    summary: 'Publish OTA updates in a directory, from which a web server or bucket serves them',
    details:
      'IMAGE is the output directory of a build, or its .update file. DIRECTORY is created if it does not exist. Machines get the updates from the URL that "update.source" sets in their recipe. Without IMAGE, the command changes the settings of versions that are already published. Also run this command after "trivet keys replace".',
    options: [
      ['--channel <name>', 'The channel to publish in ("update.channel" in the recipe)', 'stable'],
      [
        '--keys <dir>',
        'Directory of the keys (default: the keys of the recipe in this folder, or else ./keys)',
      ],
      withRule(['--development', 'Sign with the development keys, which everybody has'], {
        excludes: ['--keys', '--from-development'],
      }),
      [
        '--from-development',
        'Move an update source with the development keys, and its machines, to your keys',
      ],
      ['--has-key', 'Publish an encrypted update although no version in the channel brings machines its key'],
      [
        '--share <number>',
        'Offer the versions to only this fraction of the clusters, such as 0.1 for 10 %. Without IMAGE, this applies to the newest published version of each image (default: the same fraction as for the previous version, 0 if that came by "trivet fleet rollout", or 1 if there is none)',
      ],
      ['--pause', 'Stop clusters from beginning updates, until --resume'],
      withRule(['--resume', 'Let clusters begin updates again'], { excludes: ['--pause'] }),
      [
        '--withdraw <version>',
        'Stop machines from installing this version; machines that already have it keep it',
      ],
      [
        '--prune',
        `Keep only the newest ${keptVersions} versions of each image in the channel, and delete files that no channel needs`,
      ],
      ['--json', 'Print JSON'],
    ],
    examples: [
      'trivet publish updates out/kitchen',
      'trivet publish updates out/kitchen --share 0.1',
      'trivet publish updates --share 1',
      'trivet publish updates --withdraw 1.1',
    ],
    place: 'workstation',
    run: async (input) => (await import('./publish.ts')).publishCommand(input),
  },
];
