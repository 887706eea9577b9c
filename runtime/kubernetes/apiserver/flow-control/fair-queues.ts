/**
 * The queues of one priority level. The next request comes from the queue that has used the least so far
 * (start-time fair queuing). A queue earns no credit while it is empty. The caller measures how
 * long each request runs. (k8s.io/apiserver/pkg/util/flowcontrol/fairqueuing/queueset, simplified) Pure,
 * except for its own state.
 */
import { recentResults } from '../../../base/recent-results.ts';
import { dealHand, recentFlows } from './shuffle-shard.ts';

export interface QueueShape {
  readonly queues: number;
  readonly handSize: number;
  /** The maximum number of requests that wait in one queue. */
  readonly lengthLimit: number;
}

export interface Waiting {
  readonly seats: number;
  /** Starts the request. `finish` must be called at the end of the request, with its duration. */
  readonly start: (finish: (milliseconds: number) => void) => void;
}

interface Queue {
  readonly index: number;
  readonly waiting: Waiting[];
  /**
   * The work that this queue has received: for each request, its seats times its duration in milliseconds.
   * When an idle queue gets a request, `used` is first raised to `virtualNow`.
   */
  used: number;
  seatsRunning: number;
}

export interface FairQueues {
  /**
   * Adds a request to the least loaded of the queues that its flow may use. The load is the number of seats
   * of a queue's waiting and running requests.
   * @returns null if that queue is full
   */
  readonly add: (hash: bigint, waiting: Waiting) => QueueEntry | null;
  /** The next request, which stays in its queue. */
  readonly peek: () => Waiting | null;
  /**
   * Removes the next request from its queue.
   * @returns a function to call at the end of the request, with its duration
   */
  readonly take: () => (milliseconds: number) => void;
  readonly waiting: () => number;
}

export interface QueueEntry {
  /** Removes the request from its queue. */
  readonly leave: () => void;
}

/** The assumed duration of a running request. It is replaced by the real duration when the request ends. */
const assumedMilliseconds = 3;

export function createFairQueues({ queues: count, handSize, lengthLimit }: QueueShape): FairQueues {
  const queues = Array.from(
    { length: count },
    (_, index): Queue => ({ index, waiting: [], used: 0, seatsRunning: 0 }),
  );
  const handOf = recentResults(recentFlows, (hash: bigint) =>
    dealHand(hash, count, handSize).map((index) => queues[index] as Queue),
  );
  const busy = new Set<Queue>();
  // The highest `used` that a queue had when a request was taken from it.
  let virtualNow = 0;
  let lastTaken = -1;
  const next = (): Queue | null => {
    let best: Queue | null = null;
    // Queues with equal `used` take turns.
    const turn = ({ index }: Queue): number => (index - lastTaken - 1 + count) % count;
    for (const queue of busy) {
      if (best === null || queue.used < best.used || (queue.used === best.used && turn(queue) < turn(best)))
        best = queue;
    }
    return best;
  };
  return {
    add: (hash, waiting) => {
      const load = (queue: Queue): number =>
        queue.seatsRunning + queue.waiting.reduce((sum, { seats }) => sum + seats, 0);
      const queue = handOf(hash).reduce((best, one) => (load(one) < load(best) ? one : best));
      if (queue.waiting.length >= lengthLimit) return null;
      // Reset the totals of all queues if no other request waits or runs.
      if (busy.size === 0 && queues.every(({ seatsRunning }) => seatsRunning === 0)) {
        for (const one of queues) one.used = 0;
        virtualNow = 0;
      }
      if (queue.waiting.length === 0 && queue.seatsRunning === 0)
        queue.used = Math.max(queue.used, virtualNow);
      queue.waiting.push(waiting);
      busy.add(queue);
      return { leave: () => remove(queue, waiting, busy) };
    },
    peek: () => next()?.waiting[0] ?? null,
    take: () => {
      const queue = next() as Queue;
      const [taken] = queue.waiting.splice(0, 1) as [Waiting];
      if (queue.waiting.length === 0) busy.delete(queue);
      lastTaken = queue.index;
      virtualNow = Math.max(virtualNow, queue.used);
      queue.used += taken.seats * assumedMilliseconds;
      queue.seatsRunning += taken.seats;
      return (milliseconds) => {
        queue.seatsRunning -= taken.seats;
        queue.used += taken.seats * (milliseconds - assumedMilliseconds);
      };
    },
    waiting: () => queues.reduce((sum, { waiting }) => sum + waiting.length, 0),
  };
}

function remove(queue: Queue, waiting: Waiting, busy: Set<Queue>): void {
  const at = queue.waiting.indexOf(waiting);
  if (at >= 0) queue.waiting.splice(at, 1);
  if (queue.waiting.length === 0) busy.delete(queue);
}
