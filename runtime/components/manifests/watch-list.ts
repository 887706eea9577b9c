/** Notices at once when `trivet up` replaces the file of manifests on a running node. */
import path from 'node:path';
import { existsSync, watch } from '../../base/host/files.ts';

/** Returns a function whose signal aborts at the next change of the file, or together with `signal`. */
export function watchList(file: string, signal: AbortSignal): () => AbortSignal {
  let next = new AbortController();
  signal.addEventListener('abort', () => next.abort(), { once: true });
  const onChange = (): void => {
    next.abort();
    next = new AbortController();
  };
  try {
    if (existsSync(file))
      watch(path.dirname(file), { signal, persistent: false }, onChange).on('error', onChange);
  } catch {
    // The computer has no watches left. The regular look finds the change later.
  }
  return () => next.signal;
}
