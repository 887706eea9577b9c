/**
 * The note by which the rollout lets this member give its running version to blank machines. It is a file,
 * because the peer port answers in another thread, and before the API has started.
 */

import path from 'node:path';
import * as z from 'zod';
import { readRecordFileOrNull } from '../../../base/files/checked-json.ts';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { rmSync } from '../../../base/host/files.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { signedDocumentSchema } from '../../../machine/updates/source/signed-document.ts';

const offerSchema = z.object({ version: z.string(), roots: z.array(signedDocumentSchema) });
export type BlankOffer = z.infer<typeof offerSchema>;

export const blankOfferRecord = defineRecord({
  title: 'the version for blank machines',
  place: { file: 'site-version.json' },
  version: 1,
  schema: offerSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** Never throws, because a full disk must not stop this machine's own update. */
export function writeBlankOffer(dataDirectory: string, offer: BlankOffer | null): void {
  const [file, text] = [offerFile(dataDirectory), offer && blankOfferRecord.encode(offer)];
  try {
    if (readTextIfPresent(file) === text) return;
    rmSync(file, { force: true });
    if (text !== null) writeFileDurably(file, text);
  } catch {
    // Blank machines then ask another member, or are updated after they have joined.
  }
}

export function readBlankOffer(dataDirectory: string): BlankOffer | null {
  return readRecordFileOrNull(offerFile(dataDirectory), blankOfferRecord);
}

function offerFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'site-version.json');
}
