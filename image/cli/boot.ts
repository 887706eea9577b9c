/**
 * `trivet boot IMAGE`: starts virtual machines with one image on a private network, and shows the cluster
 * that they form.
 */

import { readFileSync } from 'node:fs';
import type { Input } from '../../runtime/cli/words/command.ts';
import { directoryOfOperators } from '../../runtime/cluster/operator/key-directories.ts';
import { dnsLabelSchema } from '../../runtime/config/schema.ts';
import { BuildError } from '../base/build-error.ts';
import { readRecipeBeside } from '../builder/recipe/recipe-beside.ts';
import type { MachineView } from '../local/qemu/lab/cluster-watch.ts';
import { floatingAddress } from '../local/qemu/lab/gateway.ts';
import { defaultMemoryMebibytes, Lab } from '../local/qemu/lab/lab.ts';
import { LiveView } from '../local/qemu/lab/live-view.ts';
import { acceleratorFor, detectAccelerator } from '../local/qemu/machine/accelerator.ts';
import { boardOf } from '../local/qemu/machine/board.ts';
import { openImage } from '../local/qemu/machine/image.ts';
import { optionFor } from '../local/up/announcement.ts';
import {
  type FloatingPorts,
  formatFloating,
  formatListener,
  type PublishedPort,
} from '../local/up/published-ports.ts';
import { BootAccess } from './boot-access.ts';
import { readKeptMachines, recordMachines, stampImage } from './boot-directory.ts';
import { publishPorts } from './boot-ports.ts';
import { BootSite } from './boot-site.ts';
import { planBoot, planTiming } from './plan-boot.ts';

