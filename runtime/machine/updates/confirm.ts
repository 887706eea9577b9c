/**
 * Implements `trivet update confirm`, which `trivet-health.service` runs at every start. If the version is on
 * trial, the command waits until the machine is healthy, and then marks the version good. If the machine does
 * not become healthy in time and this version may be the cause, the command fails and systemd restarts the
 * machine. If the cause must lie elsewhere, the version is marked good anyway.
 */

import { readdirSync } from 'node:fs';
import { findBrokenAddon } from './addon-health.ts';
import { readBiosStart } from './bios/bios-tries.ts';
import { markGood, removeCountedCopies } from './boot-partition.ts';
import { type BootState, readBootState } from './boot-state.ts';
import type { Device } from './device.ts';
import { type ContainerCheck, decideHealth, type HealthLook } from './health.ts';
import { readBefore } from './notes.ts';
import { settleTrial } from './pi-firmware/trial.ts';
import { UpdateError } from './update-error.ts';

export interface ConfirmOptions {
  readonly look: () => Promise<HealthLook>;
  readonly checkContainers: () => Promise<ContainerCheck>;
  /** The components that must not keep waiting (`addon-health.ts`). */
  readonly selfContained: readonly string[];
  /** Seconds on a monotonic clock. */
  readonly now: () => number;
  readonly pause: (seconds: number) => Promise<void>;
  readonly tell: (sentence: string) => void;
}

const pauseSeconds = 1;
/**
 * The containers have their own time limit, because a recipe's `healthSeconds` may allow only for the agent.
 * Containers and addons can also use what the agent has left of `healthSeconds`.
 */
export const containersSeconds = 180;
export const addonsSeconds = 300;
/** Addons must work at this many looks in a row, because one may crash soon after its start. */
const addonLooks = 3;

/**
 * @returns true if the version was on trial and is good now; false if it was not on trial.
 * @throws `UpdateError` `unhealthy` if the machine is not healthy in time, and this version can be the cause.
 */
export async function confirmUpdate(device: Device, options: ConfirmOptions): Promise<boolean> {
  const { tell } = options;
  const isPi5 = device.image.bootChain === 'pi-firmware';
  const boot = readTrial(device);
  if (boot === null) {
    await removeCountedCopies(device);
    // A failure here must not restart a good version.
    if (isPi5) await settleTrial(device).catch((error: Error) => tell(error.message));
    return false;
  }
  const { version, slot } = boot.running;
  const limit = device.image.health.seconds;
  tell(`Version ${version} in slot ${slot} is on trial. It has ${limit} s to become healthy.`);
  const rollback = isPi5
    ? 'The machine restarts with the previous version.'
    : 'The machine restarts; after three failed tries the previous version runs again.';
  const recipeDeadline = options.now() + limit;
  const verdict = await waitForHealth(device, options);
  if (verdict.kind === 'unhealthy') {
    throw new UpdateError(
      'unhealthy',
      `Version ${version} did not become healthy within ${limit} s: ${verdict.why}. ${rollback}`,
    );
  }
  const problem = readBefore(device.paths)?.ranContainers
    ? await waitForContainers(options, recipeDeadline)
    : null;
  if (problem !== null) {
    throw new UpdateError(
      'unhealthy',
      `Version ${version} cannot start a container, but the previous version could: ${problem}. ${rollback}`,
    );
  }
  const broken = await waitForAddons(readBefore(device.paths)?.addons ?? [], options, recipeDeadline);
  if (broken !== null)
    throw new UpdateError(
      'unhealthy',
      `With version ${version}, ${broken}, but it worked before. ${rollback}`,
    );
  await markGood(device, slot);
  tell(
    `Version ${version} is good: ${verdict.why}. If it brings an application, that has its own trial next.`,
  );
  return true;
}

/**
 * Returns the boot state during a trial. Null if the running version is not on trial.
 * @throws `UpdateError` if the boot partition cannot be read, and the boot loader reports a trial.
 */
function readTrial(device: Device): BootState | null {
  try {
    const boot = readBootState(device);
    return boot.running.state === 'trial' ? boot : null;
  } catch (error) {
    // Without the boot partition, a good version can keep running, but a version on trial could never be
    // marked good.
    if (!loaderCounts(device) && readBiosStart(device) !== 'trial') return null;
    throw error;
  }
}

/**
 * Whether the kernel image that systemd-boot started has a boot counter. systemd-boot reports this in the
 * variable `LoaderBootCountPath`.
 */
function loaderCounts({ paths }: Device): boolean {
  try {
    return readdirSync(paths.efiVariables).some((name) => name.startsWith('LoaderBootCountPath-'));
  } catch {
    return false;
  }
}

async function waitForHealth(device: Device, { look, now, pause }: ConfirmOptions) {
  const before = readBefore(device.paths);
  const deadline = now() + device.image.health.seconds;
  for (;;) {
    const verdict = decideHealth(await look(), before);
    if (verdict.kind === 'healthy' || now() >= deadline) return verdict;
    await pause(pauseSeconds);
  }
}

/** Returns why no container has started in time; null if one did, or if containers are switched off now. */
async function waitForContainers(
  { checkContainers, now, pause, tell }: ConfirmOptions,
  recipeDeadline: number,
): Promise<string | null> {
  const deadline = Math.max(now() + containersSeconds, recipeDeadline);
  for (;;) {
    const check = await checkContainers();
    if (check.kind === 'started') tell('This version has started a container.');
    if (check.kind !== 'failed') return null;
    if (now() >= deadline) return check.problem.replace(/\.$/, '');
    await pause(5 * pauseSeconds);
  }
}

/** Returns a clause about an addon that has not come back in time; null if all have. */
async function waitForAddons(
  before: readonly string[],
  { look, now, pause, selfContained }: ConfirmOptions,
  recipeDeadline: number,
): Promise<string | null> {
  if (before.length === 0) return null;
  const deadline = Math.max(now() + addonsSeconds, recipeDeadline);
  for (let goodLooks = 0; ; await pause(5 * pauseSeconds)) {
    const broken = findBrokenAddon((await look()).agent, before, selfContained);
    goodLooks = broken === null ? goodLooks + 1 : 0;
    if (goodLooks >= addonLooks || (broken !== null && now() >= deadline)) return broken;
  }
}
