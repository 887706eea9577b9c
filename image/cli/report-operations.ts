/** The operations of `trivet fleet` that read the sites' reports. */

import { withRule } from '../../runtime/cli/words/option-rules.ts';
import { type FleetOperation, fleetDirectoryOf, fleetOption } from './fleet-operation.ts';

const json = ['--json', 'Print JSON'] as const;
const source = [
  '--source <dir>',
  'The directory that "trivet publish" has written; default: ./updates',
] as const;
const label = ['--label <key=value>', 'Only the sites with this label; may be repeated'] as const;

export const waveRules: FleetOperation['options'] = [
  ['--waves <percentages>', 'The share of sites after each wave; default: 1,10,50,100'],
  ['--canary <sites>', 'Sites that get it before the first wave, separated by commas'],
  ['--min-healthy <percent>', 'How much of a wave must be healthy before the next one; default: 90'],
  ['--max-failed <percent>', 'Pause if more of a wave rolls back or goes silent; default: 5'],
  ['--soak <minutes>', 'How long a wave must stay healthy; default: 60'],
];

export const waveActions: FleetOperation['options'] = [
  ['--pause', 'Offer it to no further site, until --resume'],
  withRule(['--resume', 'Accept the failures so far, and continue'], { excludes: ['--pause'] }),
  withRule(['--restart', 'Begin again with the first wave, and with the options of this command'], {
    excludes: ['--pause', '--resume'],
  }),
];

export const reportOperations: readonly FleetOperation[] = [
  {
    usage: 'status',
    summary: 'Show a summary, and the sites that need attention',
    options: [
      fleetOption,
      label,
      ['--runs <version>', 'Only the sites that run this version or container image; may be repeated'],
      ['--state <state>', 'List the sites in this state; may be repeated'],
      ['--application <name>', 'List the images that this workload runs at each site'],
      source,
      ['--all', 'List every site'],
      ['--html <file>', 'Also write a self-contained web page'],
      json,
    ],
    examples: ['trivet fleet status --label region=north --html fleet.html'],
    run: async (input) => (await import('./fleet-status.ts')).statusCommand(fleetDirectoryOf(input), input),
  },
  {
    usage: 'show SITE',
    summary: 'Show the last report of a site',
    options: [fleetOption, json],
    examples: ['trivet fleet show shop-17'],
    run: async (input, [site = '']) =>
      (await import('./fleet-status.ts')).showCommand(fleetDirectoryOf(input), site, input),
  },
  {
    usage: 'close [SITE...]',
    summary: 'Mark sites as closed, so that their silence needs no attention',
    options: [fleetOption, label, ['--until <date>', 'The day on which they open again']],
    examples: ['trivet fleet close --label season=summer'],
    run: async (input, names) => (await import('./fleet-close.ts')).closeCommand(input, names),
  },
  {
    usage: 'open [SITE...]',
    summary: 'Expect reports from closed sites again',
    options: [fleetOption, label],
    examples: ['trivet fleet open --label season=summer'],
    run: async (input, names) => (await import('./fleet-close.ts')).openCommand(input, names),
  },
  {
    usage: 'rollout VERSION',
    summary: 'Offer a published version in waves. Each run takes one step, so run it on a schedule',
    options: [
      fleetOption,
      source,
      ['--channel <name>', 'The channel of the version; default: stable'],
      ['--keys <dir>', 'Directory with index.key and the folder "root"; default: as for "trivet publish"'],
      withRule(['--development', 'Sign with the development keys, which everybody has'], {
        excludes: ['--keys'],
      }),
      label,
      ...waveRules,
      ...waveActions,
      ['--dry-run', 'Show the result, but change nothing'],
      json,
    ],
    examples: ['trivet fleet rollout 1.4 --waves 1,10,50,100 --canary lab'],
    run: async (input, [version = '']) =>
      (await import('./fleet-rollout.ts')).rolloutCommand(fleetDirectoryOf(input), version, input),
  },
];
