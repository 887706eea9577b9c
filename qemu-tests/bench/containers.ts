/**
 * `npm run bench -- containers`: measures what containers cost on a single-node cluster. It prints the
 * elapsed time and the CPU time needed to start a container, the memory of each pod, and how much the idle
 * machine writes to its disk. A privileged pod reads the kernel's counters for the whole machine.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Lab } from '../../image/local/qemu/lab/lab.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { configCredential } from '../../image/local/qemu/machine/config-credential.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { readNumber, readWords, runCommand } from '../long-command.ts';
import { buildRecipe } from '../trivet-command.ts';

const recipe = 'qemu-tests/scenarios/testing/alone.yaml';
const image = 'trivet.local/web:1';
const limitSeconds = 900;
/** Time for the work that follows a start: statuses, events, and the writes that the kernel has delayed. */
const settleMilliseconds = 180_000;
/** The datastore saves its state every 15 minutes. The first save has all objects of a new cluster. */
const firstSaveMilliseconds = 930_000;
const bytesPerSector = 512;
const ticksPerSecond = 100;

const help = `npm run bench -- containers [options]

  --pods N      how many pods to start after the first one (default: 5)
  --minutes N   how long to measure the idle machine (default: 15)
`;

/** Counters of the whole machine since its start. */
interface Counters {
  readonly uptimeSeconds: number;
  /** CPU time that was not idle. */
  readonly busySeconds: number;
  /** Memory in use, without the page cache. */
  readonly usedMebibytes: number;
  readonly writtenMegabytes: number;
}

function podOf(name: string, more: object = {}): string {
  const spec = { terminationGracePeriodSeconds: 1, containers: [{ name, image, ...more }] };
  return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
}

async function readCounters(kubeconfig: string): Promise<Counters> {
  const files = ['/proc/uptime', '/proc/stat', '/proc/meminfo', '/proc/diskstats'];
  const text = await kubectl(kubeconfig, ['exec', 'meter', '--', 'busybox', 'cat', ...files]);
  const kibibytes = (name: string): number => Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(text)?.[1]);
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] =
    /^cpu +(.*)$/m.exec(text)?.[1]?.split(' ').map(Number) ?? [];
  const free = ['MemFree', 'Buffers', 'Cached', 'SReclaimable'].reduce(
    (sum, name) => sum + kibibytes(name),
    0,
  );
  // The fields after the name: reads, merged, sectors, milliseconds, writes, merged, sectors.
  const sectors = Number(/ vda (?:\d+ ){6}(\d+)/.exec(text)?.[1]);
  return {
    uptimeSeconds: Number(/^[\d.]+/.exec(text)?.[0]),
    busySeconds: (user + nice + system + irq + softirq) / ticksPerSecond,
    usedMebibytes: (kibibytes('MemTotal') - free) / 1024,
    writtenMegabytes: (sectors * bytesPerSector) / 1e6,
  };
}

/** @returns the seconds until the pod runs */
async function startPod(kubeconfig: string, directory: string, name: string, pod: string): Promise<number> {
  const file = path.join(directory, `${name}.json`);
  writeFileSync(file, pod);
  await waitUntil({ what: 'the namespace has its service account', limitSeconds }, () =>
    kubectl(kubeconfig, ['create', '-f', file]),
  );
  const startedAt = performance.now();
  const condition = '--for=jsonpath={.status.phase}=Running';
  await kubectl(kubeconfig, ['wait', `pod/${name}`, condition, `--timeout=${limitSeconds}s`]);
  return (performance.now() - startedAt) / 1_000;
}

async function main(): Promise<void> {
  const values = readWords(process.argv.slice(2), {
    pods: { type: 'string', default: '5' },
    minutes: { type: 'string', default: '15' },
    help: { type: 'boolean', default: false },
  });
  if (values.help) return void process.stdout.write(help);
  const pods = readNumber('pods', values.pods, 1, 50);
  const minutes = readNumber('minutes', values.minutes, 1, 1_440);
  const lab = Lab.open({ image: openImage(await buildRecipe(recipe, { quiet: true })), direct: true });
  const say = (line: string): void => void process.stdout.write(`${line}\n`);
  try {
    const router = await lab.addGateway(1);
    const machine = await lab.addMachine({
      firmwareStrings: configCredential('node: { containers: auto }'),
    });
    await machine.powerOn();
    const file = path.join(lab.directory, 'kubeconfig');
    const keys = copyOperatorKey(lab.directory);
    const kubeconfig = await waitUntil({ what: 'the machine serves the API', limitSeconds }, () =>
      writeKubeconfig(router.forwards[0]!, file, keys),
    );
    const privileged = { command: ['busybox', 'sleep', '1000000'], securityContext: { privileged: true } };
    await startPod(kubeconfig, lab.directory, 'meter', podOf('meter', privileged));
    say('the first pod runs');
    await pause(firstSaveMilliseconds);

    const idle = await readCounters(kubeconfig);
    await pause(minutes * 60_000);
    const rested = await readCounters(kubeconfig);
    const seconds = rested.uptimeSeconds - idle.uptimeSeconds;
    const busy = (rested.busySeconds - idle.busySeconds) / seconds;
    const written = ((rested.writtenMegabytes - idle.writtenMegabytes) / seconds) * 86_400;
    say(`memory of the idle machine, with one pod: ${rested.usedMebibytes.toFixed(0)} MiB`);
    say(`CPU of the idle machine: ${(busy * 100).toFixed(1)} %`);
    say(`written by the idle machine: ${written.toFixed(0)} MB a day`);

    const times: number[] = [];
    for (let pod = 1; pod <= pods; pod += 1)
      times.push(await startPod(kubeconfig, lab.directory, `web-${pod}`, podOf(`web-${pod}`)));
    const started = await readCounters(kubeconfig);
    const used = started.busySeconds - rested.busySeconds;
    const ownShare = busy * (started.uptimeSeconds - rested.uptimeSeconds);
    await pause(settleMilliseconds);
    const after = await readCounters(kubeconfig);
    say(`seconds until a container runs: ${times.map((time) => time.toFixed(1)).join(', ')}`);
    say(`CPU time for each: ${((used - ownShare) / pods).toFixed(1)} s`);
    say(`memory of each pod: ${((after.usedMebibytes - rested.usedMebibytes) / pods).toFixed(1)} MiB`);
  } finally {
    await lab.close();
  }
}

runCommand('bench containers', main);
