/**
 * Simulates a participant's connection to the API: answers take time, requests fail before or after they were
 * carried out, and watches lag and disconnect.
 */

import { ApiError } from '../../../kubernetes/api/status.ts';
import type { ApiServer } from '../../../kubernetes/apiserver/http/api-server.ts';
import type { HttpAnswer, Stream } from '../../../kubernetes/apiserver/http/exchange.ts';
import { rawJsonAnswer } from '../../../kubernetes/apiserver/http/plain-answers.ts';
import type { World } from './world.ts';

type Server = Pick<ApiServer, 'handleAs'>;

export interface Link {
  /** Whether the participant runs. Requests of a participant that has ended get no answer. */
  readonly runs: () => boolean;
  /** Whether the participant reaches the API. */
  readonly isConnected: () => boolean;
  /** The fraction of requests that fail, from 0 to 1. */
  readonly errorShare: () => number;
  /** The average time that a message takes in one direction, in milliseconds. */
  readonly milliseconds: () => number;
}

const noAnswerMilliseconds = 5_000;
const maxWatchMilliseconds = 120_000;
/** Interval between bookmarks in virtual time. The API server's own bookmarks follow the real clock. */
const bookmarkMilliseconds = 20_000;
const settledMilliseconds = 1_000;

export function faultyServer({ time, random, server, revision }: World, label: string, link: Link): Server {
  /** Waits for as long as a message takes in one direction. Never resolves if the participant has ended. */
  const travel = (milliseconds = link.milliseconds() * 2 * random()): Promise<void> =>
    new Promise((resolve) => time.after(milliseconds, label, () => link.runs() && resolve()));
  const unavailable = (): HttpAnswer => refusal(new ApiError('ServiceUnavailable', 'the request was lost'));
  return {
    handleAs: async (user, request) => {
      await travel();
      if (!link.isConnected()) {
        await travel(noAnswerMilliseconds);
        return unavailable();
      }
      const isWrite = request.method !== 'GET';
      const fate = random();
      if (fate < link.errorShare()) return unavailable();
      if (isWrite && fate < 1.5 * link.errorShare())
        return refusal(new ApiError('Conflict', 'the object has been modified'));
      const answer = await server.handleAs(user, request);
      await travel();
      // Lose the answer of some writes: the request was carried out, but the client does not know it.
      if (isWrite && fate > 1 - link.errorShare()) return unavailable();
      const { body } = answer;
      if (typeof body !== 'function') return answer;
      return { ...answer, body: (sink, signal) => follow(body, sink, signal) };
    },
  };

  /** Passes on the events of a watch one after the other, and ends the watch at random. */
  async function follow(
    body: Stream,
    sink: (bytes: Uint8Array) => void | Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    const broken = new AbortController();
    const end = (): void => broken.abort();
    signal.addEventListener('abort', end, { once: true });
    time.after(random() * maxWatchMilliseconds, label, end);
    let last: Promise<void> = Promise.resolve();
    const send = (bytes: Uint8Array): void => {
      last = last.then(async () => {
        await travel();
        if (!broken.signal.aborted && link.isConnected()) await sink(bytes);
        else end();
      });
    };
    const mark = (): void => {
      const resourceVersion = String(revision());
      // Send the bookmark a little later, when the watch has passed on all changes up to this revision.
      time.after(settledMilliseconds, label, () => send(bookmark(resourceVersion)));
      if (!broken.signal.aborted) time.after(bookmarkMilliseconds, label, mark);
    };
    time.after(bookmarkMilliseconds, label, mark);
    await body(send, broken.signal);
  }
}

function bookmark(resourceVersion: string): Uint8Array {
  const object = { kind: 'Bookmark', apiVersion: 'v1', metadata: { resourceVersion } };
  return Buffer.from(`${JSON.stringify({ type: 'BOOKMARK', object })}\n`);
}

function refusal(error: ApiError): HttpAnswer {
  return rawJsonAnswer(error.code, error.toStatus());
}
