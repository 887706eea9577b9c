/**
 * Decides when a pull may begin. Each registry has its own turns, so that a slow one delays no other. Pulls
 * of the same image run one after the other, so that the replicas of one workload use only one turn.
 */
import { parseImageName } from '../registries/endpoints.ts';

/** More parallel pulls from one registry would only make each pull slower. */
const maxPullsPerRegistry = 3;

export interface PullTicket {
  /** Resolves when the pull may begin, or has left the queue. */
  readonly ready: Promise<void>;
  /** Lets another image use the turn while this pull continues. */
  readonly giveUpTurn: () => void;
  readonly leave: () => void;
}

interface Entry {
  readonly image: string;
  readonly host: string;
  readonly begin: () => void;
  state: 'waiting' | 'active' | 'stalled';
}

export class PullQueue {
  /** In the order of arrival. */
  readonly #entries = new Set<Entry>();

  enter(image: string): PullTicket {
    const { promise: ready, resolve: begin } = Promise.withResolvers<void>();
    const entry: Entry = { image, host: parseImageName(image).host, begin, state: 'waiting' };
    this.#entries.add(entry);
    this.#advance();
    return {
      ready,
      giveUpTurn: () => {
        entry.state = 'stalled';
        this.#advance();
      },
      leave: () => {
        this.#entries.delete(entry);
        begin();
        this.#advance();
      },
    };
  }

  #advance(): void {
    const all = [...this.#entries];
    for (const entry of all.filter(({ state }) => state === 'waiting')) {
      const active = all.filter(({ host, state }) => host === entry.host && state === 'active');
      if (active.length >= maxPullsPerRegistry || all.find(({ image }) => image === entry.image) !== entry)
        continue;
      entry.state = 'active';
      entry.begin();
    }
  }
}
