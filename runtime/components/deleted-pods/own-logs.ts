/** Reads the logs that this node has kept of deleted pods. */
import path from 'node:path';
import { namesIn } from '../../base/files/optional-files.ts';
import { statSync } from '../../base/host/files.ts';
import { listKept, runFilesIn } from '../../kubernetes/node/logs/kept-logs.ts';
import { streamLog } from '../../kubernetes/node/logs/stream-log.ts';
import { logPath } from '../../kubernetes/node/pods/paths.ts';
import type { CallParams } from '../runner/call-table.ts';
import type { ContainerLog, deletedPodCalls, NodePod } from './calls.ts';

/** The containers of a pod share this size, because the answer is one message. Earlier lines are left out. */
const maxBytes = 512 * 1024;

export function listOwn(logs: string): NodePod[] {
  return listKept(logs).map(({ number, namespace, name, directory }) => ({
    number,
    namespace,
    name,
    // The renaming has set this time.
    deletedAt: Math.round(statSync(directory).ctimeMs),
    containers: namesIn(directory).toSorted(),
  }));
}

/** Returns nothing for a pod that has been pushed out meanwhile. */
export async function readOwn(
  logs: string,
  { number, namespace, name, lines, previous }: CallParams<typeof deletedPodCalls, 'deletedPods.read'>,
  signal: AbortSignal,
): Promise<ContainerLog[]> {
  const pod = listKept(logs).find(
    (one) => one.number === number && one.namespace === namespace && one.name === name,
  );
  if (pod === undefined) return [];
  const byContainer = Map.groupBy(runFilesIn(pod.directory), ({ container }) => container);
  const found: ContainerLog[] = [];
  for (const [container, files] of byContainer) {
    const runs = [...new Set(files.map(({ restarts }) => restarts))].sort((a, b) => b - a);
    const restarts = runs[previous ? 1 : 0];
    if (restarts === undefined) continue;
    const file = path.join(pod.directory, logPath(container, restarts));
    found.push({
      container,
      restarts,
      text: await readEnd(file, lines, maxBytes / byContainer.size, signal),
    });
  }
  return found;
}

async function readEnd(file: string, tailLines: number, bytes: number, signal: AbortSignal): Promise<string> {
  const options = { follow: false, timestamps: false, tailLines, sinceMilliseconds: null, limitBytes: null };
  let end = Buffer.alloc(0);
  let isCut = false;
  const sink = (piece: Uint8Array): void => {
    isCut ||= end.length + piece.length > bytes;
    end = Buffer.concat([end, piece]).subarray(-Math.floor(bytes));
  };
  await streamLog(file, options, async () => true, sink, signal);
  return isCut ? `[earlier lines are left out]\n${end.subarray(end.indexOf('\n') + 1)}` : end.toString();
}