/** The running machines, and the ways to them. */
interface RunningMachines {
  readonly lab: Lab;
  readonly machines: BootSite;
  readonly access: BootAccess;
  readonly floating: FloatingPorts;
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
export async function bootCommand(input: Input): Promise<void> {
  const [directory, json] = [input.text('dir'), input.flag('json')];
  const options = {
    direct: input.flag('direct'),
    online: input.flag('online'),
    disk: input.text('disk'),
    publish: input.texts('publish'),
  };
  const wanted = readNumber('--nodes', input.text('nodes'), defaultNodes, [1, maxNodes]);
  const memoryMebibytes = readNumber('--memory', input.text('memory'), defaultMemoryMebibytes, [
    minMemoryMebibytes,
    maxMemoryMebibytes,
  ]);
  const image = openImage(input.args[0] ?? '');
  const images = directory === undefined ? [] : [...readKeptMachines(directory, image.file)];
  const kept = images.length;
  const nodes = kept > 0 && input.text('nodes') === undefined ? kept : Math.max(wanted, kept);
  const recipe = readRecipeBeside(image.file);
  const accelerator = acceleratorFor(boardOf(image.architecture), await detectAccelerator());
  const timing = planTiming({ ...options, nodes }, image, recipe, accelerator);
  const plan = planBoot({ ...options, nodes }, image, recipe, timing);
  const resumed =
    kept === 0
      ? []
      : [`All machines of the earlier run (${kept}) start again. Their disks keep their data and size.`];
  checkMemory(nodes, memoryMebibytes);
  const interrupted = untilInterrupted();
  const lab = Lab.open({
    image,
    memoryMebibytes,
    direct: input.flag('direct'),
    isResumed: kept > 0,
    ...(directory === undefined ? {} : { directory }),
  });
  const start = async (file: string, expected: number) => {
    const own = openImage(file);
    const { diskBytes, firmwareStrings } = planBoot(
      { ...options, nodes: expected },
      own,
      readRecipeBeside(file),
      timing,
    );
    const keepsDisk = lab.machines.length < kept;
    const machine = await lab.addMachine({ image: own, diskBytes, firmwareStrings, keepsDisk });
    if (!keepsDisk) images.push(stampImage(file));
    recordMachines(lab.directory, images);
    await machine.powerOn();
    return machine;
  };
  const addMachine = async (file: string | null) => {
    if (lab.machines.length >= maxNodes) throw new Error(`"trivet boot" runs at most ${maxNodes} machines.`);
    checkMemory(1, memoryMebibytes);
    // The machine expects all earlier ones, so that it does not start a second cluster.
    return await start(file ?? image.file, lab.machines.length + 1);
  };
  try {
    const gateway = await lab.addGateway(maxNodes, null, plan.gateway);
    await using published = await publishPorts(plan.published, gateway, lab.directory);
    while (lab.machines.length < nodes) await start(images[lab.machines.length]?.file ?? image.file, nodes);
    const keys = directoryOfOperators((recipe?.operators ?? []).map(({ key }) => key));
    await using machines = new BootSite({ lab, gateway, published, keys, addMachine });
    await machines.announce(dnsLabelSchema.safeParse(recipe?.cluster?.name).data ?? 'local');
    const apiPort = recipe?.agent?.api?.enabled === false ? null : published.apiPort;
    const access = new BootAccess(lab, gateway, { name: machines.name, apiPort, keys });
    const floating = { address: floatingAddress, ...gateway.floating };
    const site = { lab, machines, access, floating, ports: published.ports };
    (json ? process.stderr : process.stdout).write(`${[...resumed, ...plan.notices].join('\n')}\n\n`);
    if (!json) process.stdout.write(describe(site));
    await follow(site, json, interrupted);
  } finally {
    await lab.close();
  }
  if (!json) process.stdout.write('\nAll machines are off.\n');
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

function describe({ lab, ports, floating, machines: { name: cluster } }: RunningMachines): string {
  const choice = cluster === null ? ` --socket ${lab.machines[0]?.adminSocket}` : optionFor(cluster);
  const machines = lab.machines.map(
    ({ name, console: log, adminSocket }) => `${name}  console ${log.file}  socket ${adminSocket}\n`,
  );
  return [
    ...machines,
    `\nTry them:   trivet status${choice}\n`,
    ...(cluster === null ? [] : [`Power:      trivet machines off n1${choice}\n`]),
    ...ports.map(
      (one) =>
        `Published:  ${formatListener(one)} leads to port ${one.nodePort} of ${one.target ?? 'the machines'}\n`,
    ),
    `${formatFloating(floating)}\n`,
    'Stop them:  Ctrl-C\n\n',
  ].join('');
}

/**
 * Shows the cluster until Ctrl-C. Reports every machine that crashes, and rejects when all of them have
 * crashed.
 */
async function follow(site: RunningMachines, json: boolean, interrupted: Promise<void>): Promise<void> {
  const { lab, access } = site;
  const startedAt = performance.now();
  const view = new LiveView(process.stdout);
  const reported = new Set<string>();
  const allEnded = Promise.withResolvers<never>();
  let isAvailable = false;
  const ended = new AbortController();
  // The text is empty if the user stopped the machines before the cluster was ready.
  if (!json) void access.open(ended.signal).then((text) => text !== '' && view.say(text));
  const look = (): void => {
    const views = site.machines.refresh();
    access.follow(views);
    for (const machine of lab.machines) {
      if (machine.isRunning) reported.delete(machine.name);
      if (!machine.hasFailed || reported.has(machine.name)) continue;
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
  };
  const clock = setInterval(look, 1000);
  look();
  try {
    await Promise.race([interrupted, allEnded.promise]);
  } finally {
    ended.abort();
    clearInterval(clock);
  }
}

/** Whether the cluster is as available as this number of machines can make it. */
function isComplete(views: readonly MachineView[]): boolean {
  return views.every(({ status }) =>
    views.length < minAvailableNodes ? status?.leader : status?.highAvailability,
  );
}

/** One line of JSON, which is printed when the cluster is complete. */
function formatJson(
  { lab, machines, access, ports, floating }: RunningMachines,
  views: readonly MachineView[],
  seconds: number,
): string {
  return JSON.stringify({
    secondsToHighAvailability: views.length < minAvailableNodes ? null : Math.round(seconds * 10) / 10,
    machines: lab.machines.map((machine, index) => ({
      name: machine.name,
      id: views[index]?.status?.self.id ?? null,
      console: machine.console.file,
      socket: machine.adminSocket,
    })),
    kubeconfig: access.kubeconfig,
    cluster: machines.name,
    ports,
    floating,
    status: views[0]?.status ?? null,
  });
}
