/**
 * The faults of the run. Each aims at one volume, and meets the others in whatever role its machines have for
 * them. Afterwards, the run switches all machines on and repairs all links.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { pick, type Random } from '../../runtime/raft/testing/seeded-random.ts';
import type { Lab } from './lab/lab.ts';
import type { LabMachine } from './lab/lab-machine.ts';
import { type BrokenLink, linksBetween } from './lab/lab-switch.ts';
import type { Writers } from './writers.ts';

export interface Scene {
  readonly lab: Lab;
  readonly writers: Writers;
  readonly random: Random;
  readonly pod: string;
  /** The number of its DRBD device. */
  readonly minor: number;
  readonly writer: LabMachine;
  readonly copy: LabMachine;
  readonly third: LabMachine;
}

export type Counts = Readonly<Record<'cuts' | 'partitions' | 'hangs', number>>;

export interface Fault {
  readonly kind: keyof Counts;
  /** The number of machines that lose power. Default: 1. */
  readonly count?: number;
  /** Its share among the faults of its kind. The slow ones are rare. */
  readonly weight: number;
  readonly cause: (scene: Scene) => Promise<unknown>;
}

export const faults: Readonly<Record<string, Fault>> = {
  'cut-writer': { kind: 'cuts', weight: 5, cause: (scene) => cut(scene, scene.writer) },
  'cut-copy': { kind: 'cuts', weight: 3, cause: (scene) => cut(scene, scene.copy) },
  'cut-third': { kind: 'cuts', weight: 1, cause: (scene) => cut(scene, scene.third) },
  'cut-both': { kind: 'cuts', count: 2, weight: 2, cause: (scene) => cut(scene, scene.writer, scene.copy) },
  'cut-quorum': { kind: 'cuts', count: 2, weight: 1, cause: (scene) => cut(scene, scene.copy, scene.third) },
  'cut-all': { kind: 'cuts', count: 3, weight: 2, cause: (scene) => cut(scene, ...scene.lab.machines) },
  'cut-all-writer-last': { kind: 'cuts', count: 3, weight: 2, cause: cutAllUntilMoved },
  'cut-until-moved': {
    kind: 'cuts',
    weight: 3,
    cause: (scene) => cut(scene, scene.writer).then(() => untilMoved(scene)),
  },
  'cut-in-resync': { kind: 'cuts', weight: 2, cause: cutInResync },
  'cut-only-current': { kind: 'cuts', weight: 1, cause: cutOnlyCurrentCopy },
  'isolate-writer': {
    kind: 'partitions',
    weight: 3,
    cause: (scene) => split(scene, around(scene, scene.writer)).then(() => wait(scene, 1, 15)),
  },
  'isolate-until-moved': {
    kind: 'partitions',
    weight: 3,
    cause: (scene) => split(scene, around(scene, scene.writer)).then(() => untilMoved(scene)),
  },
  'isolate-copy': {
    kind: 'partitions',
    weight: 3,
    cause: (scene) => split(scene, around(scene, scene.copy)).then(() => untilWriting(scene)),
  },
  'split-tunnel': { kind: 'partitions', weight: 3, cause: outdateCopy },
  'split-copies': {
    kind: 'partitions',
    weight: 2,
    cause: (scene) =>
      split(scene, linksBetween(scene.writer.name, [scene.copy.name])).then(() => wait(scene, 1, 15)),
  },
  'split-consensus': { kind: 'partitions', weight: 1, cause: splitAndDelete },
  'split-until-eviction': { kind: 'partitions', weight: 1, cause: splitUntilEviction },
  'hang-writer': { kind: 'hangs', weight: 1, cause: hangWriter },
};

/**
 * Draws from shuffled decks, so that even a short run has most faults. Reaches the counts if it can. Pure.
 */
