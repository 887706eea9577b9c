/**
 * Answers `system.hardware`. The report is meant for public bug reports, so no check reads serial numbers,
 * addresses or host names.
 */
import { type SystemFiles, systemFiles } from '../../../kubernetes/node/stats/system-files.ts';
import { checkClock, checkSensors, checkWatchdog, describeMachine } from './board.ts';
import { checkDisk } from './disk.ts';
import { checkDrivers } from './drivers.ts';
import type { Finding } from './finding.ts';
import { checkLinks } from './links.ts';

export async function checkHardware(
  dataDirectory: string,
  electionMilliseconds: number,
  { read, list } = systemFiles,
): Promise<readonly Finding[]> {
  // Firmware and devices choose some of these texts, and a terminal will show them.
  const files: SystemFiles = {
    list,
    read: (file) =>
      read(file)
        .replace(/[^\n -~]/g, ' ')
        .trim(),
  };
  const checks = [describeMachine, checkDrivers, checkWatchdog, checkClock, checkSensors, checkLinks];
  return [...checks.flatMap((check) => check(files)), await checkDisk(dataDirectory, electionMilliseconds)];
}
