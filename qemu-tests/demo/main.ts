/**
 * `npm run demo`: shows the main purpose of Trivet. It builds a recipe with a page, and boots three machines,
 * which serve that page at one address without any command. While visitors use it, the machine with the
 * address loses power. The demo prints what the visitors noticed, and how long each step took.
 */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Gateway } from '../../image/local/qemu/lab/gateway.ts';
import { Lab } from '../../image/local/qemu/lab/lab.ts';
import { findForward, readStatus, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { type BootImage, openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { messageOf } from '../../runtime/base/message-of.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { buildRecipe, trivet } from '../trivet-command.ts';
import { findPages, measureOutage, type Outage, startLimitSeconds, waitForPage } from './page.ts';
import { Progress } from './progress.ts';
import { findHolder, findSite } from './site.ts';

const recipe = 'qemu-tests/demo/demo.yaml';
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

/** Prints a command as a user would type it, and then its output. */
async function show(line: string, command: () => Promise<string>): Promise<string> {
  process.stdout.write(`$ ${line}\n`);
  const output = await untilSuccess(command);
  process.stdout.write(output);
  return output;
}

function showStatus(machine: Machine): Promise<string> {
  return show('trivet status', () => trivet(['status', '--socket', machine.adminSocket]));
}

async function startSite(lab: Lab, gateway: Gateway) {
  const progress = new Progress(process.stdout);
  try {
    const machines = await lab.startMachines(3);
    progress.waitFor('the machines boot');
    await Promise.all(
      machines.map(async (machine) => {
        await readStatus(machine, startLimitSeconds);
        progress.reached(`${machine.name} has booted`);
      }),
    );
    progress.waitFor('the machines find each other');
    await waitForHa(machines, { limitSeconds: startLimitSeconds });
    progress.reached('the three machines are one highly available cluster');
    progress.waitFor('Kubernetes, the addons and the page start');
    const site = await findSite(gateway, machines[0] as Machine);
    progress.reached(`${site.name} answers: ${await waitForPage([site])}`);
    return { machines, site };
  } finally {
    progress.stop();
  }
}

async function run(lab: Lab): Promise<Outage> {
  const gateway = await lab.addGateway(3);
  const { machines, site } = await step('three machines are switched on', () => startSite(lab, gateway));
  const [first, second, third] = machines as [Machine, Machine, Machine];
  const file = path.join(lab.directory, 'kubeconfig');
  const showPods = () => show('kubectl get pods -o wide', () => kubectl(file, ['get', 'pods', '-o', 'wide']));
  const { pages, holder, survivor } = await step('the cluster, as its operator sees it', async () => {
    const pages = await findPages(gateway, machines);
    const name = await findHolder(first, pages);
    const holder = machines.find((machine) => machine.name === name) as Machine;
    const survivor = holder === third ? second : third;
    const [forward, keys] = [await findForward(gateway, survivor), copyOperatorKey(lab.directory)];
    await untilSuccess(() => writeKubeconfig(forward, file, keys));
    await untilSuccess(() => kubectl(file, ['rollout', 'status', 'deployment/page']));
    await showStatus(survivor);
    await showPods();
    return { pages, holder, survivor };
  });
  const cut = () => holder.cutPower().then(() => `${holder.name} is off`);
  const outage = await step(
    `visitors use the page; ${holder.name}, which holds the address, loses power`,
    () => measureOutage(file, pages, holder.name, cut, [site]),
  );
  await step('the cluster after the loss', () => showStatus(survivor).then(showPods));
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
 * OpenSSL's SSSE3 code, with which SHA-256 takes twice as long. `trivet.demo` is for emulated.yaml.
 */
function withQuickKernel({ direct, ...image }: BootImage): BootImage {
  const options =
    'trivet.demo cryptomgr.notests init_on_alloc=0 systemd.setenv=OPENSSL_ia32cap=~0x20000000000';
  return { ...image, direct: direct && { ...direct, commandLine: `${direct.commandLine} ${options}` } };
}

async function main(): Promise<void> {
  process.env.TRIVET_REFERENCE_TOOLS ??= path.resolve('out/demo-tools');
  const image = await step(`this recipe, ${recipe}, becomes an image`, () => {
    process.stdout.write(`\n${readFileSync(recipe, 'utf8')}\n$ trivet build ${recipe} --development\n`);
    return buildRecipe(recipe);
  });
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
