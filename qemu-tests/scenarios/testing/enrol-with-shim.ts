/** Presses the keys that docs/hardware.md#secure-boot names for shim's key manager. */
import { setTimeout } from 'node:timers/promises';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';

const steps: readonly (readonly [screen: string, keys: string])[] = [
  ['Verification failed', 'ret'],
  ['Press any key', 'spc'],
  ['Enroll key from disk', 'down ret'],
  ['Select Key', 'ret'],
  ['trivet.cer', 'down down down down ret'],
  ['View key 0', 'down ret'],
  ['Enroll the key(s)?', 'down ret'],
  ['Reboot', 'ret'],
];

export async function enrolWithShim(machine: Machine): Promise<void> {
  const { console } = machine;
  for (const [screen, keys] of steps) {
    const wait = { what: `the screen shows "${screen}"`, limitSeconds: 200, report: () => machine.report() };
    await waitUntil(
      wait,
      async () => [...console.lines, console.unfinishedLine].join('').includes(screen) || null,
    );
    for (const key of keys.split(' ')) {
      // A menu drops the keys that arrive while it is drawn.
      await setTimeout(1500);
      await machine.pressKey(key);
    }
  }
}
