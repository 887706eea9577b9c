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
 * Whether this is a member's data that this protocol has never run. Once it has, nothing is refused: a later
 * version of the recipe breaks nothing new, and a version that has passed has nothing to return to.
 */
export function isFromEarlierProtocol(dataDirectory: string): boolean {
  const opened = openedRecord.decode(readTextIfPresent(openedFile(dataDirectory)));
  return existsSync(memberFile(dataDirectory)) && (opened?.protocol ?? 0) < protocol;
}

/** Whether the earlier version can still serve the site. Data that is opened alone is migrated instead. */
export function isUpdateOfSite(
  { dataDirectory }: Pick<Config, 'dataDirectory'>,
  system = readSystemStatus,
): boolean {
  if (!isFromEarlierProtocol(dataDirectory)) return false;
  const { state, other } = system() ?? {};
  if (state === 'trial' && other?.state === 'good') return true;
  return openAddressKeeper(dataDirectory, new BackgroundFiles()).book.entries().length > 0;
}

export function noteOpened({ dataDirectory }: Pick<Config, 'dataDirectory'>): void {
  const [file, text] = [openedFile(dataDirectory), openedRecord.encode({ protocol })];
  if (readTextIfPresent(file) === text) return;
  makeDirectoryDurably(dataDirectory);
  writeFileDurably(file, text);
}
