/**
 * `trivet boot IMAGE`: starts virtual machines with one image on a private network, and shows the cluster
 * that they form.
 */
import { readFileSync } from 'node:fs';
import { BuildError } from '../build-error.ts';
import { ClusterWatch, type MachineView } from '../qemu/lab/cluster-watch.ts';
import { defaultMemoryMebibytes, Lab } from '../qemu/lab/lab.ts';
import { LiveView } from '../qemu/lab/live-view.ts';
import { openImage } from '../qemu/machine/image.ts';
import { readRecipeBeside } from '../recipe/recipe-beside.ts';
import { formatListener, type PublishedPort } from '../up/published-ports.ts';
import { BootAccess } from './boot-access.ts';
import { publishPorts } from './boot-ports.ts';
import { type BootOptions, planBoot } from './plan-boot.ts';

export interface BootCommandOptions extends Omit<BootOptions, 'nodes'> {
  readonly image: string;
  /** As given on the command line. */
  readonly nodes: string | undefined;
  readonly memory: string | undefined;
  readonly directory: string | undefined;
  readonly json: boolean;
}

/** The running machines, and the ways to them. */
interface Site {
  readonly lab: Lab;
  readonly access: BootAccess;
  readonly ports: readonly PublishedPort[];
}

const defaultNodes = 3;
const minAvailableNodes = 3;
const maxNodes = 16;
const minMemoryMebibytes = 256;
const maxMemoryMebibytes = 65_536;

/** Memory that each QEMU process uses in addition to the guest's memory. */
const overheadMebibytes = 200;

/** Runs until Ctrl-C. Rejects if the machines cannot be started, or when all of them have crashed. */
export async function bootCommand(options: BootCommandOptions): Promise<void> {
  const nodes = readNumber('--nodes', options.nodes, defaultNodes, [1, maxNodes]);
  const memoryMebibytes = readNumber('--memory', options.memory, defaultMemoryMebibytes, [
    minMemoryMebibytes,
    maxMemoryMebibytes,
  ]);
  const image = openImage(options.image);
  const plan = planBoot({ ...options, nodes }, image, readRecipeBeside(image.file));
  checkMemory(nodes, memoryMebibytes);
  const interrupted = untilInterrupted();
  const lab = Lab.open({
    image,
    memoryMebibytes,
    direct: options.direct,
    ...(options.directory === undefined ? {} : { directory: options.directory }),
  });
  try {
    const gateway = await lab.addGateway(nodes, null, plan.gateway);
    await using published = await publishPorts(plan.published, gateway, lab.directory);
    const { ports } = published;
    await lab.startMachines(nodes, { diskBytes: plan.diskBytes, firmwareStrings: plan.firmwareStrings });
    (options.json ? process.stderr : process.stdout).write(`${plan.notices.join('\n')}\n\n`);
    if (!options.json) process.stdout.write(describe(lab, ports));
    await follow({ lab, access: new BootAccess(lab, gateway), ports }, options.json, interrupted);
  } finally {
    await lab.close();
  }
  if (!options.json) process.stdout.write('\nAll machines are off.\n');
}

function readNumber(
  name: string,
  text: string | undefined,
  fallback: number,
  [least, most]: readonly [number, number],
): number {
  if (text === undefined) return fallback;
  const number = Number(text);
  if (Number.isInteger(number) && number >= least && number <= most) return number;
  throw new BuildError('usage', `${name} ${text}: it must be a whole number from ${least} to ${most}.`);
}

function checkMemory(nodes: number, memoryMebibytes: number): void {
  const kibibytes = /^MemAvailable:\s+(\d+) kB$/m.exec(readFileSync('/proc/meminfo', 'utf8'))?.[1];
  const available = Math.floor(Number(kibibytes) / 1024);
  const needed = nodes * (memoryMebibytes + overheadMebibytes);
  if (needed <= available) return;
  throw new BuildError(
    'does-not-fit',
    `${nodes} machines of ${memoryMebibytes} MiB need about ${needed} MiB, and ${available} MiB are free: start fewer machines (--nodes), or give them less memory (--memory).`,
  );
}

/** Resolves at Ctrl-C or when the process is asked to end. */
function untilInterrupted(): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => resolve());
  });
}

function describe(lab: Lab, ports: Site['ports']): string {
  const [first] = lab.machines;
  const machines = lab.machines.map(
    ({ name, console: log, adminSocket }) => `${name}  console ${log.file}  socket ${adminSocket}\n`,
  );
  return [
    ...machines,
    `\nTry them:   trivet status --socket ${first?.adminSocket}\n`,
    ...ports.map((one) => `Published:  ${formatListener(one)} leads to port ${one.nodePort}\n`),
    'Stop them:  Ctrl-C\n\n',
  ].join('');
}

/**
 * Shows the cluster until Ctrl-C. Reports every machine that crashes, and rejects when all of them have
 * crashed.
 */
async function follow(site: Site, json: boolean, interrupted: Promise<void>): Promise<void> {
  const { lab, access } = site;
  const startedAt = performance.now();
  const view = new LiveView(process.stdout);
  const reported = new Set<string>();
  const allEnded = Promise.withResolvers<never>();
  let isAvailable = false;
  const ended = new AbortController();
  // The text is empty if the user stopped the machines before the cluster was ready.
  if (!json) void access.open(ended.signal).then((text) => text !== '' && view.say(text));
  const watch = new ClusterWatch(lab.machines, (views) => {
    for (const machine of lab.machines) {
      if (!machine.hasCrashed || reported.has(machine.name)) continue;
      reported.add(machine.name);
      process.stderr.write(`\n${machine.report()}\n\n`);
    }
    if (reported.size === lab.machines.length) allEnded.reject(new Error('All machines have ended.'));
    if (!json) view.show(views);
    else if (!isAvailable && isComplete(views)) {
      isAvailable = true;
      const seconds = (performance.now() - startedAt) / 1000;
      void access.open(ended.signal).then((text) => {
        if (text !== '') process.stdout.write(`${formatJson(site, views, seconds)}\n`);
      });
    }
  });
  // Redraw every second, so that the elapsed time advances even if no machine answers.
  const clock = json ? undefined : setInterval(() => view.show(watch.views), 1000);
  if (!json) view.show(watch.views);
  try {
    await Promise.race([interrupted, allEnded.promise]);
  } finally {
    ended.abort();
    clearInterval(clock);
    watch.stop();
  }
}

/** Whether the cluster is as available as this number of machines can make it. */
function isComplete(views: readonly MachineView[]): boolean {
  return views.every(({ status }) =>
    views.length < minAvailableNodes ? status?.leader : status?.highAvailability,
  );
}

/** One line of JSON, which is printed when the cluster is complete. */
function formatJson({ lab, access, ports }: Site, views: readonly MachineView[], seconds: number): string {
  return JSON.stringify({
    secondsToHighAvailability: views.length < minAvailableNodes ? null : Math.round(seconds * 10) / 10,
    machines: lab.machines.map((machine, index) => ({
      name: machine.name,
      id: views[index]?.status?.self.id ?? null,
      console: machine.console.file,
      socket: machine.adminSocket,
    })),
    kubeconfig: access.kubeconfig,
    ports,
    status: views[0]?.status ?? null,
  });
}
