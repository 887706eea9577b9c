/**
 * Makes sure that only one process makes a result, while others that need the same result wait. Compiling
 * SQLite, for example, takes minutes of processor time. The lock is a file whose date the holder refreshes,
 * so that a killed process does not block others. If two processes hold the lock at once, they duplicate
 * work, but do no harm.
 */
import { open, rm, stat, utimes } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';

const refreshMilliseconds = 2_000;
/** If the lock file is older than this, its holder was killed or suspended. */
const staleMilliseconds = 20_000;
const lookAgainMilliseconds = 200;

export async function takeTurn(file: string): Promise<AsyncDisposable> {
  while (!(await create(file))) {
    if (await isStale(file)) await rm(file, { force: true });
    else await sleep(lookAgainMilliseconds);
  }
  const refreshing = setInterval(() => {
    const now = new Date();
    // Ignore errors: another process may have removed the lock file because the file looked stale.
    utimes(file, now, now).catch(() => {});
  }, refreshMilliseconds);
  return {
    [Symbol.asyncDispose]: async () => {
      clearInterval(refreshing);
      await rm(file, { force: true });
    },
  };
}

async function create(file: string): Promise<boolean> {
  try {
    await (await open(file, 'wx')).close();
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

async function isStale(file: string): Promise<boolean> {
  // The holder may have released the lock in the meantime.
  const status = await stat(file).catch(() => null);
  return status !== null && Math.abs(Date.now() - status.mtimeMs) > staleMilliseconds;
}
