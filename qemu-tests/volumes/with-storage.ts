/** Runs a job in a new lab with the addon `storage`, and saves the state of the machines if it fails. */
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../../runtime/base/message-of.ts';
import { serveControl } from './lab/control.ts';
import { type Lab, startLab } from './lab/lab.ts';
import { clearLabDirectory, labDirectory } from './lab/lab-directory.ts';
import type { MachineOptions } from './lab/lab-machine.ts';

export interface StorageOptions extends MachineOptions {
  /** Whether the lab keeps running after a failure. */
  readonly keep: boolean;
  readonly recipeFile?: string;
}

export async function withStorage(
  { keep, recipeFile, ...options }: StorageOptions,
  job: (lab: Lab) => Promise<void>,
): Promise<void> {
  await clearLabDirectory();
  await using lab = await startLab(labDirectory, recipeFile, options);
  void serveControl(lab, labDirectory)
    .then(() => lab[Symbol.asyncDispose]())
    .then(() => process.exit(1));
  try {
    await lab.untilReady();
    await lab.trivet(['enable', 'storage', '--timeout', '120']);
    await job(lab);
  } catch (error) {
    say(`Failed: ${messageOf(error)}`);
    await saveState(lab);
    if (!keep) throw error;
    say('The machines keep running until "npm run lab -- down".');
    await new Promise(() => {});
  }
}

/** Prints a line with the time in UTC, which the machines use too. */
export function say(line: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
}

async function saveState({ machines, kubectl, trivet, paths }: Lab): Promise<void> {
  const get = (...words: string[]) => kubectl(['get', '--request-timeout=15s', ...words]);
  const ofMachine = 'date; cat /proc/uptime /proc/drbd; grep drbd /proc/mounts; ps -o pid,stat,comm; dmesg';
  const parts: Record<string, Promise<string>> = {
    overview: get('nodes,pods,pvc', '-o', 'wide'),
    objects: get('pv,pods', '-o', 'yaml'),
    events: get('events'),
    status: trivet(['status']),
    ...Object.fromEntries(machines.map((machine) => [machine.name, machine.run(ofMachine, 20)])),
  };
  await Promise.all(
    Object.entries(parts).map(async ([name, text]) =>
      writeFileSync(path.join(paths.logs, `state-${name}.txt`), `${await text.catch(messageOf)}\n`),
    ),
  );
  // The next lab of a long run clears this one's directory.
  const kept = mkdtempSync(path.join(tmpdir(), 'trivet-lab-logs-'));
  cpSync(paths.logs, kept, { recursive: true });
  say(`The logs and the state of the machines are in ${kept}`);
}
