/**
 * `npm run demo`: shows the main purpose of Trivet. It builds the image, boots three machines, and waits
 * until they are a highly available cluster. Then it stores a key and starts an application with kubectl.
 * While visitors use it at one floating address, it cuts the power of the machine that holds the address. It
 * prints what the visitors noticed, and how long each step took.
 */

import path from 'node:path';
import { ClusterWatch } from '../../image/local/qemu/lab/cluster-watch.ts';
import { findForward } from '../../image/local/qemu/lab/find-forward.ts';
import type { Forward, Gateway } from '../../image/local/qemu/lab/gateway.ts';
import { Lab } from '../../image/local/qemu/lab/lab.ts';
import { LiveView } from '../../image/local/qemu/lab/live-view.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { type BootImage, openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { messageOf } from '../../runtime/base/message-of.ts';
import type { PageSource } from '../../runtime/testing/page-load.ts';
import { copyOperatorKey, kubeconfigWords, kubectl } from '../kubectl-command.ts';
import { buildRecipe, trivet } from '../trivet-command.ts';
import { findPages, manifest, measureOutage, type Outage, startLimitSeconds, waitForPage } from './page.ts';
import { findHolder, openSite, unlessCreated } from './site.ts';

const recipe = 'qemu-tests/demo/demo.yaml';
const formingLimitSeconds = 600;
const key = 'demo/greeting';
const value = 'hello from the first machine';
/** Ask rarely, because each answer takes an emulated machine about a tenth of a second. */
const statusPauseMilliseconds = 3_000;
const apiLimitSeconds = 300;

const steps: { readonly what: string; readonly seconds: number }[] = [];

/** Runs one step under a headline and records how long it took. */
async function step<Result>(headline: string, work: () => Promise<Result>): Promise<Result> {
  process.stdout.write(`\n== ${headline}\n`);
  const startedAt = performance.now();
  const result = await work();
  const seconds = (performance.now() - startedAt) / 1000;
  steps.push({ what: headline, seconds });
  process.stdout.write(`(${seconds.toFixed(1)} s)\n`);
  return result;
}

/**
 * Repeats a command until it succeeds, because an emulated machine on a busy host may not answer in time. All
 * commands of the demo can be repeated.
 */
function untilSuccess(command: () => Promise<string>): Promise<string> {
  return waitUntil(
    { what: 'the command succeeds', limitSeconds: apiLimitSeconds, pauseMilliseconds: 3_000 },
    command,
  );
}

/** Runs a `trivet` command and prints it as a user would type it. */
async function show(...words: readonly string[]): Promise<string> {
  process.stdout.write(
    `$ npx trivet ${words.map((word) => (/\s/.test(word) ? `'${word}'` : word)).join(' ')}\n`,
  );
  const output = await untilSuccess(() => trivet(words));
  process.stdout.write(output);
  return output;
}

/** Runs the real kubectl and prints the command as a user would type it. */
async function showKubectl(kubeconfig: string, ...words: readonly string[]): Promise<string> {
  process.stdout.write(`$ kubectl ${words.join(' ')}\n`);
  const output = await untilSuccess(() => kubectl(kubeconfig, words).catch(unlessCreated));
  process.stdout.write(output);
  return output;
}

function expect(condition: boolean, otherwise: string): void {
  if (!condition) throw new Error(otherwise);
}

async function formCluster(lab: Lab): Promise<readonly Machine[]> {
  const machines = await lab.startMachines(3);
  const view = new LiveView(process.stdout);
  const watch = new ClusterWatch(machines, (views) => view.show(views), statusPauseMilliseconds);
  view.show(watch.views);
  try {
    const what = 'all three machines report high availability';
    await waitUntil({ what, limitSeconds: formingLimitSeconds, pauseMilliseconds: 100 }, async () =>
      watch.views.every(({ status }) => status?.highAvailability) ? true : null,
    );
    view.show(watch.views);
  } finally {
    watch.stop();
  }
  return machines;
}

/** @returns the path of a kubeconfig with which kubectl on the host reaches the API of this machine. */
async function writeKubeconfig(lab: Lab, forward: Forward): Promise<string> {
  const file = path.join(lab.directory, `${forward.address}.kubeconfig`);
  await show(...kubeconfigWords(forward, file, copyOperatorKey(lab.directory)));
  return file;
}

/** Waits until kubectl lists three nodes, and all of them can run containers. */
async function waitForNodes(kubeconfig: string): Promise<void> {
  const what = 'kubectl shows three nodes';
  await waitUntil({ what, limitSeconds: apiLimitSeconds, pauseMilliseconds: 3_000 }, async () => {
    const names = await kubectl(kubeconfig, ['get', 'nodes', '-o', 'name']).catch(() => '');
    return names.trim().split('\n').length === 3 ? true : null;
  });
  // Wait for all nodes, because otherwise a late node would get no replica.
  await showKubectl(
    kubeconfig,
    'wait',
    '--for=condition=Ready',
    'nodes',
    '--all',
    `--timeout=${startLimitSeconds}s`,
  );
}

async function showNodes(kubeconfig: string): Promise<void> {
  await showKubectl(kubeconfig, 'get', 'nodes', '-o', 'wide');
}

