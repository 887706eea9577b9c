/** The commands that make and restore backups. */

import type { Command, Option } from '../words/command.ts';
import { onlyFor } from '../words/operations.ts';
import { withRule } from '../words/option-rules.ts';
import { agentOf, machineOf, nodeOptions } from './reach-node.ts';

const json = ['--json', 'Print JSON'] as const;
const repositoryOptions: readonly Option[] = [
  [
    '--from <address>',
    'A repository of the addon backup: s3:URL, or a directory of the node. A bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
  ],
  withRule(['--ca-file <file>', 'The CA of a private S3 server, in PEM'], { needs: ['--from'] }),
  withRule(
    ['--password-file <file>', 'Open the repository with its password, instead of the operator’s key'],
    { needs: ['--from'] },
  ),
];

export const backupCommands: readonly Command[] = [
  {
    name: 'backup',
    group: 'data',
    takes: '<file>',
    summary: 'Write one backup to FILE, with the datastore, the volumes and the loaded images',
    details:
      'FILE is encrypted to the keys of the site’s operators. Pods with volumes are frozen for a moment. Without a quorum, only the datastore is saved. The exit code is 1 if the backup is incomplete.',
    options: [
      ['--force', 'Replace FILE if it exists, and if the new backup is complete'],
      withRule(
        ['--encrypt-to <recipient>', 'Encrypt FILE for this key of age (age1…) instead; may be repeated'],
        {
          excludes: ['--passphrase-file'],
        },
      ),
      ['--passphrase-file <file>', 'Encrypt FILE with this passphrase instead'],
      withRule(
        ['--unencrypted', 'Let everybody who gets FILE read its volumes and objects, except Secrets'],
        {
          excludes: ['--encrypt-to', '--passphrase-file'],
        },
      ),
      withRule(['--strict', 'Write no file if a volume cannot be saved'], {
        excludes: ['--without-volumes'],
      }),
      ['--without-volumes', 'Save only the datastore'],
      json,
      ...nodeOptions,
    ],
    examples: ['trivet backup monday.backup --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../backup.ts')).backupCommand(agentOf(input), input),
  },
  {
    name: 'backups',
    group: 'data',
    onlyReads: ['', 'list', 'show', 'status'],
    takes: '[operation] [id]',
    summary: 'List, make and check the scheduled backups in the repository of the addon backup',
    operations: {
      list: 'List the backups, the newest first',
      'show [ID]': 'Show what a backup contains and leaves out',
      status: 'Show when each PVC was last saved and verified',
      run: 'Make a backup now, verify a part of the repository, and repair damage',
      check: 'Read and verify all data of the repository',
      'password [FILE]':
        'Print the password for plain restic, from --from or from restic’s list of the folder operators',
      'delete ID': 'Delete a backup',
      'take-over':
        'Let a restored site write to the repository, and to the CSI and NFS volumes, of its lost original',
    },
    options: [...onlyFor(['', 'list', 'password'], ...repositoryOptions), json, ...nodeOptions],
    examples: ['trivet backups run --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../backup.ts')).backupsCommand(() => agentOf(input), input),
  },
  {
    name: 'restore',
    group: 'data',
    takes: '[file]',
    summary: 'Restore a backup: a whole site on a blank machine, or one namespace or PVC',
    details:
      'It shows its plan first. Without FILE and --from, a namespace or PVC comes from the repository of the addon backup.',
    options: [
      withRule(['--confirm <name>', "The cluster's name (cluster.name), to confirm"], {
        excludes: ['--check'],
      }),
      withRule(['--check', 'Only check FILE and show its description'], {
        excludes: ['--from', '--claim', '--namespace'],
      }),
      withRule(['--dry-run', 'Show the plan, and change nothing'], { excludes: ['--check'] }),
      withRule(
        [
          '--allow-other-release',
          'Give the data to the running release even if that is older than the backup’s',
        ],
        { needs: ['--claim', '--namespace'] },
      ),
      withRule(['--allow-live-copy', 'Start programs even on files that were copied while they changed'], {
        excludes: ['--check'],
      }),
      withRule(
        [
          '--namespace <name>',
          'Restore only this namespace, with its objects and PVCs, in the running cluster',
        ],
        { excludes: ['--claim'] },
      ),
      withRule(
        [
          '--with-access',
          'Also bring back the backup’s role bindings, policies, quotas and Pod Security labels, even withdrawn ones',
        ],
        { needs: ['--namespace'] },
      ),
      ['--claim <namespace/name>', 'Restore only this PVC, in the running cluster'],
      withRule(['--as <name>', 'Restore the PVC under this NAME or NAMESPACE/NAME'], {
        needs: ['--claim'],
      }),
      withRule(['--erase-first', 'Erase a PVC’s present files for good if there is no room to keep them'], {
        needs: ['--claim', '--namespace'],
      }),
      withRule(['--to-class <name>', 'Restore the PVC into this StorageClass'], { needs: ['--claim'] }),
      withRule(['--to-node <name>', 'Restore the PVC on this node'], { needs: ['--claim'] }),
      withRule(['--identity <file>', 'Open FILE with this operator.key, or this key of age-keygen'], {
        needs: ['FILE'],
      }),
      withRule(['--passphrase-file <file>', 'Open FILE with this passphrase, or this enrolment secret'], {
        needs: ['FILE'],
      }),
      withRule(['--backup <id>', 'The backup in the repository (default: the newest)'], {
        excludes: ['FILE'],
      }),
      ...repositoryOptions.map((option) => withRule(option, { excludes: ['FILE'] })),
      withRule(
        ['--replace', 'Also accept a machine that is the only member of a cluster, and give that cluster up'],
        { excludes: ['--claim', '--namespace', '--check'] },
      ),
      withRule(
        [
          '--without-secrets',
          'Restore without the Secrets, if neither your key nor the enrolment secret opens them',
        ],
        { excludes: ['--claim', '--from', '--check'] },
      ),
      withRule(['--without-volumes', 'Restore only the datastore; PVCs keep the volumes that they had'], {
        excludes: ['--claim', '--check'],
      }),
      json,
      ...nodeOptions,
    ],
    examples: [
      'trivet restore monday.backup --check',
      'trivet restore monday.backup --confirm kitchen',
      'trivet restore --from s3:https://s3.example.net/backups/kitchen --confirm kitchen --server 192.0.2.11',
      'trivet restore monday.backup --namespace shop --dry-run',
      'trivet restore --claim default/data-db-0 --as yesterday --server 192.0.2.11',
    ],
    place: 'node',
    run: async (input) => {
      const agent = () =>
        (input.text('claim') ?? input.text('namespace')) === undefined ? machineOf(input) : agentOf(input);
      return (await import('../backup.ts')).restoreCommand(agent, input);
    },
  },
];
