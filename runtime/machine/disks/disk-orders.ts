/** The files in which the agent learns of unused disks, and leaves an operator's orders about them. */

import path from 'node:path';
import * as z from 'zod';
import { readCheckedJson, readRunFile } from '../../base/files/checked-json.ts';
import { readDiskRecords } from '../../base/files/disk-records.ts';
import { syncDirectory, writeFileDurably } from '../../base/files/durable.ts';
import { rmSync } from '../../base/host/files.ts';
import { defineRecord } from '../../base/records/record.ts';
import type { DiskPaths } from './disk-paths.ts';

const unusedSchema = z.object({
  uuid: z.string(),
  description: z.string(),
  isLocked: z.boolean(),
  /** The disk's recovery key, sealed for each operator. */
  sealedKeys: z.array(z.string()),
});

const orderSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('erase'), uuid: z.string() }),
  z.object({ kind: z.literal('unlock'), uuid: z.string(), key: z.string() }),
]);

/** A disk of Trivet that no entry of `node.disks` has taken. */
export type UnusedDisk = z.infer<typeof unusedSchema>;
export type DiskOrder = z.infer<typeof orderSchema>;

export const diskOrdersRecord = defineRecord({
  title: 'the orders to erase or unlock disks',
  place: { file: 'disk-orders.json' },
  version: 1,
  schema: z.array(orderSchema),
  empty: null,
  whenDamaged: 'useEmpty',
});

export function readUnusedDisks({ unused }: DiskPaths): readonly UnusedDisk[] {
  return readRunFile(unused, z.array(unusedSchema)) ?? [];
}

/** Whether an entry for volumes has no disk, while a locked disk is connected. */
export function awaitsKey(paths: DiskPaths): boolean {
  return (
    readUnusedDisks(paths).some(({ isLocked }) => isLocked) &&
    readDiskRecords(paths.pods).some(({ use, uuid }) => use.includes('volumes') && uuid === null)
  );
}

export function addOrder(paths: DiskPaths, order: DiskOrder): void {
  const others = readOrders(paths).filter(({ uuid }) => uuid !== order.uuid);
  writeFileDurably(paths.orders, diskOrdersRecord.encode([...others, order]));
}

export function readOrders({ orders }: DiskPaths): readonly DiskOrder[] {
  return readCheckedJson(orders, diskOrdersRecord) ?? [];
}

export function dropOrders({ orders }: DiskPaths): void {
  rmSync(orders, { force: true });
  syncDirectory(path.dirname(orders));
}