/** Starts the application, and returns the address at which visitors reach it. */
async function startSite(lab: Lab, gateway: Gateway, machine: Machine): Promise<PageSource> {
  const kubeconfig = await step(
    `the nodes as kubectl on the host gets them from ${machine.name}`,
    async () => {
      const file = await writeKubeconfig(lab, await findForward(gateway, machine));
      await waitForNodes(file);
      await showNodes(file);
      return file;
    },
  );
  await step('a page with three replicas starts', async () => {
    await showKubectl(kubeconfig, 'apply', '-f', manifest);
    await showKubectl(kubeconfig, 'rollout', 'status', 'deployment/page', `--timeout=${startLimitSeconds}s`);
    await showKubectl(kubeconfig, 'get', 'pods', '-o', 'wide');
  });
  return await step('the page gets one address with HTTPS', async () => {
    const site = await openSite(gateway, machine, {
      trivet: show,
      kubectl: (...words) => showKubectl(kubeconfig, ...words),
    });
    process.stdout.write(`${site.name}: ${await waitForPage([site])}\n`);
    return site;
  });
}

async function run(lab: Lab): Promise<Outage> {
  const gateway = await lab.addGateway(3);
  const machines = await step('three machines from power-on to high availability', () => formCluster(lab));
  const [first, second, third] = machines as [Machine, Machine, Machine];
  await step('the cluster as the first machine sees it', async () => {
    const output = await show('status', '--socket', first.adminSocket);
    expect(output.includes('high-availability: yes'), 'the status does not say high-availability: yes');
  });
  await step(`a key is written on ${first.name}`, () =>
    show('kv', 'put', key, value, '--socket', first.adminSocket),
  );
  await step(`the key is read on ${second.name}`, async () => {
    const output = await show('kv', 'get', key, '--socket', second.adminSocket);
    expect(output.trim() === value, `the key holds "${output.trim()}" and not "${value}"`);
  });
  const site = await startSite(lab, gateway, first);
  const pages = await findPages(gateway, machines);
  const holderName = await step('the addons run on all machines', () => findHolder(first, pages));
  await show('addons', '--socket', first.adminSocket);
  const holder = machines.find(({ name }) => name === holderName) as Machine;
  const survivor = holder === third ? second : third;
  const kubeconfig = await writeKubeconfig(lab, await findForward(gateway, survivor));
  const cut = () => holder.cutPower().then(() => `${holder.name} is off`);
  const outage = await step(
    `visitors use the page; ${holder.name}, which holds the address, loses power`,
    () => measureOutage(kubeconfig, pages, holder.name, cut, [site]),
  );
  process.stdout.write(formatOutage(outage));
  await step(`the key is read on ${survivor.name}`, async () => {
    const output = await show('kv', 'get', key, '--socket', survivor.adminSocket);
    expect(output.trim() === value, `the key holds "${output.trim()}" and not "${value}"`);
  });
  await step(`the cluster as ${survivor.name} sees it`, async () => {
    for (const command of ['status', 'addons']) await show(command, '--socket', survivor.adminSocket);
  });
  await step('the nodes as kubectl on the host gets them after the failover', async () => {
    await showNodes(kubeconfig);
    await showKubectl(kubeconfig, 'get', 'pods', '-o', 'wide');
  });
  return outage;
}

function formatOutage({ requests, failures, outageSeconds, replicaSeconds }: Outage): string {
  return [
    `${failures} of ${requests} requests failed`,
    `${outageSeconds.toFixed(1)} s from the first to the last failed request`,
    `${replicaSeconds.toFixed(1)} s until three replicas ran again`,
    '',
  ].join('\n');
}

function formatSteps(): string {
  const all = [...steps, { what: 'in all', seconds: performance.now() / 1000 }];
  const rows = all.map(({ what, seconds }) => `${seconds.toFixed(1).padStart(8)} s  ${what}`);
  return `\n${rows.join('\n')}\n`;
}

/**
 * Spares an emulated processor the self-tests of the kernel's ciphers, the clearing of its memory, and
 * OpenSSL's SSSE3 code, with which SHA-256 takes twice as long. `trivet.demo` is for demo.yaml.
 */
function withQuickKernel({ direct, ...image }: BootImage): BootImage {
  const options =
    'trivet.demo cryptomgr.notests init_on_alloc=0 systemd.setenv=OPENSSL_ia32cap=~0x20000000000';
  return { ...image, direct: direct && { ...direct, commandLine: `${direct.commandLine} ${options}` } };
}

async function main(): Promise<void> {
  const image = await step(`the image of ${recipe}`, () => buildRecipe(recipe));
  // Firmware and boot loader would only make the emulated start longer.
  const lab = Lab.open({ image: withQuickKernel(openImage(image)), direct: true });
  const interrupt = (): void => void lab.close().then(() => process.exit(130));
  process.once('SIGINT', interrupt);
  process.once('SIGTERM', interrupt);
  let outage: Outage;
  try {
    outage = await run(lab);
  } catch (error) {
    const kept = path.join(lab.directory, '*.console');
    process.stderr.write(`\n${lab.report()}\n\nThe logs of the consoles are kept: ${kept}\n`);
    await lab.close({ keepFiles: true });
    throw error;
  }
  await lab.close();
  process.stdout.write(`${formatSteps()}\n${formatOutage(outage)}`);
}

main().catch((error: unknown) => {
  process.stderr.write(`demo: ${messageOf(error)}\n`);
  process.exitCode = 1;
});
