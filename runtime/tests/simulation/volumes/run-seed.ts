/**
 * Simulates one replicated volume on four machines, first with faults and then without. Any machine may have
 * a pod that wants the volume, also several at once.
 */

import { newCopy, usableCopies } from '../../../components/storage/arbiter.ts';
import { isStalled, planVolume } from '../../../components/storage/leader/plan-volume.ts';
import { sampleMachine, sampleRecord } from '../../../components/storage/testing/samples.ts';
import { Durations } from '../../../kubernetes/client/machinery/durations.ts';
import type { Copy } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { pick, type Random, seededRandom } from '../../../raft/testing/seeded-random.ts';
import { Datastore } from './datastore.ts';
import { Machine } from './machine.ts';

const tickMilliseconds = 250;
const faultyMilliseconds = 300_000;
const calmMilliseconds = 300_000;

/** Returns the first violation; null if there was none. */
export function runSeed(seed: number): string | null {
  const world = new World(seededRandom(seed), seed % 3 === 0);
  while (world.now < faultyMilliseconds + calmMilliseconds) {
    if (world.now < faultyMilliseconds) world.disturb();
    else if (world.calm()) return null;
    const violation = world.tick();
    if (violation !== null) return `${violation} at ${world.now} ms: ${world.describe()}`;
  }
  return `the volume did not come back: ${world.describe()}`;
}

