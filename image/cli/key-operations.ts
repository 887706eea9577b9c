/** The operations of `trivet fleet` for people and keys. */
import type { Option } from '../../runtime/cli/words/command.ts';
import { withRule } from '../../runtime/cli/words/option-rules.ts';
import type { KeyOperation } from './fleet-keys.ts';
import { type FleetOperation, fleetOption } from './fleet-operation.ts';

function runner(name: KeyOperation): FleetOperation['run'] {
  return async (input, args) => (await import('./fleet-keys.ts')).runKeyOperation(name, input, args);
}

const force: Option = ['--force', 'Go on although the bucket has newer keys, is locked, or cannot be read'];
const discard: Option = ['--discard', 'Drop all published configurations, until the next apply'];
const label: Option = ['--label <key=value>', 'Only the sites with this label; may be repeated'];
const newSecrets: readonly Option[] = [
  ['--credentials <file>', 'A table with site, access key and secret key (default: random ones)'],
  ['--out <path>', 'A new directory for the credentials (default: rotation-TIME)'],
];
const byHand: Option = ['--by-hand', 'Write the new key into a site-key.yaml, for kubectl'];

export const keyOperations: readonly FleetOperation[] = [
  {
    usage: 'keygen',
    summary: 'Make your personal key, and print its public half',
    options: [fleetOption],
    examples: [],
    run: runner('keygen'),
  },
  {
    usage: 'people [ACTION] [NAME]',
    summary: 'List, add or remove the people who work with the fleet',
    options: [
      fleetOption,
      withRule(['--role <name>', 'The person’s role: viewer, support, operator or publisher'], {
        needs: ['people add'],
      }),
      withRule(['--key <word>', 'The public key that trivet fleet keygen has printed'], {
        needs: ['people add'],
      }),
      withRule(discard, { needs: ['people add', 'people remove'] }),
      withRule(force, { needs: ['people add', 'people remove'] }),
    ],
    examples: ['trivet fleet people remove ada'],
    run: runner('people'),
  },
  {
    usage: 'rotate WHAT [SITE...]',
    summary: 'Replace the site-key, credential or bucket of sites, or the fleet-key',
    options: [
      fleetOption,
      withRule(label, { excludes: ['rotate fleet-key'] }),
      withRule(['--all', 'All sites'], { excludes: ['rotate fleet-key'] }),
      ...newSecrets.map((option) =>
        withRule(option, {
          needs: ['rotate credential', 'rotate bucket', '--by-hand'],
          excludes: ['--keep-credentials'],
        }),
      ),
      withRule(byHand, { needs: ['rotate site-key'] }),
      withRule(['--to <address>', 'The new bucket'], { needs: ['rotate bucket'] }),
      withRule(['--region <name>', 'The new bucket’s region'], { needs: ['rotate bucket'] }),
      withRule(['--ca <file>', 'A further CA for the server, in PEM'], { needs: ['rotate bucket'] }),
      withRule(['--keep-credentials', 'The sites’ credentials also work for the new bucket'], {
        needs: ['rotate bucket'],
      }),
      withRule(['--recovery-key <file>', 'The recovery.key, if it is outside the fleet’s directory'], {
        needs: ['rotate fleet-key'],
      }),
      withRule(discard, { needs: ['rotate fleet-key'] }),
      force,
    ],
    examples: ['trivet fleet rotate credential --label region=north'],
    run: runner('rotate'),
  },
  {
    usage: 'revoke SITE',
    summary: 'Stop trusting a stolen site key, and send a new one to the remaining machines',
    options: [
      fleetOption,
      ['--machine <name>', 'A stolen machine; may be repeated'],
      ['--key-only', 'No pinned machine is stolen, only a bundle, a backup or the key'],
      ...newSecrets,
      byHand,
      force,
    ],
    examples: ['trivet fleet revoke oslo --machine oslo-2'],
    run: runner('revoke'),
  },
  {
    usage: 'replace SITE',
    summary: 'Prepare new machines for a dead or stolen site, which restore its last backup',
    options: [
      fleetOption,
      newSecrets[0]!,
      ['--out <path>', 'A new directory for the bundles and the credential (default: replacement-SITE-TIME)'],
      ['--count <n>', 'The number of machines (default: as in the last report)'],
      ['--sites <file>', 'The table of sites, for the network of the machines'],
      ['--recipe <file>', 'The recipe with the section cluster, if the image lacks that'],
      ['--key <file>', 'The key that signs batches (default: factory.key)'],
      ['--keys <dir>', 'The directory with your operator key, which opens the backups'],
      ['--hold', 'Let the machines wait for trivet fleet request SITE restore'],
      withRule(['--empty', 'Start the application without the data of its backups'], {
        excludes: ['--hold'],
      }),
      ['--cut-off', 'Replace the site although it has reported lately'],
      force,
    ],
    examples: ['trivet fleet replace oslo --out oslo-new'],
    run: async (input, args) => (await import('./fleet-replace.ts')).replaceCommand(input, args),
  },
  {
    usage: 'keys [ACTION] [SITE...]',
    summary: 'Show who has not confirmed new keys, sync to finish rotations, or pin machines',
    options: [fleetOption, label, withRule(force, { needs: ['keys sync', 'keys pin'] })],
    examples: ['trivet fleet keys sync'],
    run: runner('keys'),
  },
];
