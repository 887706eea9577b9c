/**
 * Writes and deletes small files without blocking the thread, one after the other. A disk that does not
 * answer blocks only one thread of Node's pool, so the node can still report the problem.
 */

import { rm } from '../host/async-files.ts';
import { writeFileDurablySoon } from './durable.ts';

export class BackgroundFiles {
  #last: Promise<void> = Promise.resolve();

  /** Replaces a file like `writeFileDurably`. Resolves when the file is durable. */
  write(file: string, content: string): Promise<void> {
    return this.#afterLast(() => writeFileDurablySoon(file, content));
  }

  /** Deletes a file, if it exists. */
  remove(file: string): Promise<void> {
    return this.#afterLast(() => rm(file, { force: true }));
  }

  /**
   * Starts `work` when all earlier work has ended. This keeps the order: if a file is deleted and then
   * written, it exists at the end.
   */
  #afterLast(work: () => Promise<void>): Promise<void> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => undefined);
    return done;
  }
}
