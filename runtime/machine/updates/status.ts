/**
 * Reports the versions of the system: the running version and its slot, and the content of the other slot.
 */
import type { SystemStatus } from '../../admin/protocol.ts';
import { readBootState } from './boot-state.ts';
import { type DevicePaths, devicePaths, readDevice, readImageFacts } from './device.ts';
import { keyFingerprintOf } from './encryption.ts';
import { readBootLoaderOutcome, readOutcome } from './notes.ts';

/** Null if the running system is not a Trivet image. `problem` names what could not be read. */
export function readSystemStatus(paths: DevicePaths = devicePaths): SystemStatus | null {
  try {
    if (readImageFacts(paths) === null) return null;
    const device = readDevice(paths);
    const { name, version, architecture, target, keys, updateKey } = device.image;
    const image = {
      name,
      version,
      architecture,
      target,
      keys,
      ...(updateKey && { keyFingerprint: keyFingerprintOf(updateKey) }),
      slot: device.slot,
    };
    const lastUpdate = readOutcome(paths);
    const bootLoader = readBootLoaderOutcome(paths);
    const outcomes = { lastUpdate, ...(bootLoader === null ? {} : { bootLoader }) };
    try {
      const { running, other } = readBootState(device);
      return {
        ...image,
        state: running.state === 'trial' ? 'trial' : 'good',
        other,
        ...outcomes,
        problem: null,
      };
    } catch (error) {
      return { ...image, state: 'unknown', other: null, ...outcomes, problem: (error as Error).message };
    }
  } catch (error) {
    return { ...unknown, problem: (error as Error).message };
  }
}

const unknown: Omit<SystemStatus, 'problem'> = {
  name: 'unknown',
  version: 'unknown',
  architecture: 'unknown',
  target: 'unknown',
  keys: 'operator',
  slot: null,
  state: 'unknown',
  other: null,
  lastUpdate: null,
};
