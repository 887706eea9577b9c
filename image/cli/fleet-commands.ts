/** `trivet fleet`: the operations for many clusters. Each loads its code only when it runs. */

import type { Command } from '../../runtime/cli/words/command.ts';
import { applyOperations } from './apply-operations.ts';
import { bucketOperations } from './bucket-operations.ts';
import { type FleetOperation, mergeOptions, runOperation } from './fleet-operation.ts';
import { imageOperations } from './image-operations.ts';
import { keyOperations } from './key-operations.ts';
import { remoteAccessOperations } from './remote-access-operations.ts';
import { reportOperations } from './report-operations.ts';
import { requestOperations } from './request-operations.ts';
import { siteOperations } from './site-operations.ts';

const groups: Readonly<Record<string, readonly FleetOperation[]>> = {
  'Set up a fleet': [...siteOperations, ...bucketOperations],
  'Publish applications and settings': [...applyOperations, ...imageOperations],
  'Watch and update sites': reportOperations,
  'Look into one site': [...requestOperations, ...remoteAccessOperations],
  'People and keys': keyOperations,
};
const operations = Object.values(groups).flat();

export const fleetCommand: Command = {
  name: 'fleet',
  group: 'fleets',
  takes: '<operation> [...arguments]',
  summary: 'Watch and manage many clusters through a bucket',
  operations: Object.fromEntries(operations.map(({ usage, summary }) => [usage, summary])),
  operationGroups: Object.fromEntries(
    Object.entries(groups).map(([title, group]) => [title, group.map(({ usage }) => usage)]),
  ),
  options: mergeOptions(operations),
  examples: operations.flatMap(({ examples }) => examples),
  place: 'workstation',
  run: (input) => runOperation(operations, input),
};
