/** Saves the end of a failed container's log, because an undo deletes the pod. */

import { stripVTControlCharacters } from 'node:util';
import { timeoutSignal } from '../../../base/host/time.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Server } from '../../component.ts';
import { readPage } from './read-page.ts';
import { containersOf } from './workloads.ts';

const maxLines = 15;
const maxCharacters = 2_000;
const limitMilliseconds = 10_000;
const maxTriedContainers = 3;

/** Returns '' if no container of these pods has failed with a log. */
export async function readLastLines(server: Server, pods: readonly Pod[]): Promise<string> {
  const failed = pods.flatMap((pod) =>
    containersOf(pod)
      .filter(
        ({ ready, restartCount, state, lastState }) =>
          (!ready || restartCount) && (!state?.waiting || lastState?.terminated),
      )
      .map((container) => ({ pod, container })),
  );
  failed.sort((one, other) => Number(one.container.ready) - Number(other.container.ready));
  for (const { pod, container } of failed.slice(0, maxTriedContainers)) {
    const { namespace, name } = pod.metadata ?? {};
    const previous = String(!!container.state?.running && !!container.lastState?.terminated);
    const request = {
      path: `/api/v1/namespaces/${namespace}/pods/${name}/log`,
      query: new URLSearchParams({ container: container.name ?? '', tailLines: String(maxLines), previous }),
      signal: timeoutSignal(limitMilliseconds),
    };
    const page = await readPage(server, request, 64 * 1024).catch(() => null);
    // Control characters could take over an operator's terminal.
    const text =
      page?.code === 200
        ? stripVTControlCharacters(page.text)
            .replace(/[^\P{Cc}\n]/gu, ' ')
            .trim()
        : '';
    if (text !== '') return text.slice(-maxCharacters);
  }
  return '';
}
