/** The commands that show and change the cluster and its members. */

import type { Command } from '../words/command.ts';
import { onlyFor } from '../words/operations.ts';
import { withRule } from '../words/option-rules.ts';
import { accessCommands } from './access-commands.ts';
import {
  agentOf,
  hasOwnAgent,
  localClusterBehind,
  machineOf,
  nodeOptions,
  remoteOf,
  socketOf,
} from './reach-node.ts';

const json = ['--json', 'Print JSON'] as const;

export const clusterCommands: readonly Command[] = [
  {
    name: 'status',
    group: 'diagnosis',
    onlyReads: true,
    summary: 'Show all nodes of the cluster, and whether it is highly available',
    options: [
      json,
      ['--wait-ha', 'Wait until the cluster is highly available'],
      withRule(['--timeout <seconds>', 'How long to wait', 300], { needs: ['--wait-ha'] }),
      ...nodeOptions,
    ],
    examples: ['trivet status', 'trivet status --server 192.0.2.11 --wait-ha'],
    place: 'node',
    run: async (input) => {
      const how = {
        json: input.flag('json'),
        waitHa: input.flag('waitHa'),
        timeout: input.count('timeout', 1),
      };
      const remote = remoteOf(input);
      if (remote === null)
        return (await import('../status.ts')).statusCommand({ socket: socketOf(input), ...how });
      const { remoteStatusCommand } = await import('../remote.ts');
      return remoteStatusCommand({ ...remote, ...how });
    },
  },
  {
    name: 'clusters',
    group: 'access',
    takes: '[operation] [name]',
    summary: 'Show the clusters that commands reach without --server, and choose the default',
    details:
      'A site is remembered after the first command with --server. A command that changes it needs --cluster NAME.',
    operations: {
      '': 'Show the local clusters, and the remembered sites with their addresses',
      'use NAME': 'Make this cluster the default; local clusters still come before sites',
      'forget NAME': 'Forget the addresses and the CA of a site',
    },
    options: [
      json,
      ['--keys <dir>', 'The directory of the operator’s key, beside which sites are remembered'],
    ],
    examples: ['trivet clusters', 'trivet clusters use kitchen', 'trivet clusters forget kitchen'],
    place: 'workstation',
    run: async (input) => {
      const ownAgent = hasOwnAgent() ? 'the agent of this machine' : null;
      const { clustersCommand } = await import('../remote.ts');
      return clustersCommand(input, process.env.TRIVET_SERVER ? 'TRIVET_SERVER' : ownAgent);
    },
  },
  {
    name: 'nodes',
    group: 'members',
    onlyReads: ['', 'list'],
    takes: '[operation] [node]',
    summary: 'Show the nodes, and approve or refuse machines that are waiting to join',
    operations: {
      '': 'Show all members and waiting machines',
      'approve NODE': 'Let a waiting machine join',
      'refuse NODE': 'Refuse a waiting machine',
      open: 'Let the enrolment secret admit machines',
      close: 'Stop enrolment with the secret',
    },
    options: [json, ...nodeOptions],
    examples: [
      'trivet nodes',
      'trivet nodes approve trivet-b76f0fda --server 192.0.2.11',
      'trivet nodes refuse trivet-b76f0fda',
    ],
    place: 'node',
    run: async (input) =>
      (await import('../nodes.ts')).nodesCommand(agentOf(input), input, localClusterBehind(input)),
  },
  {
    name: 'join',
    group: 'members',
    takes: '[...addresses]',
    summary: 'Make a machine a member of the cluster at ADDRESS[:PORT], with a one-time token',
    details:
      'With --server, the remote machine joins. It must be waiting for a cluster, and its image must name you as an operator.',
    options: [
      [
        '--token <token>',
        'The token from "trivet token create" on a member; "-" reads it from standard input',
      ],
      ['--witness', 'This machine only votes, so that two others are highly available'],
      ['--timeout <seconds>', 'Time limit', 120],
      json,
      ...nodeOptions,
    ],
    examples: [
      'trivet join 192.0.2.11 --token t1-…',
      'trivet join 192.0.2.11 --token t1-… --server 192.0.2.14',
    ],
    place: 'node',
    run: async (input) => {
      const { joinCommand } = await import('../join.ts');
      return joinCommand(input.args, {
        agent: machineOf(input),
        token: input.text('token'),
        witness: input.flag('witness'),
        timeout: input.count('timeout', 1),
        json: input.flag('json'),
      });
    },
  },
  {
    name: 'leave',
    group: 'members',
    summary: 'Take a machine out of its cluster, and reset it, so that it can be used again',
    details:
      'Removes the node for good, as "trivet remove-node" does, and then resets the machine as "trivet reset" does.',
    options: [
      ['--confirm <name>', "The machine's name, to confirm; without it nothing is done"],
      ['--lose-volumes', 'Give up the data that cannot move to another machine'],
      json,
      ...nodeOptions,
    ],
    examples: ['trivet leave --server 192.0.2.14', 'trivet leave --server 192.0.2.14 --confirm pos-0007'],
    place: 'node',
    run: async (input) => (await import('../leave.ts')).leaveCommand(machineOf(input), input),
  },
  {
    name: 'remove-node',
    group: 'members',
    takes: '<node>',
    summary: 'Remove a node for good, by its name or id; its key is refused from then on',
    details: 'Its volumes move to other machines first. If you interrupt that, repeat the command.',
    options: [
      ['--force', 'For a lost or stolen machine: lock it out at once, and give up its data'],
      ['--lose-volumes', 'Give up the data that cannot move to another machine'],
      json,
      ...nodeOptions,
    ],
    examples: ['trivet remove-node pos-0007 --force --server 192.0.2.11'],
    place: 'node',
    run: async (input) => {
      const { removeNodeCommand } = await import('../remove-node.ts');
      await removeNodeCommand(input.args[0] ?? '', {
        agent: agentOf(input),
        force: input.flag('force'),
        loseVolumes: input.flag('loseVolumes'),
        json: input.flag('json'),
      });
      if (localClusterBehind(input))
        process.stderr.write(
          'trivet: this computer’s ports can still lead to it, until "trivet machines off".\n',
        );
    },
  },
  {
    name: 'token',
    group: 'members',
    onlyReads: ['list'],
    takes: '<operation> [id]',
    summary: 'Manage one-time tokens that admit a machine (cluster.token)',
    operations: {
      create: 'Print a new token',
      list: 'Show all tokens without their secrets',
      'revoke ID': 'Make a token invalid',
    },
    options: [
      ...onlyFor(
        ['create'],
        ['--ttl <time>', 'How long the token is valid: 30m, 1h, 7d', '1h'],
        ['--role <role>', 'voter: the node may get any role; spare: it never stores the data', 'voter'],
      ),
      json,
      ...nodeOptions,
    ],
    examples: ['trivet token create --ttl 7d --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../token.ts')).tokenCommand(agentOf(input), input),
  },
  {
    name: 'vouchers',
    group: 'fleets',
    onlyReads: ['', 'list'],
    takes: '[operation] [word]',
    summary: 'Show and change the vouchers of devices from a factory',
    operations: {
      '': 'Show all vouchers, and which machine used them',
      'refuse ID': 'Refuse a voucher, for example of a device that was lost',
      'allow ID': 'Accept a refused voucher again',
      'claim FILE': 'Trust a batch: its vouchers admit machines from then on',
    },
    options: [json, ...nodeOptions],
    examples: ['trivet vouchers refuse 1a2b-3c4d-5e6f --server 192.0.2.11'],
    place: 'node',
    run: async (input) => (await import('../vouchers.ts')).vouchersCommand(agentOf(input), input),
  },
  ...accessCommands,
];
