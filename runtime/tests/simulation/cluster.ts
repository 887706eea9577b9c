/**
 * Creates the virtual machines of a run, and stands in for the agent: it restarts nodes that ended, adds a
 * new machine for each one that lost its disk, changes the voters, and makes spares delete their data. A
 * spare is a node that is neither a voter nor a learner.
 */
import { LogStorageError } from '../../datastore/log/errors.ts';
import { pick, type Random } from '../../raft/testing/seeded-random.ts';
import type { Configuration, NodeId } from '../../raft/types.ts';
import type { VirtualNetwork } from './network.ts';
import { VirtualNode, type World } from './node.ts';

const dutyMilliseconds = 400;
/** A node deletes its data once the leader has seen it as a spare in this many consecutive checks. */
const spareChecks = 3;

export interface ClusterCounts {
  membershipChanges: number;
  spares: number;
  transfers: number;
  newIdentities: number;
}

export class VirtualCluster {
  readonly counts: ClusterCounts = { membershipChanges: 0, spares: 0, transfers: 0, newIdentities: 0 };
  /** All machines of the run, including lost ones. */
  readonly nodes: VirtualNode[] = [];
  /** Whether roles also change at random, not only to replace lost or missing voters. */
  changesAtRandom = true;
  readonly #world: World;
  readonly #random: Random;
  readonly #network: VirtualNetwork;
  readonly #targetVoters: number;
  /**
   * Nodes that must not be learners for a while. If such a node is not a voter either, it is a spare and
   * deletes its data.
   */
  readonly #spares = new Set<NodeId>();
  readonly #spareCounts = new Map<NodeId, number>();
  #lastMachine = 0;

  constructor(world: World, size: number, targetVoters: number) {
    this.#world = world;
    this.#random = world.random;
    this.#network = world.network;
    this.#targetVoters = targetVoters;
    for (let number = 0; number < size; number++) this.#add(number === 0);
    this.#duties();
  }

  /** The machines that are not lost. */
  get alive(): readonly VirtualNode[] {
    return this.nodes.filter((node) => node.state !== 'lost');
  }

  /** The running leader with the highest term. */
  leader(): VirtualNode | null {
    let best: VirtualNode | null = null;
    for (const node of this.alive) {
      const status = node.replica?.status();
      if (status?.role !== 'leader') continue;
      if (best === null || status.term > best.replica!.status().term) best = node;
    }
    return best;
  }

  /**
   * Whether the cluster would keep all confirmed data if this machine lost its disk. Returns false if there
   * is no leader, the configuration is being changed, a disk is damaged, or a voter is lost. If this machine
   * is a voter, there must be at least three voters. Other machines may be off, because they return with
   * their data.
   */
  mayLose(node: VirtualNode): boolean {
    const leader = this.leader()?.replica;
    const status = leader?.status();
    const isSettled = status?.changing === false && leader?.machine.applied().term === status.term;
    if (status === undefined || !isSettled || this.alive.some((each) => each.suspect)) return false;
    const { voters } = status.configuration;
    if (voters.includes(node.id) && voters.length < 3) return false;
    return voters.every((id) => this.alive.some((each) => each.id === id));
  }

  /** Removes a machine with its disk. A new machine is added after a while. */
  replace(node: VirtualNode): void {
    node.lose();
    this.#addLater();
  }

