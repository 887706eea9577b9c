/** Reads from /proc how much memory and processor time a process has used. */
import { readdirSync, readFileSync } from 'node:fs';

export function megabytesOf(pid: number, field: 'VmHWM' | 'VmRSS' | 'RssAnon'): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1] ?? 0) / 1024;
}

/** The bytes that these processes have sent to the disk, without the file system's journal. */
export function writtenBytesOf(pids: readonly number[]): number {
  const read = (pid: number) => /^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1];
  return pids.reduce((sum, pid) => sum + Number(read(pid)), 0);
}

export interface ProcessorUse {
  readonly milliseconds: number;
  /** How often a thread was given a processor. */
  readonly switches: number;
}

/** The processor use of these processes, summed over their current threads. */
export function processorUseOf(pids: readonly number[]): ProcessorUse {
  const threads = pids.flatMap((pid) =>
    readdirSync(`/proc/${pid}/task`).map((thread) => readThread(`/proc/${pid}/task/${thread}/schedstat`)),
  );
  const sum = (column: number): number => threads.reduce((all, thread) => all + (thread[column] ?? 0), 0);
  return { milliseconds: sum(0) / 1e6, switches: sum(2) };
}

/** Nanoseconds on a processor, nanoseconds of waiting for one, and the number of time slices. */
function readThread(file: string): readonly number[] {
  try {
    return readFileSync(file, 'utf8').split(' ').map(Number);
  } catch {
    // The thread has just ended.
    return [];
  }
}
