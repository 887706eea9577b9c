/** The commands that decide who has access to a cluster. */

import type { Command } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { onlyFor } from '../words/operations.ts';
import { withRule } from '../words/option-rules.ts';
import { agentOf, nodeOptions, nodeOptionsUnless, remoteOf, remoteOptions } from './reach-node.ts';

const json = ['--json', 'Print JSON'] as const;

export const accessCommands: readonly Command[] = [
  {
    name: 'operators',
    group: 'access',
    onlyReads: ['', 'list', 'key'],
    takes: '[operation] [name] [file]',
    summary: 'Show, add and remove the operators of a running cluster',
    operations: {
      '': 'Show all operators, with their roles',
      key: 'Print your own public key; create a key if you have none',
      'add NAME FILE': 'Add the operator with this public key, or change their role and lifetime',
      'remove NAME':
        'Refuse this operator’s key, even if the image names it; NAME may be the key’s fingerprint',
    },
    options: [
      ...onlyFor(
        ['add'],
        ['--role <role>', 'read: only looks; backup: also makes backups; full: may do everything'],
        ['--ttl <time>', 'The key expires after this time: 8h, 30d (default: never)'],
      ),
      ...onlyFor(
        ['remove'],
        withRule(
          [
            '--revoke-issued',
            'Also end the operators, users and tokens that this operator has issued, even indirectly',
          ],
          { excludes: ['--keep-issued'] },
        ),
        ['--keep-issued', 'Keep them, without asking'],
      ),
      json,
      ...nodeOptionsUnless(['key'], '--keys'),
    ],
    examples: [
      'trivet operators key > bob.pub',
      'trivet operators add bob bob.pub --role read --ttl 30d --cluster kitchen',
      'trivet operators remove bob --cluster kitchen',
    ],
    place: 'node',
    run: async (input) => (await import('../remote.ts')).operatorsCommand(input, () => agentOf(input)),
  },
  {
    name: 'ca',
    group: 'access',
    onlyReads: ['status'],
    takes: '<operation>',
    summary: 'Show or replace the CA that signs the nodes’ certificates',
    operations: {
      status: 'Show the CA',
      rotate: 'Replace the CA; the earlier one stays valid during the overlap',
      retire: 'End the overlap now: earlier kubeconfigs become invalid',
    },
    options: [
      ...onlyFor(
        ['rotate'],
        ['--overlap <time>', 'How long the earlier CA stays valid: 0, 12h, 30d (default: 7d)'],
      ),
      json,
      ...nodeOptions,
    ],
    examples: ['trivet ca status', 'trivet ca rotate --overlap 30d'],
    place: 'node',
    run: async (input) => (await import('../ca.ts')).authorityCommand(agentOf(input), input),
  },
  {
    name: 'api-keys',
    group: 'access',
    onlyReads: ['status'],
    takes: '<operation>',
    summary: 'Show or replace the keys that encrypt Secrets and sign tokens of service accounts',
    operations: {
      status: 'Show the keys',
      rotate: 'Replace the keys, without interruption',
      retire: 'Refuse the tokens that earlier keys have signed; pods get new tokens',
    },
    options: [json, ...nodeOptions],
    examples: ['trivet api-keys status'],
    place: 'node',
    run: async (input) => (await import('../api-keys.ts')).apiKeysCommand(agentOf(input), input),
  },
  {
    name: 'kubeconfig',
    group: 'applications',
    onlyReads: { without: ['user', 'revoke'] },
    summary: 'Create a kubeconfig for kubectl, with a certificate from the cluster’s CA',
    details:
      'Each kubeconfig has its own key, and can be revoked alone. Without --user, it allows everything to a full operator, and viewing to the others. With --user, it is for a user, who has a role until you revoke it.',
    options: [
      ...remoteOptions,
      withRule(
        ['--out <file>', 'Write to this file, which only its owner can read (default: standard output)'],
        { excludes: ['--merge', '--revoke'] },
      ),
      withRule(['--force', 'Replace FILE if it exists'], { needs: ['--out'] }),
      withRule(
        ['--merge', 'Add the cluster to the kubeconfig that kubectl uses (KUBECONFIG, or ~/.kube/config)'],
        { excludes: ['--revoke'] },
      ),
      ['--user <name>', 'Create the kubeconfig for this user'],
      withRule(
        [
          '--role <role>',
          'The user’s role: view, edit, admin, cluster-admin, or another ClusterRole',
          'view',
        ],
        { needs: ['--user'] },
      ),
      withRule(['--namespace <name>', 'Give the role only in this namespace; may be repeated'], {
        needs: ['--user'],
      }),
      withRule(
        [
          '--allow-takeover',
          'Give a writing role even where it leads to control over the cluster or a machine, as in all namespaces',
        ],
        { needs: ['--user'] },
      ),
      withRule(['--ttl <time>', 'How long the kubeconfig is valid, from 10m to 365d (default: 365d)'], {
        needs: ['--user'],
      }),
      withRule(
        ['--revoke <name>', 'Refuse the kubeconfig of this user, or with this ID, and end its connections'],
        { excludes: ['--user'] },
      ),
      withRule(['--list', 'Show the users with their roles, and the kubeconfigs of operators'], {
        excludes: ['--user', '--revoke', '--out', '--merge'],
      }),
      ['--api-port <port>', 'The port of the Kubernetes API on the nodes', 6443],
    ],
    examples: [
      'trivet kubeconfig --server 192.0.2.11 --merge',
      'trivet kubeconfig --server 192.0.2.11 --user grace --role edit --namespace shop --out grace.kubeconfig',
      'trivet kubeconfig --server 192.0.2.11 --revoke grace',
    ],
    place: 'workstation',
    run: async (input) => {
      const remote = remoteOf(input);
      if (remote === null) throw usageError('kubeconfig needs --server ADDRESS, a node of the cluster.');
      const apiPort = input.count('apiPort', 1);
      if (apiPort > 65_535) throw usageError(`--api-port ${apiPort}: a port is a number from 1 to 65535.`);
      const { kubeconfigCommand } = await import('../remote.ts');
      return kubeconfigCommand({
        ...remote,
        apiPort,
        out: input.text('out'),
        force: input.flag('force'),
        isMerged: input.flag('merge'),
        user: input.text('user'),
        role: input.text('role') ?? 'view',
        revoke: input.text('revoke'),
        namespaces: input.texts('namespace'),
        allowsTakeover: input.flag('allowTakeover'),
        ttl: input.text('ttl'),
        isListing: input.flag('list'),
      });
    },
  },
];
