/**
 * Keeps the last logs of deleted pods. A pod's directory is only thinned out and renamed, to
 * `.deleted/NUMBER_BYTES_NAMESPACE_POD`, so no data is written. That is one level deeper than log collectors
 * and `rotate-logs.ts` look.
 */
import path from 'node:path';
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { mkdirSync, renameSync, rmSync, statSync } from '../../../base/host/files.ts';
import {
  budgetFor,
  chooseFiles,
  chooseSurplus,
  type KeptBudget,
  type KeptPod,
  type RunFile,
} from './plan-kept-logs.ts';

export interface KeptDirectory extends KeptPod {
  readonly directory: string;
}

const keptName = '.deleted';
const blockBytes = 4096;

/**
 * Moves the logs of a deleted pod out of the way. They are removed if they cannot be kept, as on a full disk.
 * @param directory `NAMESPACE_POD_UID` in the directory of all logs. It may be missing.
 */
export function retireLogs(directory: string, budget?: KeptBudget): void {
  const logs = path.dirname(directory);
  try {
    keep(directory, budget ?? budgetFor(readDiskSpace(logs).sizeBytes));
  } catch {
    // The pod must end in any case.
  }
  remove(directory);
}

function keep(directory: string, budget: KeptBudget): void {
  const logs = path.dirname(directory);
  const [namespace, name] = path.basename(directory).split('_');
  const files = runFilesIn(directory);
  const chosen = chooseFiles(files, budget);
  if (chosen.length === 0) return;
  for (const { file } of files.filter((one) => !chosen.includes(one))) remove(file);
  for (const container of namesIn(directory))
    if (!chosen.some((one) => one.container === container)) remove(path.join(directory, container));
  const bytes = chosen.reduce((sum, one) => sum + Math.ceil(one.bytes / blockBytes) * blockBytes, 0);
  const number = Math.max(0, ...listKept(logs).map((one) => one.number)) + 1;
  mkdirSync(path.join(logs, keptName), { recursive: true });
  renameSync(directory, path.join(logs, keptName, [number, bytes, namespace, name].join('_')));
  for (const one of chooseSurplus(listKept(logs), budget)) remove(one.directory);
}

/** Returns the newest pod last. */
export function listKept(logs: string): readonly KeptDirectory[] {
  return namesIn(path.join(logs, keptName))
    .flatMap((entry) => {
      const [, number, bytes, namespace, name] = /^(\d+)_(\d+)_([^_]+)_([^_]+)$/.exec(entry) ?? [];
      const directory = path.join(logs, keptName, entry);
      return namespace && name
        ? { number: Number(number), bytes: Number(bytes), namespace, name, directory }
        : [];
    })
    .sort((a, b) => a.number - b.number);
}

/** Frees their space on a full disk. */
export function dropKept(logs: string): void {
  remove(path.join(logs, keptName));
}

/** Returns the log files of one pod. */
export function runFilesIn(directory: string): readonly (RunFile & { readonly file: string })[] {
  return namesIn(directory).flatMap((container) =>
    namesIn(path.join(directory, container)).flatMap((name) => {
      const [, restarts, number] = /^(\d+)\.log(?:\.(\d+))?$/.exec(name) ?? [];
      const file = path.join(directory, container, name);
      const bytes = statSync(file, { throwIfNoEntry: false })?.size;
      if (restarts === undefined || bytes === undefined) return [];
      return { container, restarts: Number(restarts), number: number ? Number(number) : null, bytes, file };
    }),
  );
}

function remove(target: string): void {
  rmSync(target, { recursive: true, force: true });
}
