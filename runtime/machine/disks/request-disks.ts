/**
 * The agent's side. It has no access to devices, so it leaves its settings in files, and reports the results.
 */

import path from 'node:path';
import { diskDirectory, diskMark, isDiskMounted, readDiskRecords } from '../../base/files/disk-records.ts';
import { writeFileDurably } from '../../base/files/durable.ts';
import { closeSync, existsSync, openSync, rmSync, statfsSync } from '../../base/host/files.ts';
import { messageOf } from '../../base/message-of.ts';
import type { NodeSettings } from '../../config/node-schema.ts';
import { devicePaths, hasFileSlots } from '../updates/device.ts';
import { awaitsKey, readUnusedDisks, type UnusedDisk } from './disk-orders.ts';
import { diskPaths } from './disk-paths.ts';

const minFree = { share: 0.05, bytes: 2 ** 30 };
/** A node with slots in files describes itself like an image, but has no disks. */
const imageFacts = hasFileSlots ? '' : devicePaths.imageFacts;
const imagePaths = { ...diskPaths, imageFacts, hasQuotas: devicePaths.hasQuotas };

export function hasFurtherDisks({ disks = [] }: NodeSettings, paths = imagePaths): boolean {
  return existsSync(paths.imageFacts) && disks.length + readDiskRecords(paths.pods).length > 0;
}

/** Call this before containerd is requested, whose unit waits for the disks. */
export function requestDisks(node: NodeSettings, paths = imagePaths): void {
  if (hasFurtherDisks(node, paths)) writeFileDurably(paths.request, JSON.stringify(node.disks ?? []));
}

export function requestQuotas({ addQuotas = false }: NodeSettings, paths = imagePaths): void {
  if (!existsSync(paths.imageFacts) || addQuotas === existsSync(paths.quotasRequest)) return;
  if (addQuotas) writeFileDurably(paths.quotasRequest, '');
  else rmSync(paths.quotasRequest);
}

/** Returns full sentences for `trivet status`. */
export function diskWarnings({ disks = [], addQuotas }: NodeSettings, paths = imagePaths): readonly string[] {
  if (!existsSync(paths.imageFacts))
    return [disks.length > 0 && 'node.disks', addQuotas && 'node.addQuotas']
      .filter(Boolean)
      .map((field) => `${field} has no effect on this node, because it does not run a Trivet image.`);
  const records = readDiskRecords(paths.pods);
  const warnings = disks.flatMap(({ name, use }) => {
    const record = records.find((one) => one.name === name);
    if (isDiskMounted(paths.pods, name)) return mountedDiskWarnings(name, diskDirectory(paths.pods, name));
    if (!record?.problem)
      return existsSync(paths.engineMark) ? `The disk "${name}" was not set up. Restart the machine.` : [];
    const effects = {
      volumes: 'Pods that need its volumes wait.',
      backups: 'Backups to it fail.',
      images: 'Images go to the data partition.',
    };
    return `The disk "${name}" cannot be used: ${record.problem} ${use.map((one) => effects[one]).join(' ')}`;
  });
  if (addQuotas && !existsSync(paths.hasQuotas))
    warnings.push(
      'The data partition has no quotas yet (node.addQuotas). Restart the machine while no update is on trial.',
    );
  warnings.push(...readUnusedDisks(paths).map(explainUnused));
  if (awaitsKey(paths))
    warnings.push('While that disk is locked, a new cluster does not apply its manifests.');
  return warnings;
}

function explainUnused({ uuid, description, isLocked }: UnusedDisk): string {
  const use = isLocked ? `"trivet volumes unlock-disk ${uuid}"` : 'an entry in node.disks';
  return `${description} is an unused disk of Trivet. Get its data with ${use}, or erase it with "trivet volumes erase-disk ${uuid}".`;
}

function mountedDiskWarnings(name: string, directory: string): readonly string[] {
  try {
    // After an error, ext4 refuses to open files for writing.
    closeSync(openSync(path.join(directory, diskMark), 'r+'));
    const { bavail, blocks, bsize } = statfsSync(directory);
    if (bavail >= blocks * minFree.share || bavail * bsize >= minFree.bytes) return [];
    return [
      `The disk "${name}" is nearly full. Delete data on it: "trivet volumes" shows the use of each PVC.`,
    ];
  } catch (error) {
    return [
      `The disk "${name}" has failed (${messageOf(error)}). Restart the machine, which tries to repair it.`,
    ];
  }
}
