/**
 * `trivet uninstall`: removes everything that `trivet install` has added. It asks before it deletes the
 * node's data, and before it removes a machine that is still a member.
 */

import { existsSync } from 'node:fs';
import { askAgent } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { addonUnits } from '../components/needs.ts';
import { installPaths } from '../machine/install/paths.ts';
import { readRecord } from '../machine/install/record.ts';
import { removeInstallation } from '../machine/install/remove-installation.ts';
import { thisMachine } from '../machine/install/this-machine.ts';
import { canAsk, confirm } from './ask-person.ts';
import { removeFromCluster } from './leave.ts';
import { openAgent } from './open-agent.ts';
import { printText } from './print.ts';
import { saveVolumes } from './volume-costs.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const socket = `${installPaths.runtime}/trivet.sock`;

export async function uninstallCommand(input: Input): Promise<void> {
  const machine = thisMachine();
  if (existsSync(machine.at(installPaths.imageFacts)))
    throw new CommandError('This machine runs an image of Trivet. For a factory reset: trivet reset');
  if (!machine.isRoot) throw new CommandError('Only root can remove Trivet: repeat the command with sudo.');
  const record = readRecord(machine);
  if (record === null)
    throw new CommandError(`Trivet is not installed on this machine: there is no ${installPaths.record}.`);
  const status = await askAgent(socket, 'status').catch(() => null);
  const deleteData = await decideData(input, existsSync(machine.at(installPaths.data)));
  const isMember = status?.self.state === 'member' && status.nodes.length > 1;
  const leaves = isMember && (await decideLeaving(input, status));
  if (isMember && (leaves || deleteData)) {
    using client = await openAgent(socket);
    const departure = { loseVolumes: deleteData, json: input.flag('json'), consent: 'use --delete-data' };
    await saveVolumes(client, status, status.self.name, departure);
    if (leaves) await removeFromCluster(client);
  }
  const problems = removeInstallation(machine, record, { deleteData, addonUnits });
  if (problems.length > 0)
    throw new CommandError(`${problems.join('\n')}\nRepeat the command to remove the rest.`);
  const advice = isMember && !leaves ? adviseRemoval(status) : null;
  const kept = deleteData || !existsSync(machine.at(installPaths.data)) ? null : installPaths.data;
  printText(input, { removed: true, kept, advice }, format(kept, advice));
}

function format(kept: string | null, advice: string | null): string {
  const data =
    kept === null
      ? ''
      : ` The node's data is still in ${kept}: a new installation continues with it, and "rm -r ${kept}" deletes it.`;
  return `Trivet was removed from this machine.${data}\n${advice === null ? '' : `${advice}\n`}`;
}

async function decideData(input: Input, hasData: boolean): Promise<boolean> {
  if (input.flag('deleteData')) return true;
  if (input.flag('keepData') || !hasData) return false;
  if (input.flag('yes') || !canAsk())
    throw usageError(
      `Add --delete-data or --keep-data: ${installPaths.data} has this node's data. Nothing was removed.`,
    );
  return await confirm(
    `Delete the node's identity, its copy of the cluster's data, and the volumes of its pods (${installPaths.data})?`,
  );
}

async function decideLeaving(input: Input, { self, clusterName }: ClusterStatus): Promise<boolean> {
  if (input.flag('leave') || input.flag('yes') || !canAsk()) return input.flag('leave');
  return await confirm(`${self.name} is a member of ${clusterName}. Remove it from the cluster, too?`);
}

function adviseRemoval({ self, clusterName }: ClusterStatus): string {
  return `The cluster ${clusterName} still counts ${self.name} as a member. If the machine does not return, run on another member: trivet remove-node ${self.id}`;
}
