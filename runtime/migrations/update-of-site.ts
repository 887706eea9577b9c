/** Tells the update of a running site, which obstacles stop (`find-obstacles.ts`), from any other start. */
import path from 'node:path';
import * as z from 'zod';
import { BackgroundFiles } from '../base/files/background-files.ts';
import { makeDirectoryDurably, readTextIfPresent, writeFileDurably } from '../base/files/durable.ts';
import { existsSync } from '../base/host/files.ts';
import { protocol } from '../base/protocol.ts';
import { defineRecord } from '../base/records/record.ts';
import { openAddressKeeper } from '../cluster/address-keeper.ts';
import { memberFile } from '../config/member-file.ts';
import type { Config } from '../config/schema.ts';
import { readSystemStatus } from '../machine/updates/status.ts';

export const openedRecord = defineRecord({
  title: 'the protocol that has last opened the data',
  place: { file: 'protocol.json' },
  version: 1,
  schema: z.object({ protocol: z.int() }),
  empty: null,
  whenDamaged: 'useEmpty',
});

function openedFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'protocol.json');
}

/**
 * Whether the data is that of a running site, which another version can still serve. That is the case on a
 * trial, and when this version first meets a member that has peers. Data that is opened alone is migrated.
 * A version that has passed is never stopped, because the machine has nothing else to run.
 */
export function isUpdateOfSite({ dataDirectory }: Config, system = readSystemStatus()): boolean {
  if (!existsSync(memberFile(dataDirectory))) return false;
  if (system?.state === 'trial' && system.other?.state === 'good') return true;
  if (openedRecord.decode(readTextIfPresent(openedFile(dataDirectory))) !== null) return false;
  return openAddressKeeper(dataDirectory, new BackgroundFiles()).book.entries().length > 0;
}

export function noteOpened({ dataDirectory }: Config): void {
  const [file, text] = [openedFile(dataDirectory), openedRecord.encode({ protocol })];
  if (readTextIfPresent(file) === text) return;
  makeDirectoryDurably(dataDirectory);
  writeFileDurably(file, text);
}
