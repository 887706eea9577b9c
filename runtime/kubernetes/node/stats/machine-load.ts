/** Measures the load of this machine. It needs neither a quorum nor the container engine. */
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import { fieldsOf, numberOf, rowsOf, type SystemFiles, systemFiles, ticksPerSecond } from './system-files.ts';

export type MachineLoad = ReturnType<typeof readMachineLoad>;

export function readMachineLoad(dataDirectory: string, files = systemFiles) {
  const stat = files.read('/proc/stat');
  const { MemTotal = 0, MemAvailable = 0 } = fieldsOf(files.read('/proc/meminfo'));
  const { sizeBytes, freeBytes } = readDiskSpace(dataDirectory);
  const temperatures = readThermalZones(files).map(({ celsius }) => celsius);
  const [, user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = rowsOf(stat)[0]?.map(Number) ?? [];
  return {
    uptimeSeconds: numberOf(files.read('/proc/uptime')) ?? 0,
    cores: stat.match(/^cpu\d/gm)?.length ?? 1,
    /** The work of all cores since the boot. Its growth per second of uptime is the number of busy cores. */
    cpuSeconds: (user + nice + system + irq + softIrq) / ticksPerSecond,
    memoryBytes: MemTotal,
    /** All memory that is not available to new programs. */
    usedMemoryBytes: MemTotal - MemAvailable,
    diskBytes: sizeBytes,
    usedDiskBytes: sizeBytes - freeBytes,
    /** The hottest thermal zone; null if the machine has no sensor. */
    celsius: temperatures.length === 0 ? null : Math.max(...temperatures),
  };
}

export function readThermalZones({ read, list }: SystemFiles) {
  return list('/sys/class/thermal').flatMap((name) => {
    const millidegrees = numberOf(read(`/sys/class/thermal/${name}/temp`));
    if (millidegrees === undefined) return [];
    const type = read(`/sys/class/thermal/${name}/type`).trim();
    return { zone: name.replace('thermal_zone', ''), type, celsius: millidegrees / 1000 };
  });
}
