/** Writes numbered keys to the datastore all the time, and finds acknowledged keys that are missing later. */

import { putKey } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { KeyValue } from '../../../runtime/admin/protocol.ts';
import { RetryingClient } from './retrying-client.ts';

const pauseMilliseconds = 3_000;
/** Keys are read in groups of this size, because QEMU can drop parts of a long answer. */
const groupSize = 20;

/** @param name tells these keys from those of other calls */
export function startWrites(machines: readonly Machine[], name: string): RetryingClient {
  return new RetryingClient(machines.length, pauseMilliseconds, async (machine, number) => {
    await putKey(machines[machine] as Machine, `${prefixOf(name, number)}${number}`, String(number));
    return true;
  });
}

export async function findLost(
  machine: Machine,
  name: string,
  acknowledged: readonly number[],
): Promise<readonly number[]> {
  const lost: number[] = [];
  for (const [key, numbers] of Map.groupBy(acknowledged, (number) => prefixOf(name, number))) {
    const { items } = await waitUntil(
      { what: `${machine.name} reads ${key}`, limitSeconds: 600 },
      () => machine.request('kv.get', { key, prefix: true }) as Promise<{ items: readonly KeyValue[] }>,
    );
    lost.push(...numbers.filter((number) => !items.some(({ value }) => value === String(number))));
  }
  return lost;
}

function prefixOf(name: string, number: number): string {
  return `${name}/${Math.floor(number / groupSize)}/`;
}
