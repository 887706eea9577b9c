/** Erases disks of Trivet: those that this machine has used at a factory reset, and others on an order. */

import { readFileSync } from 'node:fs';
import { eraseDisk } from '../../base/erase.ts';
import { disksRecord } from '../../base/files/disk-records.ts';
import { messageOf } from '../../base/message-of.ts';
import { isOverwritten } from './disk-content.ts';
import { type DiskHost, waitForDisks } from './disk-host.ts';
import type { Disk } from './list-disks.ts';
import { hasUuid, holdsBackups } from './plan-disks.ts';

export async function eraseDisks(host: DiskHost): Promise<void> {
  const all = disksRecord.decode(readFileSync(host.paths.beforeReset, 'utf8'));
  const records = all.filter((record) => record.uuid !== null && !holdsBackups(record));
  const disks = await waitForDisks(host, (found) =>
    records.every(({ uuid }) => found.some((disk) => hasUuid(disk, uuid))),
  );
  for (const { name, uuid } of records) {
    try {
      const disk = disks.find((one) => hasUuid(one, uuid));
      if (disk === undefined) throw new Error('it is not connected');
      if (isOverwritten(disk.content)) throw new Error('another system has written to it');
      eraseDisk(host, disk, { reason: 'operator', record: 'the request for a factory reset' });
      host.tell(`factory reset: the disk "${name}" is erased`);
    } catch (error) {
      host.tell(`factory reset: the disk "${name}" keeps its data: ${messageOf(error)}`);
    }
  }
}

export function eraseOnOrder(host: DiskHost, disk: Disk): void {
  eraseDisk(host, disk, { reason: 'operator', record: '"trivet volumes erase-disk"' });
}