export function planFaults(random: Random, counts: Counts, names = Object.keys(faults)): readonly string[] {
  const shuffle = (items: readonly string[]): string[] =>
    items
      .map((name) => ({ name, place: random() }))
      .sort((one, other) => one.place - other.place)
      .map(({ name }) => name);
  const deck = names.flatMap((name) => Array<string>(faults[name]!.weight).fill(name));
  const left = { ...counts };
  const plan: string[] = [];
  for (let before = -1; plan.length > before;) {
    before = plan.length;
    for (const name of shuffle(deck)) {
      const { kind, count = 1 } = faults[name]!;
      if (left[kind] < count) continue;
      left[kind] -= count;
      plan.push(name);
    }
  }
  return shuffle(plan);
}

/** The other copy must have every acknowledged record on its disk, not only in the disk's cache. */
async function cutAllUntilMoved(scene: Scene): Promise<void> {
  await cut(scene, ...scene.lab.machines);
  for (const machine of [scene.copy, scene.third]) machine.powerOn();
  await untilMoved(scene);
}

async function cutInResync(scene: Scene): Promise<void> {
  const { lab, writer, copy, minor, random } = scene;
  await outdateCopy(scene);
  const directory = `$(awk '$1 == "/dev/drbd${minor}" { print $2; exit }' /proc/mounts)`;
  await writer.run(`dd if=/dev/urandom of=${directory}/ballast bs=1M count=32 conv=fsync,notrunc`);
  await Promise.all([
    writer.run(`until grep -q '^ *${minor}: cs:SyncSource' /proc/drbd; do sleep 0.1; done`, 120),
    lab.breakLinks([]),
  ]);
  await pick(random, [writer, copy]).cutPower();
}

/** The outdated copy has a quorum for longer than a failover takes, and must not be used. */
async function cutOnlyCurrentCopy(scene: Scene): Promise<void> {
  await outdateCopy(scene);
  await cut(scene, scene.writer);
  await wait(scene, 35, 40);
}

async function outdateCopy(scene: Scene): Promise<void> {
  await split(scene, [{ network: 'tunnel', between: [scene.writer.name, scene.copy.name] }]);
  await untilWriting(scene);
}

/** The cluster takes the writer for lost, while DRBD notices nothing. */
async function splitConsensus(scene: Scene): Promise<void> {
  await split(
    scene,
    around(scene, scene.writer).filter(({ network }) => network === 'lan'),
  );
}

/** The machine still answers in the tunnel, so the cluster evicts the pod only after five minutes. */
async function splitUntilEviction(scene: Scene): Promise<void> {
  await splitConsensus(scene);
  await wait(scene, 60, 90);
  await untilMoved(scene);
}

/** An operator does not wait for that eviction. */
async function splitAndDelete(scene: Scene): Promise<void> {
  await splitConsensus(scene);
  await wait(scene, 20, 25);
  await scene.lab.kubectl([
    '--context',
    `lab.trivet-${scene.copy.name}`,
    'delete',
    'pod',
    scene.pod,
    '--wait=false',
  ]);
  await untilMoved(scene);
}

/** The old writer awakes in the middle of a write, while its successor runs. */
async function hangWriter(scene: Scene): Promise<void> {
  await whileWriting(scene, () => scene.writer.hang());
  await untilMoved(scene).finally(() => scene.writer.resume());
}

function cut(scene: Scene, ...machines: readonly LabMachine[]): Promise<void> {
  return whileWriting(scene, () => machines[0]!.cutPower(...machines.slice(1)));
}

function split(scene: Scene, links: readonly BrokenLink[]): Promise<void> {
  return whileWriting(scene, () => scene.lab.breakLinks(links));
}

async function whileWriting(scene: Scene, strike: () => Promise<unknown>): Promise<void> {
  scene.writers.hurry(true);
  await wait(scene, 0.2, 1);
  await strike();
  scene.writers.hurry(false);
}

const around = ({ lab }: Scene, machine: LabMachine) =>
  linksBetween(
    machine.name,
    lab.machines.map(({ name }) => name),
  );
const untilMoved = ({ writers, pod, writer }: Scene) => writers.untilMoved(pod, writer.name);
const untilWriting = ({ writers, pod }: Scene) => writers.untilWriting([pod]);
const wait = ({ random }: Scene, minSeconds: number, maxSeconds: number) =>
  pause(1000 * (minSeconds + random() * (maxSeconds - minSeconds)));
