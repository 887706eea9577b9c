/** The key with which a machine opens handovers. It is in no bundle, Secret or backup. */
import path from 'node:path';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { randomBytes } from '../../../base/host/random.ts';
import type { KeyState } from '../format/handover.ts';
import { deriveReaderKey, type ReaderKey } from '../format/keys.ts';

export function machineKeyFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'fleet-machine-key');
}

/** Makes the key if there is none. Returns null while the disk cannot keep it. */
export function openMachineKey(dataDirectory: string): ReaderKey | null {
  try {
    const file = machineKeyFile(dataDirectory);
    const kept = Buffer.from(readTextIfPresent(file) ?? '', 'hex');
    const seed = kept.length === 32 ? kept : randomBytes(32);
    if (seed !== kept) writeFileDurably(file, seed.toString('hex'));
    return deriveReaderKey(seed);
  } catch {
    return null;
  }
}

export function joinKeyStates(states: readonly KeyState[]): KeyState {
  const lowest = (field: 'serial' | 'seed' | 'access') =>
    states.length === 0 ? 0 : Math.min(...states.map((state) => state[field]));
  return {
    serial: lowest('serial'),
    seed: lowest('seed'),
    access: lowest('access'),
    machines: states.flatMap(({ machines }) => machines),
    problem: states.find(({ problem }) => problem !== null)?.problem ?? null,
    // The first machine is the one that reports, and so the one that polls the configuration.
    denied: states[0]?.denied ?? [],
  };
}
