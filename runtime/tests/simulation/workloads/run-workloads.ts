/**
 * Runs one seed: the real API server, controllers and scheduler in a virtual cluster with users and faults.
 * After the faults have ended, the cluster must reach the state that its users want, and then become idle.
 */
import { listAt } from '../../../kubernetes/api/objects/read-path.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { evictionMilliseconds } from '../../../kubernetes/controllers/disruption/plan-budget.ts';
import { pick, type Random, seededRandom } from '../../../raft/testing/seeded-random.ts';
import type { RunFailure, RunResult } from '../run-result.ts';
import { type ControlNode, ControlNodes } from './control-nodes.ts';
import { Machines } from './machines.ts';
import { Users } from './users.ts';
import { openWorld, type World } from './world.ts';

export interface WorkloadsResult extends RunResult {
  readonly applications: number;
  readonly evictions: number;
  readonly writes: number;
}

const busyMilliseconds = 300_000;
const actionMilliseconds = 12_000;
const faultMilliseconds = 15_000;
const repairMilliseconds = 100_000;
/** The cluster must reach the wanted state within this time after the last fault. */
const recoveryMilliseconds = 1_200_000;
const checkMilliseconds = 5_000;
/**
 * For this time after its recovery, the cluster may still write all kinds of objects. After that, it may
 * write only leases. The longest wait of a controller is that of a budget for an evicted pod.
 */
const calmMilliseconds = evictionMilliseconds + 10_000;
/** A new cluster has made its default objects after this time. */
const baseMilliseconds = 60_000;
/** How long the idle cluster is observed. This is longer than the interval of every regular check. */
const quietMilliseconds = 130_000;
const maxLeaseWrites = 4;
const errorShare = 0.03;
const controlNodes = 3;
/** In this fraction of the runs, a machine is lost for good, and removed from the cluster. */
const removedShare = 0.4;
const baseSeed = 1;

/** A cluster with all default objects. Every run starts from it, because creating them takes a while. */
let base: Promise<Buffer> | null = null;

export async function runWorkloads(seed: number): Promise<WorkloadsResult> {
  base ??= makeBase();
  const run = new Run(seed, await base);
  const onRejection = (error: unknown): void => run.crash(error);
  process.on('unhandledRejection', onRejection);
  try {
    await run.go();
  } catch (error) {
    run.crash(error);
  } finally {
    process.off('unhandledRejection', onRejection);
  }
  return run.result();
}

async function makeBase(): Promise<Buffer> {
  const world = openWorld(null, seededRandom(baseSeed), (rule, message) => {
    throw new Error(`${rule}: ${message}`);
  });
  const control = new ControlNodes(1, { world, members: () => [], errorShare: () => 0 });
  const [node] = control.nodes as [ControlNode];
  control.start(node);
  await pass(world, baseMilliseconds);
  control.close();
  const state = world.serialize();
  world.close();
  return state;
}

async function pass({ time }: World, milliseconds: number, until = () => false): Promise<void> {
  const endMilliseconds = time.now + milliseconds;
  // Virtual time advances only with events, so schedule one at the end of the period.
  time.after(milliseconds, 'pass', () => {});
  while (time.now < endMilliseconds && !until()) await time.step();
}

class Run {
  readonly #seed: number;
  readonly #random: Random;
  readonly #world: World;
  readonly #control: ControlNodes;
  readonly #machines: Machines;
  readonly #users: Users;
  readonly #faults: Record<string, number> = {};
  readonly #watching = new AbortController();
  #hasFaults = true;
  /** Whether only leases may be written. */
  #isQuiet = false;
  #writes = 0;
  readonly #idleWrites = new Map<string, number>();
  #failure: RunFailure | null = null;

  constructor(seed: number, state: Buffer) {
    this.#seed = seed;
    this.#random = seededRandom(seed * 2_654_435_761 + 1);
    this.#world = openWorld(state, this.#random, (rule, message) => this.#fail(rule, message));
    const size = pick(this.#random, [2, 3, 3, 4, 5]);
    this.#users = new Users(this.#world, (onDisruption) => new Machines(size, this.#world, onDisruption));
    this.#machines = this.#users.machines;
    this.#control = new ControlNodes(controlNodes, {
      world: this.#world,
      members: () => this.#machines.members(),
      errorShare: () => (this.#hasFaults ? errorShare : 0),
    });
  }

  crash(error: unknown): void {
    this.#fail('no crash', String((error as Error)?.stack ?? error));
  }

