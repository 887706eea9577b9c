/**
 * Mounts the disks of `node.disks`. Runs before containerd starts, and again when a disk comes or goes. The
 * failure of one disk is recorded for `trivet status`, and does not affect the others.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import {
  type DiskRecord,
  diskRecordsFile,
  disksRecord,
  readDiskRecords,
} from '../../base/files/disk-records.ts';
import { makeDirectoryDurably, readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { messageOf } from '../../base/message-of.ts';
import type { DiskSetting } from '../../config/disks-schema.ts';
import { type DiskHost, waitForDisks } from './disk-host.ts';
import { opens, readToken, unlockDisk } from './disk-keys.ts';
import { dropOrders, readOrders, type UnusedDisk } from './disk-orders.ts';
import { eraseOnOrder } from './erase-disks.ts';
import type { Disk } from './list-disks.ts';
import { blockMountPoint, formatDisk, mountDisk } from './mount-disk.ts';
import { type DiskStep, describeDisks, hasUuid, planDisks } from './plan-disks.ts';

export async function setUpDisks(host: DiskHost): Promise<void> {
  const { paths } = host;
  const settings = JSON.parse(readFileSync(paths.request, 'utf8')) as DiskSetting[];
  const observed = {
    settings,
    records: readDiskRecords(paths.pods),
    encrypts: existsSync(paths.encryptedData),
    hasKey: (disk: Disk) => opens(host, disk.file),
  };
  const earlier = readTextIfPresent(paths.mounted);
  const mounted = new Map<string, string>(JSON.parse(earlier ?? '[]'));
  if (earlier === null) await followOrders(host, observed.records);
  const isSettled = (disks: readonly Disk[]) =>
    !planDisks({ ...observed, disks }).some((step) => isWorthWaiting(step, settings));
  const disks = earlier === null ? await waitForDisks(host, isSettled) : host.listDisks();
  // Never erase a disk that somebody plugs into a running machine.
  if (earlier !== null)
    observed.settings = settings.map((one) =>
      one.ifNotEmpty === 'erase' ? { ...one, ifNotEmpty: undefined } : one,
    );
  const steps = planDisks({ ...observed, disks });
  const records = new Map(steps.map(({ record }) => [record.name, record]));
  const save = (record?: DiskRecord): void => {
    if (record) records.set(record.name, record);
    writeRecords(paths.pods, [...records.values()]);
    writeFileSync(paths.mounted, JSON.stringify([...mounted]));
  };
  save();
  writeFileSync(paths.unused, JSON.stringify(disks.flatMap((disk) => describeUnused(host, disk, steps))));
  for (const step of steps) {
    const { name } = step.record;
    if (disks.some(({ sequence }) => sequence === mounted.get(name))) continue;
    let problem = step.record.problem;
    try {
      act(host, step, save);
      if (step.kind !== 'missing') mounted.set(name, step.disk.sequence);
    } catch (error) {
      problem ||= `${messageOf(error)}. Restart the machine, or replace the disk and rename its entry in node.disks.`;
    }
    save({ ...(records.get(name) ?? step.record), problem });
    host.tell(`the disk "${name}" ${problem ? `cannot be used: ${problem}` : 'is mounted'}`);
  }
}

/** An order counts for one boot, so that it cannot hit a disk that returns much later. */
async function followOrders(host: DiskHost, records: readonly DiskRecord[]): Promise<void> {
  const orders = readOrders(host.paths);
  if (orders.length === 0) return;
  dropOrders(host.paths);
  const disks = await waitForDisks(host, (found) =>
    orders.every(({ uuid }) => found.some((disk) => hasUuid(disk, uuid))),
  );
  for (const order of orders) {
    try {
      const [disk, twin] = disks.filter((one) => hasUuid(one, order.uuid));
      if (disk === undefined || twin !== undefined) throw new Error('it is not connected, or has a copy');
      if (records.some(({ uuid }) => uuid === order.uuid)) throw new Error('it is in use by now');
      if (order.kind === 'erase') eraseOnOrder(host, disk);
      else unlockDisk(host, disk.file, order);
    } catch (error) {
      host.tell(`the order to ${order.kind} the disk ${order.uuid} has failed: ${messageOf(error)}`);
    }
  }
}

function describeUnused(host: DiskHost, disk: Disk, steps: readonly DiskStep[]): UnusedDisk[] {
  const { content, file } = disk;
  if (!('uuid' in content) || steps.some(({ record }) => record.uuid === content.uuid)) return [];
  const isLocked = content.kind === 'encrypted' && !opens(host, file);
  const sealedKeys = (isLocked && readToken(file)?.sealedKeys) || [];
  return [{ uuid: content.uuid, description: describeDisks([disk]), isLocked, sealedKeys }];
}

/** Before erasing a disk, or giving up on one to keep, wait: the disk that was meant may be slower. */
function isWorthWaiting(step: DiskStep, settings: readonly DiskSetting[]): boolean {
  if (step.kind === 'missing') return step.record.use.length > 0;
  const keeps = settings.some(
    ({ name, ifNotEmpty }) => name === step.record.name && (ifNotEmpty === 'keep' || ifNotEmpty === 'erase'),
  );
  return step.kind === 'format' && (keeps || step.disk.content.kind !== 'empty');
}

function act(host: DiskHost, step: DiskStep, save: (record: DiskRecord) => void): void {
  const { record } = step;
  blockMountPoint(host, record.name);
  if (step.kind === 'missing') return;
  let { disk } = step;
  if (step.kind === 'format') {
    host.tell(`formatting ${step.disk.file} as the disk "${record.name}"`);
    // Save the UUID first, so that the machine knows its own unfinished disk after a power cut.
    const uuid = record.uuid ?? randomUUID();
    save({ ...record, uuid });
    disk = formatDisk(host, disk, record, uuid);
    save({ ...record, uuid, isFormatted: true });
  }
  try {
    mountDisk(host, disk, record);
  } catch (error) {
    blockMountPoint(host, record.name);
    throw error;
  }
}

function writeRecords(podsDirectory: string, records: readonly DiskRecord[]): void {
  const file = diskRecordsFile(podsDirectory);
  const text = `${disksRecord.encode(records)}\n`;
  if (readTextIfPresent(file) === text) return;
  makeDirectoryDurably(path.dirname(file));
  writeFileDurably(file, text);
}
