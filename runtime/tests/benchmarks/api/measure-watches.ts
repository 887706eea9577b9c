/** Measures how long a change takes to reach all watchers. */
import { percentile } from '../statistics.ts';
import { ApiConnection, type ApiTarget } from './api-client.ts';

export interface FanOutFigures {
  /** Milliseconds from the start of the write until the last watcher has received the event. */
  readonly median: number;
  readonly p99: number;
}

/** Maximum number of watches on one connection. The server allows only a few more streams. */
const watchesPerConnection = 200;

export interface OpenWatches {
  /** Resolves when the watchers together have received `count` more events. Rejects after a minute. */
  readonly received: (count: number) => Promise<void>;
  readonly close: () => void;
}

export async function openWatches(target: ApiTarget, count: number, path: string): Promise<OpenWatches> {
  let missing = 0;
  let onComplete = (): void => {};
  const connections = Array.from(
    { length: Math.ceil(count / watchesPerConnection) },
    () => new ApiConnection(target),
  );
  for (let opened = 0; opened < count; opened += 100) {
    const batch = Math.min(100, count - opened);
    await Promise.all(
      Array.from({ length: batch }, (_, index) => {
        const connection = connections[Math.floor((opened + index) / watchesPerConnection)] as ApiConnection;
        return connection.watch(path, (events) => {
          missing -= events;
          if (missing <= 0) onComplete();
        });
      }),
    );
  }
  const close = (): void => {
    for (const connection of connections) connection.close();
  };
  const received = (events: number): Promise<void> =>
    new Promise((resolve, reject) => {
      missing = events;
      const late = (): void =>
        reject(new Error(`${missing} of ${events} watchers did not receive the event`));
      const timer = setTimeout(late, 60_000);
      onComplete = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  return { received, close };
}

/**
 * @param count the number of watchers that receive each change
 * @param write makes one change
 */
export async function measureFanOut(
  watches: OpenWatches,
  count: number,
  rounds: number,
  write: (round: number) => Promise<void>,
): Promise<FanOutFigures> {
  const taken: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const before = performance.now();
    await Promise.all([watches.received(count), write(round)]);
    taken.push(performance.now() - before);
  }
  taken.sort((a, b) => a - b);
  return { median: percentile(taken, 0.5), p99: percentile(taken, 0.99) };
}
