/** The command for volumes. */

import type { Command } from '../words/command.ts';
import { onlyFor } from '../words/operations.ts';
import { agentOf, memberOption, nodeOptions } from './reach-node.ts';

export const volumeCommands: readonly Command[] = [
  {
    name: 'volumes',
    group: 'data',
    onlyReads: ['', 'list'],
    takes: '[operation] [claim]',
    summary: 'Show each volume with its size, use, copies and state',
    details: 'The use of a volume is known while a pod has mounted it.',
    operations: {
      list: 'Show all PVCs, the trash, and other volumes that have no PVC',
      'move NAMESPACE/PVC': 'Move a PVC to another node, disk or class. Its pods restart',
      'snapshot NAMESPACE/PVC': 'Copy a PVC, and the other PVCs of its pods, as they are now',
      'revert NAMESPACE/SNAPSHOT': 'Give PVCs the files of their snapshots again. Their pods restart',
      'bring-back ID': 'Give a deleted or found volume to its former PVC, or to the PVC of --as',
      'erase ID': 'Free the space of a deleted or found volume. The ID "trash" stands for the whole trash',
      'unlock-disk UUID': 'Let a machine open the encrypted disk of another one, with the operator’s key',
      'erase-disk UUID': 'Erase a disk of Trivet that a machine has, but does not use',
      'accept NAMESPACE/PVC': 'Continue with the copy on --node, although it may be older or damaged',
      'compare NAMESPACE/PVC': 'Compare the two copies of a replicated volume now, block by block',
    },
    options: [
      ...onlyFor(['accept'], ['--node <name>', 'The node that has the copy']),
      ...onlyFor(
        [
          '',
          'list',
          'move',
          'snapshot',
          'revert',
          'bring-back',
          'erase',
          'unlock-disk',
          'erase-disk',
          'compare',
        ],
        memberOption,
      ),
      ...onlyFor(
        ['accept', 'revert', 'bring-back', 'erase', 'erase-disk'],
        ['--confirm <name>', 'The cluster’s name, to confirm; without it nothing is done'],
      ),
      ...onlyFor(['bring-back'], ['--as <claim>', 'The PVC that gets the data, as NAMESPACE/PVC']),
      ...onlyFor(['snapshot'], ['--name <name>', 'The end of the snapshot’s name (default: date and time)']),
      ...onlyFor(
        ['move'],
        ['--to-node <name>', 'The new node'],
        ['--to-disk <name>', 'A name from node.disks, or data-partition'],
        ['--to-class <name>', 'The new StorageClass, such as replicated'],
      ),
      ['--json', 'Print JSON'],
      ...nodeOptions.filter((option) => option !== memberOption),
    ],
    examples: [
      'trivet volumes --server 192.0.2.11',
      'trivet volumes move shop/orders --to-class replicated --server 192.0.2.11',
      'trivet volumes snapshot shop/orders --name before-import --server 192.0.2.11',
      'trivet volumes accept shop/orders --node till-2 --server 192.0.2.11',
      'trivet volumes bring-back 3fa85f6457 --as shop/old-orders --server 192.0.2.11',
      'trivet volumes erase trash --confirm kitchen --server 192.0.2.11',
    ],
    place: 'node',
    run: async (input) => {
      if (input.args[0] === 'compare') return (await import('../compare-copies.ts')).compareCommand(input);
      if (input.args[0] === 'move')
        return (await import('../backup.ts')).moveCommand(() => agentOf(input), input);
      if (input.args[0] === 'snapshot' || input.args[0] === 'revert')
        return (await import('../backup.ts')).snapshotCommand(() => agentOf(input), input);
      return (await import('../volumes.ts')).volumesCommand(input);
    },
  },
];
