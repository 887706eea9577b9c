/**
 * A datastore without Raft, log and disk: the real state machine in memory, which applies each command at
 * once. Time is virtual.
 */

import type { LogIndex, Term } from '../../raft/types.ts';
import type { StoreClock } from '../clock.ts';
import { Commands } from '../commands-in-flight.ts';
import { EmbeddedStore } from '../embedded-store.ts';
import { Leases } from '../leases.ts';
import { LiveStream } from '../live-stream.ts';
import { encodeBody } from '../state-machine/command-codec.ts';
import type { CommandBody, CommandResult } from '../state-machine/commands.ts';
import type { KeyRange } from '../state-machine/model.ts';
import type { ChangesPage } from '../state-machine/reading.ts';
import { openStateMachine, type StateMachine } from '../state-machine/state-machine.ts';
import { type LeaseInfo, type Store, StoreError } from '../store.ts';
import type { CorePage, CorePageQuery, LiveChanges, OpenedSnapshot, StoreCore } from '../store-core.ts';

const term = 1 as Term;
const revisionsAtOnce = 500;
const leaseMilliseconds = 1_000;

export class VirtualCore implements StoreCore {
  readonly #machine: StateMachine;
  readonly #clock: StoreClock;
  readonly #commands: Commands;
  readonly #live: LiveStream;
  readonly #leases: Leases;

  /** @param state the bytes of an earlier state, or null for an empty one */
  constructor(state: Buffer | null, clock: StoreClock, random: () => number) {
    this.#machine = openStateMachine(state === null ? ':memory:' : Buffer.from(state));
    this.#clock = clock;
    this.#commands = new Commands(random);
    this.#live = new LiveStream({ clock, local: () => this.#machine.view, remote: async () => null });
    this.#leases = new Leases({
      clock,
      leadingTerm: () => term,
      changes: () => this.#machine.leaseChanges,
      stored: () => this.#machine.view.leases(),
      revoke: ({ id, granted }) => this.execute({ kind: 'revokeLease', lease: id, granted }),
    });
    clock.every(leaseMilliseconds, () => this.#leases.check());
  }

  get newest(): number {
    return this.#machine.view.number('revision');
  }

  serialize(): Buffer {
    return this.#machine.serialize();
  }

  close(): void {
    this.#live.close();
    this.#machine.close();
  }

  execute(body: CommandBody): Promise<CommandResult> {
    return this.executeEncoded(encodeBody(body));
  }

  async executeEncoded(body: Uint8Array): Promise<CommandResult> {
    const { data, end } = this.#commands.begin(body);
    const index = (this.#machine.applied().index + 1) as LogIndex;
    const result = this.#machine.apply([{ index, term, kind: 'command', data }], () => null).get(index);
    if (result === undefined) throw new Error('the state machine gave no result');
    end(result);
    this.#live.applied();
    return result;
  }

  async page(query: CorePageQuery): Promise<CorePage> {
    const { view } = this.#machine;
    const page = view.page(query);
    return page.kind === 'page' && query.count ? { ...page, count: view.count(query, query.revision) } : page;
  }

  async changes(from: number, previous: boolean, range?: KeyRange): Promise<ChangesPage> {
    return this.#machine.view.changes(from, revisionsAtOnce, previous, range);
  }

  async revision(): Promise<number> {
    return this.newest;
  }

  listen(previous: boolean, listener: (live: LiveChanges) => void): () => void {
    return this.#live.listen(previous, listener);
  }

  async keepLeaseAlive(id: number): Promise<number> {
    const seconds = this.#leases.renew(id, this.#clock.now());
    if (seconds === null) throw new StoreError('leaseNotFound', `lease ${id} does not exist`);
    return seconds;
  }

  async leases(): Promise<readonly number[]> {
    return this.#machine.view.leases().map(({ id }) => id);
  }

  lease(): Promise<LeaseInfo> {
    return missing();
  }

  status(): ReturnType<Store['status']> {
    return missing();
  }

  disarm(): Promise<void> {
    return missing();
  }

  defragment(): Promise<void> {
    return missing();
  }

  hash(): ReturnType<Store['hash']> {
    return missing();
  }

  openSnapshot(): Promise<OpenedSnapshot> {
    return missing();
  }

  snapshotPiece(): Promise<Uint8Array> {
    return missing();
  }

  closeSnapshot(): Promise<void> {
    return missing();
  }
}

/** Rejects an operation that the API server, the controllers and the scheduler do not use. */
function missing(): Promise<never> {
  return Promise.reject(new StoreError('invalid', 'the virtual datastore does not have this operation'));
}

export function openVirtualStore(core: VirtualCore, random: () => number): Store {
  return new EmbeddedStore(core, random);
}