  #addLater(): void {
    this.counts.newIdentities += 1;
    this.#world.scheduler.after(500 + 3_000 * this.#random(), 'a new machine', () => this.#add(false).boot());
  }

  #add(founder: boolean): VirtualNode {
    this.#lastMachine += 1;
    const node = new VirtualNode(`n${this.#lastMachine}` as NodeId, founder, this.#world);
    node.setClockRate(0.97 + 0.06 * this.#random());
    node.leaderHint = () => this.#leaderFor(node);
    node.onEnd = (reason) => {
      if (reason === 'damaged') this.#addLater();
      else
        this.#world.scheduler.after(200 + 2_000 * this.#random(), `${node.id} starts again`, () =>
          node.boot(),
        );
    };
    this.#network.add(node);
    this.nodes.push(node);
    return node;
  }

  /** The leader, according to another member that the node can reach. */
  #leaderFor(node: VirtualNode): NodeId | null {
    for (const other of this.alive) {
      if (other === node || !other.up || !this.#reach(node.id, other.id)) continue;
      const leader = other.replica?.status().leader ?? null;
      if (leader !== null) return leader;
    }
    return null;
  }

  #reach(one: NodeId, other: NodeId): boolean {
    return !this.#network.isCut(one, other) && !this.#network.isCut(other, one);
  }

  #duties(): void {
    this.#world.scheduler.after(dutyMilliseconds, 'duties', () => {
      const leader = this.leader();
      if (leader !== null && !leader.paused && leader.replica !== null) this.#lead(leader);
      this.#duties();
    });
  }

  #lead(leader: VirtualNode): void {
    const replica = leader.replica!;
    const status = replica.status();
    // When an entry is committed, the cluster exists. From then on, no node may create another cluster.
    if (status.commit > 0) for (const node of this.nodes) node.founder = false;
    const isSettled = !status.changing && replica.machine.applied().term === status.term;
    // The real agent always waits until the cluster is settled. Here, sometimes continue at once, because the
    // consensus core must be safe even then.
    if (!isSettled && !(this.changesAtRandom && this.#random() < 0.3)) return;
    if (isSettled) this.#makeSparesBlank(leader, status.configuration);
    this.#chooseSpares();
    const target = this.#plan(leader, status.configuration);
    if (target === null) return;
    leader.run(leader.start, () => {
      if (replica.proposeConfiguration(target).kind === 'accepted') this.counts.membershipChanges += 1;
    });
  }

  #chooseSpares(): void {
    const chance = this.#random();
    if (!this.changesAtRandom || chance > 0.9) this.#spares.clear();
    else if (chance < 0.03) this.#spares.add(pick(this.#random, this.alive).id);
  }

  #makeSparesBlank(leader: VirtualNode, { voters, learners }: Configuration): void {
    const { term } = leader.replica!.status();
    for (const node of this.alive) {
      const isSpare = !voters.includes(node.id) && !learners.includes(node.id);
      const hears = node.up && !node.paused && this.#reach(node.id, leader.id);
      const counts = isSpare && hears && term >= node.replica!.status().term;
      const count = counts ? (this.#spareCounts.get(node.id) ?? 0) + 1 : 0;
      this.#spareCounts.set(node.id, count);
      if (count < spareChecks || node.replica!.machine.applied().index === 0) continue;
      this.#spareCounts.set(node.id, 0);
      this.counts.spares += 1;
      this.#world.invariants.becomesBlank(node.id, node.start);
      node.replica!.becomeBlank().catch((error: unknown) => {
        // If the disk accepts no writes, the node keeps its data and tries again later.
        if (!(error instanceof LogStorageError)) this.#world.fail(error);
      });
    }
  }

  /**
   * Plans the next configuration. Lost voters are replaced, and voters are added until there are
   * `targetVoters`. If no voter was lost, the voters sometimes change at random.
   */
  #plan(leader: VirtualNode, { voters, learners }: Configuration): Configuration | null {
    const alive = this.alive.filter((node) => !node.suspect).map((node) => node.id);
    const progress = leader.replica!.status().progress;
    const isReady = (id: NodeId): boolean =>
      progress.some((each) => each.id === id && each.state === 'replicate' && each.silentTicks < 20);
    const ready = learners.filter((id) => alive.includes(id) && isReady(id));
    let nextVoters = voters.filter((id) => alive.includes(id));
    const lost = voters.length - nextVoters.length;
    const candidates = [...ready];
    while (candidates.length > 0 && nextVoters.length < this.#targetVoters)
      nextVoters.push(candidates.shift()!);
    if (this.changesAtRandom && lost === 0 && this.#random() < 0.25)
      nextVoters = this.#shuffle(leader.id, voters, ready);
    // If there were at least three voters, keep at least two.
    if (lost > 0 && nextVoters.length < 2 && voters.length > 2) return null;
    const others = alive.filter((id) => !nextVoters.includes(id));
    const nextLearners = others.filter((id) => !this.#spares.has(id));
    const same = sameIds(nextVoters, voters) && sameIds(nextLearners, learners);
    return same || nextVoters.length === 0
      ? null
      : { voters: nextVoters, outgoing: [], learners: nextLearners };
  }

  #shuffle(leader: NodeId, voters: readonly NodeId[], ready: readonly NodeId[]): NodeId[] {
    const pool = [...voters, ...ready];
    const chosen = pool.filter(() => this.#random() < 0.6);
    if (chosen.length > 0) return chosen;
    return [this.#random() < 0.5 ? leader : pick(this.#random, pool)];
  }
}

function sameIds(one: readonly NodeId[], other: readonly NodeId[]): boolean {
  return one.length === other.length && one.every((id) => other.includes(id));
}
