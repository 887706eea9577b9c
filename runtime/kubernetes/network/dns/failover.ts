/**
 * Chooses which name servers get a question. The machine's order is kept among the servers that answer in
 * time, because often only the first server knows the site's own names.
 */
import type { Clock } from '../../../base/clock.ts';
import { askServer } from './ask-server.ts';
import type { NameServer } from './machine-dns.ts';
import { isFailure } from './message.ts';

/** After this time, the next server is asked too. A late answer still counts. */
const patienceMilliseconds = 1_000;
/** Clients give up after 5 seconds, and should hear of the failure before that. */
const limitMilliseconds = 4_800;

interface Health {
  isSlow: boolean;
  isProbed: boolean;
  timelyAnswers: number;
}

interface Candidate {
  readonly server: NameServer;
  readonly health: Health;
}

export class Failover {
  readonly #servers: () => readonly NameServer[];
  readonly #clock: Pick<Clock, 'after'>;
  readonly #send: typeof askServer;
  #candidates: readonly Candidate[] = [];

  constructor(servers: () => readonly NameServer[], clock: Pick<Clock, 'after'>, send = askServer) {
    this.#servers = servers;
    this.#clock = clock;
    this.#send = send;
  }

  /** Returns the first answer without an error, or else the last answer. Null if no server answers. */
  async ask(question: Buffer, isTcp: boolean): Promise<Buffer | null> {
    const all = this.#currentCandidates();
    const order = all.toSorted((one, other) => Number(one.health.isSlow) - Number(other.health.isSlow));
    if (order[0] === undefined) return null;
    if (!isTcp)
      for (const skipped of all.slice(0, all.indexOf(order[0]))) void this.#probe(skipped, question);
    const ending = new AbortController();
    const cancel = this.#clock.after(limitMilliseconds, () => ending.abort());
    const attempts: Promise<void>[] = [];
    let result: Buffer | null = null;
    const note = (answer: Buffer | null): void => {
      if (answer === null || ending.signal.aborted) return;
      result = answer;
      if (!isFailure(answer)) ending.abort();
    };
    for (const { server, health } of order) {
      if (ending.signal.aborted) break;
      const answer = this.#send(question, server, isTcp, ending.signal);
      attempts.push(answer.then(note));
      // Many routers answer only over UDP, so a failure of TCP says nothing about the server.
      await this.#waitBriefly(answer, isTcp ? { ...health } : health);
    }
    await Promise.all(attempts);
    cancel();
    return result;
  }

  #currentCandidates(): readonly Candidate[] {
    this.#candidates = this.#servers().map(
      (server) =>
        this.#candidates.find(
          (known) => known.server.address === server.address && known.server.port === server.port,
        ) ?? { server, health: { isSlow: false, isProbed: false, timelyAnswers: 0 } },
    );
    return this.#candidates;
  }

  /** A skipped server gets one copy of a question at a time, so that its recovery is noticed. */
  async #probe({ server, health }: Candidate, question: Buffer): Promise<void> {
    if (health.isProbed) return;
    health.isProbed = true;
    const ending = new AbortController();
    await this.#waitBriefly(this.#send(question, server, false, ending.signal), health);
    ending.abort();
    health.isProbed = false;
  }

  /** Waits for the answer up to `patienceMilliseconds`, and records the outcome in `health`. */
  async #waitBriefly(answer: Promise<Buffer | null>, health: Health): Promise<void> {
    const before = health.timelyAnswers;
    const late = Promise.withResolvers<'late'>();
    const cancel = this.#clock.after(patienceMilliseconds, () => late.resolve('late'));
    const outcome = await Promise.race([answer, late.promise]);
    cancel();
    if (outcome === null) return;
    if (outcome !== 'late') health.timelyAnswers += 1;
    // If the server has answered other questions meanwhile, only this name is slow.
    health.isSlow = health.timelyAnswers === before;
  }
}
