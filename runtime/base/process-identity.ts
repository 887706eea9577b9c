/** Tells a process from a later one with the same id, so that a record on the disk can name a process. */
import { readBootId } from './boot-id.ts';
import { readOrEmpty } from './files/optional-files.ts';

export interface ProcessRecord {
  readonly pid: number;
  readonly identity: string | null;
}

export function recordProcess(pid = process.pid): ProcessRecord {
  return { pid, identity: identityOf(pid) };
}

/** Always false on systems other than Linux. */
export function isRunning(record: ProcessRecord | null): boolean {
  return typeof record?.identity === 'string' && identityOf(record.pid) === record.identity;
}

/**
 * Returns the machine's boot id and the start time of the process (proc_pid_stat(5)); null if it has ended.
 */
function identityOf(pid: number): string | null {
  const stat = readOrEmpty(`/proc/${pid}/stat`);
  const [state, ...fields] = stat.replace(/^.*\) /s, '').split(' ');
  return stat === '' || state === 'Z' ? null : `${readBootId()} ${fields[18]}`;
}
