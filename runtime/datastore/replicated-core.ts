/**
 * The core of the store on this node's replica. A leader serves requests itself. A follower forwards writes
 * and lease requests to the leader. It also asks the leader for the commit index before it serves a
 * linearizable read. A spare also forwards reads, because it has no data. During elections, requests wait up
 * to a time limit.
 */

import type { NodeId } from '../raft/types.ts';
import { pause, type StoreDependencies } from './clock.ts';
import { Commands } from './commands-in-flight.ts';
import { copyAtLeader } from './copy-at-leader.ts';
import { Housekeeping } from './housekeeping.ts';
import { LeaderClient, type LeaderNetwork, type WriteAttempt } from './leader-client.ts';
import { LiveStream } from './live-stream.ts';
import { attemptMilliseconds, LocalCore } from './local-core.ts';
import type { SpaceLimits } from './plan-space.ts';
import type { Replica } from './replica.ts';
import { SnapshotReaders } from './snapshot-readers.ts';
import { hashInSteps } from './state-hash.ts';
import { encodeBody } from './state-machine/command-codec.ts';
import type { CommandBody, CommandResult } from './state-machine/commands.ts';
import type { KeyRange } from './state-machine/model.ts';
import type { ChangesPage } from './state-machine/reading.ts';
import { decodeResult } from './state-machine/result-codec.ts';
import {
  type Alarm,
  type LeaseInfo,
  StoreError,
  type StoreHash,
  type StoreMember,
  type StoreStatus,
} from './store.ts';
import type { CorePage, CorePageQuery, LiveChanges, OpenedSnapshot, StoreCore } from './store-core.ts';
import { StoreService } from './store-service.ts';

/**
 * The services that the store needs from the rest of the node: a way to reach other nodes, and information
 * about the cluster.
 */
export interface StoreNetwork extends LeaderNetwork {
  /** Returns a sentence that says why there is no leader and what to do. */
  explainUnavailable(): string;
  clusterId(): string;
  members(): readonly StoreMember[];
}

export interface CoreOptions extends StoreDependencies, SpaceLimits {
  readonly version: string;
  readonly log: (message: string) => void;
}

const pollMilliseconds = 10_000;
/**
 * The response to a write is delayed until this node has applied the write too, but at most for this long.
 */
const appliedHereMilliseconds = 1_000;
const pagesInADefragmentStep = 64;
/**
 * A forwarded write is sent again if there is no answer within this time. The time is short, because etcd's
 * clients wait only five seconds. The leader does not propose a repeated write again, but waits for the first
 * proposal.
 */
const forwardMilliseconds = 2_000;

export class ReplicatedCore implements StoreCore {
  readonly #replica: Replica;
  readonly #network: StoreNetwork;
  readonly #options: CoreOptions;
  readonly #commands: Commands;
  readonly #local: LocalCore;
  readonly #leader: LeaderClient;
  readonly #housekeeping: Housekeeping;
  readonly #live: LiveStream;
  readonly #snapshots: SnapshotReaders;
  readonly #service: StoreService;
  readonly #closed = new AbortController();
  readonly #writes = { pendingWrites: 0, failedWrites: 0 };

