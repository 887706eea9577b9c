/** Sends the cases to a server, and reduces each answer to its outcome: the status, and the samples in it. */

import type { Send } from '../../testing/api-sender.ts';
import type { Case } from './generate-cases.ts';
import type { Callers } from './world.ts';

/** Most of the time goes into waiting for watches, which end after a second. */
const parallelRequests = 48;

/** @param isDry says which cases are dry runs. No case may change the objects that later ones see. */
export async function runCases(
  send: Send,
  callers: Callers,
  cases: readonly Case[],
  isDry: (index: number) => boolean,
): Promise<readonly string[]> {
  const outcomes: string[] = [];
  const waiting = cases.entries();
  const work = async (): Promise<void> => {
    for (const [index, one] of waiting) {
      const query = one.method === 'GET' ? 'timeoutSeconds=1' : isDry(index) ? 'dryRun=All' : '';
      const path = `${one.path}${one.path.includes('?') ? '&' : '?'}${query}`;
      const { code, text } = await callers[one.caller]({
        ...one,
        path,
        body: await withUids(send, one.body),
      });
      outcomes[index] = [code, ...(code < 300 ? samplesIn(text) : [])].join(' ');
    }
  };
  await Promise.all(Array.from({ length: parallelRequests }, work));
  return outcomes;
}

/** Replaces `UID(PATH)` by the UID of that object. */
async function withUids(send: Send, body: unknown): Promise<unknown> {
  const json = JSON.stringify(body) ?? '';
  const [found, path] = /UID\((.*?)\)/.exec(json) ?? [];
  if (!found || !path) return body;
  return JSON.parse(json.replace(found, JSON.parse((await send({ method: 'GET', path })).text).metadata.uid));
}

function samplesIn(text: string): readonly string[] {
  if (!text.includes('"sample"')) return [];
  const documents = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const found = documents
    .flatMap((one) => one.items ?? one.object ?? one)
    .flatMap(({ metadata: { namespace = '', labels } }) =>
      labels?.sample ? `${namespace}/${labels.sample}` : [],
    );
  return [...new Set(found)].sort();
}
