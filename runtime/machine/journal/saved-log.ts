/**
 * Saves the latest messages of the journal on the data partition, because the journal itself is in memory.
 * Each save appends to `current.log`. When this file would exceed 512 KB, it is renamed to `earlier.log`.
 *
 * Each save ends with the line `-- cursor: …` of `journalctl`. The next save continues after this cursor.
 * The cursor also contains the ID of the boot in which the messages were written.
 */

import path from 'node:path';
import { readBootId } from '../../base/boot-id.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { openScoped } from '../../base/files/scoped-file.ts';
import { fdatasyncSync, mkdirSync, renameSync, writeSync } from '../../base/host/files.ts';
import { cursorPattern, importantMessages, type ReadJournal } from './read-journal.ts';

const fileBytes = 512 * 1024;
/** The maximum size of one save, because a program may flood the log. Older messages are dropped. */
const saveBytes = 16 * 1024;
const cursorLines = /^-- cursor: (.*)\n/gm;

export interface SavedLogOptions {
  /** The directory for the two files. */
  readonly directory: string;
  readonly read: ReadJournal;
  /** The ID of this boot: 32 hexadecimal digits. */
  readonly boot: string;
}

export class SavedLog {
  readonly #options: SavedLogOptions;

  constructor(options: SavedLogOptions) {
    this.#options = options;
  }

  /** Appends the messages since the last save. Rejects if the journal cannot be read or the disk is full. */
  async save(): Promise<void> {
    const { directory, read, boot } = this.#options;
    const [current, earlier] = this.#files();
    const saved = readTextIfPresent(current) ?? '';
    const last = [...saved.matchAll(cursorLines)].at(-1)?.[1] ?? '';
    // The journal starts empty at each boot, so it does not know the cursors of earlier boots.
    const after = bootOf(last) === boot && cursorPattern.test(last) ? last : null;
    const { text, cursor } = await read({ choice: importantMessages, after, maxBytes: saveBytes });
    if (text === '' || cursor === null) return;
    const bytes = Buffer.from(`${text}-- cursor: ${cursor}\n`);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    if (Buffer.byteLength(saved) + bytes.length > fileBytes) renameSync(current, earlier);
    using opened = openScoped(current, 'a', 0o600);
    writeSync(opened.descriptor, bytes);
    fdatasyncSync(opened.descriptor);
  }

  /** The saved messages of earlier boots, the oldest first; '' if there are none. */
  readEarlier(): string {
    const [current, earlier] = this.#files();
    const text = (readTextIfPresent(earlier) ?? '') + (readTextIfPresent(current) ?? '');
    let written = '';
    let boot = '';
    let at = 0;
    for (const { 0: line, 1: cursor = '', index } of text.matchAll(cursorLines)) {
      const messages = text.slice(at, index);
      at = index + line.length;
      if (bootOf(cursor) === this.#options.boot) continue;
      if (boot !== '' && boot !== bootOf(cursor)) written += '-- the machine has started again --\n';
      boot = bootOf(cursor);
      written += messages;
    }
    return written;
  }

  #files(): readonly [string, string] {
    const { directory } = this.#options;
    return [path.join(directory, 'current.log'), path.join(directory, 'earlier.log')];
  }
}

function bootOf(cursor: string): string {
  return /(?:^|;)b=([0-9a-f]{32})(?:;|$)/.exec(cursor)?.[1] ?? '';
}

/** The ID of this boot, as the journal writes it. */
export function presentBoot(): string {
  return readBootId().replaceAll('-', '');
}