class World {
  now = 0;
  readonly #random: Random;
  readonly #store = new Datastore(
    sampleRecord({ origin: 'first', phase: 'blank', copies: [newCopy(1, 'a'), newCopy(2, 'b')] }),
  );
  readonly #machines = [...'abcd'].map((name) => new Machine(name, this.#store));
  readonly #cutOff = new Set<Machine>();
  readonly #durations = new Durations(() => this.now);
  /** Some runs have many short faults, and others a few long ones. */
  readonly #faultsPerTick: number;
  /** A machine that has lost the volume, but still has it mounted. */
  #deposed: Machine | undefined;
  #acknowledged = 0;
  #mayRestore: boolean;
  readonly #isFast: boolean;

  constructor(random: Random, isFast: boolean) {
    this.#isFast = isFast;
    this.#random = random;
    this.#faultsPerTick = pick(random, [0.05, 0.2, 0.6]);
    this.#mayRestore = random() < 0.3;
  }

  disturb(): void {
    const random = this.#random;
    if (random() > this.#faultsPerTick) return;
    const machine = pick(random, this.#machines);
    const faults = [
      () => machine.cutPower(),
      () => machine.restartAgent(),
      () => machine.kernel?.losePeer(),
      () => this.#cutOff.add(machine),
      () => Object.assign(machine, { reachesQuorum: false }),
      () => Object.assign(machine, { isHung: true }),
      () => Object.assign(machine, { podSince: this.now }),
      () => Object.assign(machine, { podSince: this.now }),
      () => Object.assign(machine, { podSince: null }),
      () => this.#failDisk(machine),
      () => this.#restore(),
    ];
    if (random() < 0.4) this.#repair(machine);
    else pick(random, faults)();
  }

  /** Returns whether a pod writes to two current copies, or an operator must accept the only copy. */
  calm(): boolean {
    const { record, origin } = this.#store;
    const usable = usableCopies(record);
    for (const machine of this.#machines) {
      this.#repair(machine);
      machine.podSince = machine.name === usable[0]?.node ? (machine.podSince ?? this.now) : null;
    }
    const writer = this.#machines.find(({ isMounted, podSince }) => isMounted && podSince !== null);
    const exists = ({ id }: Copy) => this.#machines.some(({ files }) => files?.id === id);
    if (record.origin !== origin) return !record.copies.every(exists);
    return usable.length === 2 && writer?.kernel?.targets().length === 2;
  }

  tick(): string | null {
    const random = this.#random;
    this.now += tickMilliseconds;
    for (const machine of this.#machines) {
      const other = pick(random, this.#machines);
      if (this.#cutOff.has(machine)) machine.kernel?.losePeer();
      else if (other !== machine && other.kernel && !this.#cutOff.has(other))
        machine.kernel?.meet(other.kernel);
      machine.watch(this.now);
      if (random() < 0.3) machine.kernel?.synchronize();
      if (random() < 0.3) machine.readRecord();
      if (random() < 0.5) machine.answerKernel();
      if (random() < 0.6) machine.step(this.now);
    }
    if (this.now % 1_000 === 0) this.#lead();
    const before = this.#store.record;
    this.#store.deliver(random);
    const { writer, copies, origin } = this.#store.record;
    const isLost = before.isRecalled || before.takeover === 'due';
    if (isLost && writer === null && copies !== before.copies && origin === before.origin)
      this.#deposed = this.#machines.find(({ name }) => name === before.writer);
    if (!this.#deposed?.isMounted) this.#deposed = undefined;
    else if (!this.#deposed.isHung) return 'a writer was deposed while its pod ran';
    else if (this.#deposed.kernel?.targets().length) return 'a deposed writer wrote again';
    return this.#write();
  }

  describe(): string {
    const machines = this.#machines.map(({ name, files, kernel }) => [
      name,
      files?.id,
      files?.disk,
      kernel?.state(),
    ]);
    return JSON.stringify({ acknowledged: this.#acknowledged, record: this.#store.record, machines });
  }

  #write(): string | null {
    const writers = this.#machines.filter(({ isMounted, kernel }) => isMounted && kernel?.targets().length);
    if (writers.length > 1) return 'two writers';
    const disks = writers[0]?.kernel?.targets() ?? [];
    if (disks.some(({ writes }) => writes !== this.#acknowledged)) return 'stale data was served';
    if (disks.length > 0) this.#acknowledged += 1;
    for (const disk of disks) disk.writes = this.#acknowledged;
    const { record, origin } = this.#store;
    // A copy may lack writes while its own node knows that, because that node then never uses it.
    const stale = this.#machines.find(
      ({ name, files, hasFailed }) =>
        record.copies.some(({ node, state }) => node === name && state === 'current') &&
        files?.disk.state === 'Consistent' &&
        !hasFailed &&
        files.disk.writes !== this.#acknowledged,
    );
    return stale && record.origin === origin ? `the current copy on ${stale.name} lacks writes` : null;
  }

  #lead(): void {
    const { record, origin } = this.#store;
    const machines = this.#machines.map(({ name, isOnline }) => sampleMachine(name, { isOnline }));
    const stalled = record.copies
      .filter((copy) =>
        isStalled(
          copy,
          machines.some(({ name, isOnline }) => name === copy.node && isOnline),
        ),
      )
      .map(({ id }) => [id, this.#durations.of(String(id))] as const);
    const writer = this.#machines.find(({ name }) => name === record.writer);
    const strandedMilliseconds = this.now - (writer?.onlineAt ?? this.now);
    this.#durations.endRound();
    const next = planVolume({
      wantsFastFailover: this.#isFast,
      strandedMilliseconds,
      record,
      origin,
      machines,
      userNodes: this.#machines.flatMap(({ name, isOnline, podSince }) =>
        (isOnline || (this.#isFast && strandedMilliseconds < 30_000)) && podSince !== null ? name : [],
      ),
      requestedBytes: 0,
      stalledMilliseconds: ({ id }) => new Map(stalled).get(id) ?? 0,
      replaceAfterMilliseconds: 30_000,
    });
    if (next !== null) this.#store.send(record, next);
  }

  #repair(machine: Machine): void {
    Object.assign(machine, { isOn: true, isHung: false, reachesQuorum: true });
    this.#cutOff.delete(machine);
  }

  /** One disk fails at a time, and its agent notices that before the machine loses power. */
  #failDisk(machine: Machine): void {
    if (!machine.kernel || this.#machines.some(({ hasFailed }) => hasFailed)) return;
    machine.kernel.failDisk();
    machine.hasFailed = true;
  }

  #restore(): void {
    const backups = this.#store.history.filter(({ copies }) => copies.every(({ state }) => state !== 'new'));
    if (!this.#mayRestore || backups.length === 0 || this.#random() > 0.2) return;
    this.#mayRestore = false;
    this.#store.restore(pick(this.#random, backups));
    for (const machine of this.#machines) machine.restartAgent();
  }
}
