/** A healthy volume of 1 GiB with copies on the machines `a` and `b`. */
import type { Copy, VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { Machine } from '../leader/placement.ts';

export const gibibyte = 2 ** 30;

export function sampleCopy(node: string, change: Partial<Copy> = {}): Copy {
  const id = 'abcd'.indexOf(node) + 1;
  return { id, node, state: 'current', bytes: gibibyte, percent: null, problem: '', ...change };
}

export function sampleRecord(change: Partial<VolumeRecord> = {}): VolumeRecord {
  return {
    revision: 1,
    origin: 'cluster/uid',
    minor: 7,
    generation: 0,
    copies: [sampleCopy('a'), sampleCopy('b')],
    retired: null,
    writer: null,
    isRecalled: false,
    phase: 'formatted',
    wantedBytes: gibibyte,
    fileSystemBytes: gibibyte,
    ...change,
  };
}

export function sampleMachine(name: string, change: Partial<Machine> = {}): Machine {
  return {
    name,
    isOnline: true,
    domain: name,
    freeBytes: 10 * gibibyte,
    fitsPod: true,
    hasSibling: false,
    ...change,
  };
}
