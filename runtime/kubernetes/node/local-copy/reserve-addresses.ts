/**
 * Lets pods keep their addresses across a restart of the machine. Without a quorum, other nodes learn no new
 * addresses, and would send a Service's connections to whichever pod has the old one.
 * The network plugin reads these entries (`image/builder/native/source/cni/addresses.h`).
 */
import { mkdirSync, symlinkSync } from 'node:fs';
import { isIP } from 'node:net';
import path from 'node:path';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isFinal } from '../plan/phase.ts';

/**
 * Call this before the first sandbox starts. An address that was used since the machine started stays as it
 * is. @throws the file system's error
 */
export function reserveAddresses(directory: string, pods: readonly Pod[]): void {
  mkdirSync(directory, { recursive: true });
  for (const { metadata, spec, status: { podIP = '', phase } = {} } of pods) {
    if (isIP(podIP) === 0 || spec?.hostNetwork || isFinal(phase)) continue;
    try {
      symlinkSync(`=${metadata?.uid}`, path.join(directory, podIP));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}
