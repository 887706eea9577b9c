/** Causes one fault after the other, and waits after each until the cluster has repaired itself. */
import { pick, type Random } from '../../runtime/raft/testing/seeded-random.ts';
import { faults, type Scene } from './faults.ts';
import { countAcknowledged, countMoves } from './history.ts';
import type { Lab } from './lab/lab.ts';
import { Writers } from './writers.ts';

export interface RunOptions {
  readonly plan: readonly string[];
  readonly volumes: number;
  /** Whether the pods ask for a fast failover, instead of waiting for their eviction. */
  readonly isFast?: boolean;
  readonly random: Random;
  readonly say: (line: string) => void;
}

/** A boot takes about as long. So the eviction of a pod often races with the return of its machine. */
const evictAfterSeconds = 15;

/** Rejects at the first violation, or if a volume does not come back. */
export async function runFaults(lab: Lab, { plan, volumes, isFast, random, say }: RunOptions): Promise<void> {
  const writers = new Writers(lab, volumes);
  await writers.start('replicated', isFast ? undefined : evictAfterSeconds);
  const done = { cuts: 0, partitions: 0, hangs: 0, moments: 0 };
  const progress = (): string => {
    const histories = writers.names.map((name) => writers.historyOf(name));
    const moves = histories.reduce((sum, history) => sum + countMoves(history), 0);
    return `${done.cuts} cuts of machines at ${done.moments} moments, ${done.partitions} partitions, ${done.hangs} hangs; ${countAcknowledged(histories.flat())} records, ${moves} moves`;
  };
  for (const [index, name] of plan.entries()) {
    const scene = await nextScene(lab, writers, random);
    const { kind, count = 1, cause } = faults[name]!;
    say(
      `${progress()}. ${index + 1}/${plan.length}: ${name} (${scene.pod} on ${scene.writer.name}, copy on ${scene.copy.name})`,
    );
    await cause(scene);
    await lab.breakLinks([]);
    for (const machine of lab.machines) machine.powerOn();
    done[kind] += count;
    if (kind === 'cuts') done.moments += 1;
  }
  await nextScene(lab, writers, random);
  say(`${progress()}. Checking the file systems.`);
  await writers.scale(0);
  await writers.untilComplete('unmounted');
  await checkFileSystems(lab, 2 * volumes);
  // New writers read the records of the last ones.
  await writers.scale(volumes);
  await writers.untilWriting();
  say(
    `Passed ${plan.length} faults: ${progress()}. No record was lost, no volume had two writers, and all copies are clean.`,
  );
}

async function nextScene(lab: Lab, writers: Writers, random: Random): Promise<Scene> {
  const pod = pick(random, writers.names);
  await writers.untilWriting();
  await lab.untilAnswering();
  const { minor, copies, writer } = (await writers.untilComplete())[writers.names.indexOf(pod)]!;
  const others = lab.machines.filter(({ name }) => name !== writer);
  const copy = others.find(({ name }) => copies.some(({ node }) => node === name))!;
  return {
    lab,
    writers,
    random,
    pod,
    minor,
    copy,
    writer: lab.machines.find(({ name }) => name === writer)!,
    third: others.find((machine) => machine !== copy)!,
  };
}

/** Checks each copy by itself, below DRBD. */
async function checkFileSystems(lab: Lab, expected: number): Promise<void> {
  const script = `echo 1 >/proc/sys/vm/drop_caches
    for disk in $(/usr/lib/drbd/drbdsetup-84 show all | awk -F'"' '/^\\s*disk\\s+"/ { print $2 }'); do
      /usr/sbin/e2fsck -fn $disk || exit
      echo is-clean
    done`;
  const output = (await Promise.all(lab.machines.map((machine) => machine.run(script)))).join('\n');
  const clean = output.match(/^is-clean$/gm)?.length ?? 0;
  if (clean !== expected) throw new Error(`${clean} of ${expected} copies were checked:\n${output}`);
}
