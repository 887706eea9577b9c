/** A lab with one replicated volume and its writer, for tests that take one step after the other. */
import { setTimeout as pause } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { startLab } from './lab/lab.ts';
import { clearLabDirectory, labDirectory } from './lab/lab-directory.ts';
import type { LabMachine } from './lab/lab-machine.ts';
import { Writers } from './writers.ts';

export type Roles = Readonly<Record<'writer' | 'copy' | 'third', LabMachine>> & { readonly minor: number };

export const pod = 'writer-0';
export const claim = `data-${pod}`;
export const copies = '/var/lib/trivet/pods/replicas';
export const mounted = '$(echo /var/lib/trivet/pods/replicated/*/data)';
const timeout = 7_200_000;

/** A machine that never had a copy lacks the folder. So each step first proves that this finds a copy. */
export const countCopies = (machine: LabMachine) =>
  machine.run(`[ -e ${copies} ] && ls ${copies} 2>&1 | wc -l || echo 0`);

export async function startOneVolume() {
  t.setTimeout(timeout);
  await clearLabDirectory();
  const lab = await startLab(labDirectory);
  t.teardown(() => lab[Symbol.asyncDispose]());
  await lab.untilReady();
  await lab.trivet(['enable', 'storage', '--timeout', '120']);
  const writers = new Writers(lab, 1);
  await writers.start('replicated', 15);

  /** Waits for a healthy volume, whose writer has lost no record. */
  const untilHealthy = async (): Promise<Roles> => {
    await writers.untilWriting();
    await lab.untilAnswering();
    const record = (await writers.untilComplete())[0]!;
    const hasCopy = ({ name }: LabMachine) => record.copies.some(({ node }) => node === name);
    const writer = lab.machines.find(({ name }) => name === record.writer)!;
    const copy = lab.machines.find((one) => one !== writer && hasCopy(one))!;
    return { writer, copy, third: lab.machines.find((one) => !hasCopy(one))!, minor: record.minor };
  };
  const step = async (name: string, body: (t: Test, roles: Roles) => Promise<void>): Promise<void> => {
    if (!t.passing()) return;
    await t.test(name, { timeout }, async (t) => {
      const roles = await untilHealthy();
      t.match(await countCopies(roles.copy), /^[1-9]/, 'the copy is where the test looks for it');
      await body(t, roles);
    });
  };
  return { lab, writers, step, untilHealthy };
}

export async function untilText(read: () => Promise<string>, wanted: RegExp): Promise<string> {
  let text = '';
  for (const end = performance.now() + 180_000; performance.now() < end; await pause(2_000)) {
    text = await read().catch(String);
    if (wanted.test(text)) return text;
  }
  throw new Error(`${wanted} did not appear in: ${text}`);
}
