/**
 * The memory that the parts of a machine need, in MiB, without cache that the kernel can reclaim. `trivet
 * recipe check` adds them up, and docs/requirements.md shows them. docs/measured.md has the measurements.
 */

import type { MemoryNeed } from '../../../runtime/components/declaration.ts';
import { addonNeeds } from '../../../runtime/components/needs.ts';

export const systemNeeds = {
  kernel: { mebibytes: 55, remark: 'what firmware and kernel take before `MemTotal`' },
  system: { mebibytes: 190, remark: 'agent, container engine and systemd, on the busiest of three machines' },
  'free memory': { mebibytes: 100, remark: 'caches code; with less, pods are [evicted](nodes.md#memory)' },
  update: { mebibytes: 80, remark: 'only while it is installed' },
} as const satisfies Record<string, MemoryNeed>;

/** The engine's processes and the kernel's objects for one pod. */
export const podMebibytes = 3;
/** A whole witness, which runs neither pods nor addons. */
export const witnessMebibytes = 256;

/** Returns the table of docs/requirements.md. */
export function formatMemoryTable(): string {
  const rowOf = (name: string, { mebibytes, remark }: MemoryNeed) => `| ${name} | ${mebibytes} | ${remark} |`;
  return [
    '| Part | MiB | |',
    '| --- | --- | --- |',
    ...Object.entries(systemNeeds).map(([name, need]) => rowOf(name, need)),
    ...addonNeeds.map(({ addon, memory }) => rowOf(`\`${addon}\``, memory)),
    rowOf('each pod', { mebibytes: podMebibytes, remark: 'besides its requests' }),
    rowOf('[a witness](witness.md)', { mebibytes: witnessMebibytes, remark: 'instead of all other rows' }),
  ].join('\n');
}
