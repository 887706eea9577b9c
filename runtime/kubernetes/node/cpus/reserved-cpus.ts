/** Reads which CPUs an image with `kernel.reservedCpus` leaves to pods. */
import { readOrEmpty } from '../../../base/files/optional-files.ts';

/** The builder writes the number here, together with the settings for systemd and the kernel. */
export const reservedCpusFile = '/usr/lib/trivet/reserved-cpus';

export interface CpuLayout {
  /** The numbers of all online CPUs. The agent's own affinity shows only the reserved ones. */
  readonly all: readonly number[];
  /** The CPUs that are not reserved. Those of one core are in one list. */
  readonly cores: readonly (readonly number[])[];
}

/** Returns null if the image reserves no CPUs. */
export function readCpuLayout(read: (file: string) => string = readOrEmpty): CpuLayout | null {
  const reserved = Number(read(reservedCpusFile));
  if (!(reserved > 0)) return null;
  const all = parseCpuList(read('/sys/devices/system/cpu/online'));
  const coreOf = (cpu: number) => read(`/sys/devices/system/cpu/cpu${cpu}/topology/core_cpus_list`) || cpu;
  const others = all.filter((cpu) => cpu >= reserved);
  return { all, cores: [...Map.groupBy(others, coreOf).values()] };
}

/** Parses the kernel's form, such as `0-2,5`. */
function parseCpuList(text: string): readonly number[] {
  return [...text.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index),
  );
}
