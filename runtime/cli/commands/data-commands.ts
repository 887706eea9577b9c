/** The commands for the datastore: reading and writing keys, and recovery after a lost quorum. */

import type { Command } from '../words/command.ts';
import { onlyFor } from '../words/operations.ts';
import { agentOf, machineOf, nodeOptions } from './reach-node.ts';

const json = ['--json', 'Print JSON'] as const;

export const dataCommands: readonly Command[] = [
  {
    name: 'kv',
    group: 'data',
    onlyReads: ['get', 'watch'],
    takes: '<operation> [...args]',
    summary: 'Read and change the datastore',
    operations: {
      'get KEY': 'Print the value of a key',
      'put KEY VALUE': 'Store a value; "-" reads it from standard input',
      'del KEY': 'Delete a key',
      'watch KEY': 'Print each change of a key',
    },
    options: [
      ...onlyFor(['get', 'del', 'watch'], ['--prefix', 'Use all keys that start with KEY']),
      ...onlyFor(['watch'], ['--revision <n>', 'Watch from this revision on']),
      json,
      ...nodeOptions,
    ],
    examples: [
      'trivet kv put site/name Kitchen',
      'trivet kv watch site/ --prefix --server 192.0.2.11',
      'trivet kv get site/name',
      'trivet kv del site/ --prefix',
    ],
    place: 'node',
    run: async (input) => {
      const { kvCommand } = await import('../kv.ts');
      const [operation = '', ...args] = input.args;
      return kvCommand(operation, args, {
        agent: agentOf(input),
        json: input.flag('json'),
        prefix: input.flag('prefix'),
        revision: input.text('revision') === undefined ? undefined : input.count('revision', 1),
      });
    },
  },
  {
    name: 'recover',
    group: 'data',
    summary: 'After a lost quorum: let this node continue alone, without a backup, as a new cluster',
    options: [
      ['--confirm <name>', "The cluster's name, to confirm; without it nothing is done"],
      json,
      ...nodeOptions,
    ],
    examples: ['trivet recover --server 192.0.2.11', 'trivet recover --server 192.0.2.11 --confirm kitchen'],
    place: 'node',
    run: async (input) => (await import('../recover.ts')).recoverCommand(machineOf(input), input),
  },
];
