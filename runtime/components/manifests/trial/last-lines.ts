/** Saves the end of a failed container's log, because an undo deletes the pod. */

import { stripVTControlCharacters } from 'node:util';
import { timeoutSignal } from '../../../base/host/time.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Server } from '../../component.ts';
import { containersOf } from '../objects/workloads.ts';
import { readPage } from './read-page.ts';

const maxLines = 15;
const maxCharacters = 2_000;
/** The line that names the error is searched among this many, because a stack can follow it. */
const searchedLines = 100;
const maxErrorCharacters = 400;
/** The first pattern has the words of runtimes for an uncaught error. Lines of a stack are indented. */
const errorPatterns = [
  /^(?!\s).*?((Error|Exception)( \[\w+\])?: |\b(panic:|panicked at|Exception in thread|FATAL|PANIC))/,
  /^(?!\s).*?\b(error|fatal|emerg)\b/i,
];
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
      query: new URLSearchParams({
        container: container.name ?? '',
        tailLines: String(searchedLines),
        previous,
      }),
      signal: timeoutSignal(limitMilliseconds),
    };
    const page = await readPage(server, request, 512 * 1024).catch(() => null);
    // Control characters could take over an operator's terminal.
    const text =
      page?.code === 200
        ? stripVTControlCharacters(page.text)
            .replace(/[^\P{Cc}\n]/gu, ' ')
            .trim()
        : '';
    if (text !== '') return chooseLines(text);
  }
  return '';
}

/** Returns the end of a log. If that lacks the last line that names an error, this line comes first. */
export function chooseLines(text: string): string {
  const lines = text.split('\n');
  const endOf = (count: number, characters: number): string =>
    lines.slice(-count).join('\n').slice(-characters);
  const starts = lines.map((line) => line.slice(0, maxErrorCharacters));
  const [error = ''] = errorPatterns.flatMap(
    (pattern) => starts.findLast((line) => pattern.test(line)) ?? [],
  );
  const end = endOf(maxLines, maxCharacters);
  if (end.includes(error)) return end;
  const head = `${error}\n…\n`;
  return head + endOf(maxLines - 2, maxCharacters - head.length);
}
