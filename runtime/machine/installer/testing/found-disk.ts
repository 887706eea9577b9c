import type { FoundDisk } from '../plan-installation.ts';

/** An empty SSD, with these changes. */
export function foundDisk(changes: Partial<FoundDisk>): FoundDisk {
  return {
    file: '/dev/sda',
    sizeBytes: 256e9,
    sequence: '1',
    kinds: ['ssd'],
    serial: '',
    isBusy: false,
    content: { kind: 'empty' },
    reservedFor: null,
    sectorBytes: 512,
    isUnfinished: false,
    hasRemains: false,
    ...changes,
  };
}