  #fail(rule: string, message: string): void {
    this.#failure ??= { rule, message, lastEvents: [...this.#world.time.recent] };
  }

  async go(): Promise<void> {
    await this.#machines.register();
    this.#users.watchDeletions();
    this.#watchWrites();
    for (const node of this.#control.nodes) this.#control.start(node);
    for (let count = 0; count < 3; count += 1) await this.#users.create();
    this.#repeat(actionMilliseconds, () => this.#users.act());
    this.#repeat(faultMilliseconds, async () => this.#cause());
    await this.#pass(busyMilliseconds);
    this.#world.time.note('the faults end');
    this.#hasFaults = false;
    this.#repairAll();
    if (this.#machines.all.length > 2 && this.#random() < removedShare)
      this.#machines.remove(pick(this.#random, this.#machines.all));
    await this.#recover();
    if (this.#failure === null) await this.#pass(calmMilliseconds);
    this.#isQuiet = true;
    if (this.#failure === null) await this.#pass(quietMilliseconds);
  }

  result(): WorkloadsResult {
    const { time } = this.#world;
    const result = {
      seed: this.#seed,
      steps: time.steps,
      virtualMilliseconds: Math.round(time.now),
      traceHash: (time.hash >>> 0).toString(16).padStart(8, '0'),
      faults: this.#faults,
      applications: this.#users.made,
      evictions: this.#users.evictions,
      writes: this.#writes,
      failure: this.#failure,
    };
    this.#control.close();
    this.#machines.close();
    this.#watching.abort();
    this.#world.close();
    return result;
  }

  #pass(milliseconds: number): Promise<void> {
    return pass(this.#world, milliseconds, () => this.#failure !== null);
  }

  /** Repeats `work` at random intervals until the faults end. */
  #repeat(averageMilliseconds: number, work: () => Promise<void>): void {
    this.#world.time.after(2 * averageMilliseconds * this.#random(), 'repeat', () => {
      if (!this.#hasFaults) return;
      void work().then(() => this.#repeat(averageMilliseconds, work));
    });
  }

  #cause(): void {
    const control = pick(this.#random, this.#control.nodes);
    const machine = pick(this.#random, this.#machines.all);
    const faults: Readonly<Record<string, () => void>> = {
      'a control node crashes': () => this.#control.crash(control),
      'a control node is cut off': () => this.#control.disconnect(control),
      'a control node is slow': () => {
        control.slowness = 100;
      },
      'a machine loses power': () => this.#machines.cutPower(machine),
      'a machine is cut off': () => this.#machines.disconnect(machine),
      'a machine is slow': () => {
        machine.slowness = 10;
      },
      'a container crashes': () => this.#machines.crashPod(machine),
    };
    const name = pick(this.#random, Object.keys(faults));
    this.#world.time.note(name);
    this.#faults[name] = (this.#faults[name] ?? 0) + 1;
    faults[name]?.();
    this.#world.time.after(repairMilliseconds * this.#random(), 'repair', () => {
      if (name.includes('control')) this.#repairControl(control);
      else this.#machines.repair(machine);
    });
  }

  #repairControl(node: ControlNode): void {
    node.slowness = 1;
    if (!node.isConnected) this.#control.connect(node);
    if (!node.isRunning) this.#control.start(node);
  }

  #repairAll(): void {
    for (const node of this.#control.nodes) this.#repairControl(node);
    for (const machine of this.#machines.all) this.#machines.repair(machine);
  }

  async #recover(): Promise<void> {
    let problem: string | null = 'no check yet';
    const endMilliseconds = this.#world.time.now + recoveryMilliseconds;
    while (problem !== null && this.#failure === null) {
      await this.#pass(checkMilliseconds);
      problem = await this.#findProblem();
      if (problem !== null && this.#world.time.now > endMilliseconds)
        this.#fail('the wanted state is reached', problem);
    }
  }

  async #findProblem(): Promise<string | null> {
    for (const application of this.#users.applications) {
      const problem = await this.#users.problemOf(application);
      if (problem !== null) return problem;
    }
    return this.#findOrphan();
  }

  /** Returns an object whose owner is gone. */
  async #findOrphan(): Promise<string | null> {
    const { client } = this.#world;
    const listed = [resources.deployments, resources.statefulSets, resources.daemonSets, resources.jobs];
    const owned = [
      resources.replicaSets,
      resources.controllerRevisions,
      resources.pods,
      resources.services,
      resources.endpointSlices,
    ];
    const all = await Promise.all(
      [...listed, ...owned].map(
        async (of) => (await client.list<unknown>({ ...of, namespace: 'default' })).items,
      ),
    );
    const uids = new Set(all.flat().map(({ metadata }) => metadata.uid));
    const orphan = all
      .flat()
      .find(({ metadata }) =>
        (listAt(metadata, 'ownerReferences') as readonly { uid: string }[]).some(({ uid }) => !uids.has(uid)),
      );
    return orphan === undefined ? null : `${orphan.kind} ${keyOf(orphan)} has no owner any more`;
  }

  /** An idle cluster writes only leases, and each of them about once a minute. */
  #checkIdleWrite(name: string): void {
    const count = (this.#idleWrites.get(name) ?? 0) + 1;
    this.#idleWrites.set(name, count);
    const most = name.startsWith('/registry/leases/') ? maxLeaseWrites : 0;
    if (count > most) this.#fail('an idle cluster writes only leases', `${name} was written ${count} times`);
  }

  #watchWrites(): void {
    const key = Buffer.from('/registry/');
    const end = Buffer.from('/registry0');
    const onBatch: Parameters<World['store']['watch']>[1]['onBatch'] = ({ changes }) => {
      this.#writes += changes.length;
      if (this.#isQuiet)
        for (const change of changes) this.#checkIdleWrite(Buffer.from(change.key).toString());
    };
    void this.#world.store
      .watch({ key, end, startRevision: 0 }, { onStarted: () => {}, onBatch }, this.#watching.signal)
      .catch((error: unknown) => this.crash(error));
  }
}
