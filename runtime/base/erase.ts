/**
 * The only code that erases volumes and further disks (docs/decisions/storage.md). Each function needs a
 * decision, and reports it before it acts. `image/dev/erasing.ts` lists the files that may call them.
 */
import { constants } from 'node:fs';
import { type Decision, decisionSchema } from './erase-decision.ts';
import type { AskHelper } from './helper.ts';
import { closeSync, fsyncSync, openSync, writeSync } from './host/files.ts';
import type { Log } from './logging/log.ts';

/** The size of a LUKS2 header with all its keys. */
const headerBytes = 16 * 2 ** 20;

/** With `keepsTop`, the directory itself stays, with its quota. @throws HelperError */
export async function eraseFiles(
  { ask, log }: { readonly ask: AskHelper; readonly log: Log },
  path: string,
  decision: Decision,
  options: { readonly keepsTop?: boolean } = {},
): Promise<void> {
  log.info({ path, ...decisionSchema.parse(decision) }, 'erasing the files of a volume');
  await ask({ operation: 'erase', path, ...options });
}

interface Machine {
  readonly run: (program: string, ...words: string[]) => unknown;
  readonly tell: (sentence: string) => void;
}

/** Makes the disk empty. Fails if it is in use. The start comes last, because it tells whose disk it is. */
export function eraseDisk(
  { run, tell }: Machine,
  { file, sizeBytes }: { readonly file: string; readonly sizeBytes: number },
  decision: Decision,
): void {
  const { reason, record } = decisionSchema.parse(decision);
  const openAlone = () => openSync(file, constants.O_WRONLY | constants.O_EXCL);
  closeSync(openAlone());
  tell(`erasing ${file}, as decided by ${record}`);
  // Many disks cannot discard their blocks, so a failure does not count.
  if (reason === 'operator') run('busybox', 'blkdiscard', file);
  const descriptor = openAlone();
  try {
    const zeros = Buffer.alloc(headerBytes);
    for (const position of [sizeBytes - headerBytes, 0]) {
      writeSync(descriptor, zeros, 0, headerBytes, position);
      fsyncSync(descriptor);
    }
  } finally {
    closeSync(descriptor);
  }
}