  constructor(replica: Replica, network: StoreNetwork, options: CoreOptions) {
    this.#replica = replica;
    this.#network = network;
    this.#options = options;
    const { clock, random } = options;
    this.#commands = new Commands(random);
    const local = new LocalCore(replica, this.#commands, options);
    this.#local = local;
    this.#leader = new LeaderClient({
      network,
      clock,
      id: replica.status().id,
      electionMilliseconds: () => replica.electionMilliseconds,
      obstacle: () => replica.obstacle,
      explainUnavailable: () => replica.obstacle ?? network.explainUnavailable(),
    });
    this.#housekeeping = new Housekeeping({
      clock,
      id: replica.status().id,
      leases: local.leases,
      limits: options,
      isLeader: () => local.leads,
      isDiskLow: () => replica.isSpaceLow,
      machine: () => replica.machine,
      sweep: (maxChanges) => replica.sweep(maxChanges),
      execute: (body) => this.execute(body),
      log: options.log,
    });
    this.#live = new LiveStream({
      clock,
      local: () => (local.followsLog ? replica.machine.view : null),
      // A request for changes from a revision in the far future returns no changes, only the leader's current
      // revision.
      remote: (from, previous) =>
        from === null
          ? this.#pollChanges(Number.MAX_SAFE_INTEGER, previous, 0)
          : this.#pollChanges(from, previous),
    });
    // A spare has no state to copy, so the leader makes the copy.
    const isSpare = (): boolean => replica.machine.applied().index === 0;
    this.#snapshots = new SnapshotReaders(
      () => (isSpare() ? copyAtLeader(this.#leader, network) : replica.copyState()),
      { clock, random },
    );
    const { live, snapshots } = { live: this.#live, snapshots: this.#snapshots };
    this.#service = new StoreService({ local, live, snapshots, hurry: (id) => replica.hurry(id) });
    for (const part of [live, this.#housekeeping])
      replica.changes.listen(() => part.changed(), this.#closed.signal);
  }

  /** Must be called after the replica has applied entries, so that watches can read the changes. */
  stateChanged(): void {
    this.#live.applied();
  }

  /** Handles another node's request. Returns null if the method does not belong to the store. */
  serve(method: string, params: Record<string, unknown>, from: NodeId): Promise<unknown> | null {
    // The code `notLeader` tells the other node that its write was not accepted.
    const isCommand = method === 'store.propose' && params.command instanceof Uint8Array;
    const refusal = isCommand ? this.#replica.refusalOf(params.command as Uint8Array) : null;
    if (refusal !== null) return Promise.reject(new StoreError('notLeader', refusal));
    return this.#service.serve(method, params, from);
  }

  close(): void {
    this.#closed.abort();
    this.#housekeeping.close();
    this.#live.close();
    this.#snapshots.close();
    this.#leader.close();
  }

  execute(body: CommandBody): Promise<CommandResult> {
    return this.executeEncoded(encodeBody(body));
  }

  async executeEncoded(body: Uint8Array): Promise<CommandResult> {
    const command = this.#commands.begin(body);
    let result: CommandResult | null = null;
    this.#writes.pendingWrites += 1;
    try {
      result = await this.#leader.untilWritten(() =>
        this.#local.leads ? this.#local.tryToPropose(command.data) : this.#forward(command.data),
      );
      return result;
    } finally {
      this.#writes.pendingWrites -= 1;
      if (result === null) this.#writes.failedWrites += 1;
      command.end(result);
    }
  }

  page(query: CorePageQuery): Promise<CorePage> {
    return this.#leader.untilServed(() =>
      this.#local.followsLog || this.#local.servesAlone(query)
        ? this.#local.page(query)
        : this.#pageAtLeader(query),
    );
  }

  changes(from: number, previous: boolean, range?: KeyRange): Promise<ChangesPage> {
    return this.#leader.untilServed(
      async () => this.#local.changes(from, previous, range) ?? this.#pollChanges(from, previous, 0),
    );
  }

  revision({ serializable }: Pick<CorePageQuery, 'serializable'>): Promise<number> {
    return this.#leader.untilServed(() =>
      this.#local.followsLog ? this.#local.revision(serializable) : this.#revisionAtLeader(),
    );
  }

  listen(previous: boolean, listener: (live: LiveChanges) => void): () => void {
    return this.#live.listen(previous, listener);
  }

  keepLeaseAlive(id: number): Promise<number> {
    return this.#leader.untilServed(() =>
      this.#local.leads
        ? this.#local.renewLease(id)
        : this.#leader.ask<number>('store.keepLeaseAlive', { id }, attemptMilliseconds),
    );
  }

  lease(id: number, withKeys: boolean): Promise<LeaseInfo> {
    return this.#leader.untilServed(() =>
      this.#local.leads
        ? this.#local.lease(id, withKeys)
        : this.#leader.ask<LeaseInfo>('store.lease', { id, withKeys }, attemptMilliseconds),
    );
  }

  leases(): Promise<readonly number[]> {
    return this.#leader.untilServed(() =>
      this.#local.followsLog
        ? this.#local.leaseIds()
        : this.#leader.ask<readonly number[]>('store.leases', {}, attemptMilliseconds),
    );
  }

  async status(): Promise<StoreStatus> {
    const status = this.#replica.status();
    const { view } = this.#replica.machine;
    const size = view.size();
    return {
      clusterId: this.#network.clusterId(),
      memberId: status.id,
      version: this.#options.version,
      leader: this.#network.leader(),
      raftTerm: status.term,
      raftIndex: status.commit,
      appliedIndex: this.#replica.machine.applied().index,
      revision: view.number('revision'),
      sizeBytes: size.bytes,
      sizeInUseBytes: size.inUse,
      learner: !status.configuration.voters.includes(status.id),
      alarms: view.alarms(),
      members: this.#network.members(),
      activity: { ...this.#replica.activity, ...this.#writes, quotaBytes: this.#options.spaceLimitBytes },
    };
  }

  async disarm(alarm: Alarm): Promise<void> {
    await this.execute({ kind: 'disarm', alarm });
  }

  async defragment(): Promise<void> {
    while (this.#replica.machine.releasePages(pagesInADefragmentStep)) await pause(this.#options.clock, 1);
  }

  hash(revision: number): Promise<StoreHash> {
    return hashInSteps(() => this.#replica.machine, revision, this.#options.clock);
  }

  openSnapshot(): Promise<OpenedSnapshot> {
    return this.#snapshots.open();
  }

  snapshotPiece(id: number, offset: number): Promise<Uint8Array> {
    return this.#snapshots.piece(id, offset);
  }

  closeSnapshot(id: number): Promise<void> {
    return this.#snapshots.end(id);
  }

  /**
   * Sends a command to the leader. This node usually applies the command before the leader's answer arrives,
   * and then does not wait for that answer.
   */
  async #forward(data: Uint8Array): Promise<WriteAttempt<CommandResult>> {
    const here = this.#replica.expectCommand(data);
    // A spare applies nothing, and so needs the answer at once.
    const params = { command: data, mayAnswerLate: this.#local.followsLog };
    const answer = await Promise.race([
      this.#leader.askToWrite<Uint8Array>('store.propose', params, forwardMilliseconds),
      here.result.then((result) => ({ kind: 'appliedHere', result }) as const),
    ]).finally(here.cancel);
    if (answer.kind === 'appliedHere') return { kind: 'done', result: answer.result };
    if (answer.kind !== 'done') return answer;
    const result = decodeResult(answer.result);
    await this.#untilAppliedHere(result);
    return { kind: 'done', result };
  }

  /**
   * Waits until this node has applied a write that a client made through it. The client's next read on this
   * node then sees the write, even if the read is a serializable read, a watch or a checksum. etcd behaves in
   * the same way. If this node lags far behind, the wait ends at the time limit.
   */
  async #untilAppliedHere(result: CommandResult): Promise<void> {
    if (!this.#local.followsLog) return;
    // Compactions, leases and alarms do not change the revision. So the node asks the leader for the commit
    // index, and waits for that index instead.
    if (result.kind === 'done') await this.#local.catchUp(appliedHereMilliseconds);
    else await this.#live.reached(result.revision, appliedHereMilliseconds);
  }

  #pageAtLeader({
    serializable: _serializable,
    withoutLeader: _withoutLeader,
    hint: _hint,
    maxItems,
    ...query
  }: CorePageQuery): Promise<CorePage | null> {
    return this.#leader.ask<CorePage>('store.page', { ...query, mostItems: maxItems }, attemptMilliseconds);
  }

  /** Returns the leader's current revision. Every page contains it, so a page without items is enough. */
  async #revisionAtLeader(): Promise<number | null> {
    const page = await this.#pageAtLeader({
      key: new Uint8Array([1]),
      end: undefined,
      revision: 0,
      maxItems: 0,
      keysOnly: true,
      serializable: false,
      count: false,
    });
    return page?.kind === 'page' ? page.revision : null;
  }

  #pollChanges(from: number, previous: boolean, wait = pollMilliseconds): Promise<ChangesPage | null> {
    return this.#leader.ask<ChangesPage>(
      'store.changes',
      { from, previous, wait },
      wait + attemptMilliseconds,
    );
  }
}
