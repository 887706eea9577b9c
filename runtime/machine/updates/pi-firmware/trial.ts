/** Begins and ends trials on a Raspberry Pi 5. Each change overwrites one sector of `config.txt`. */
import { withWritableBootPartition, writeSelection } from '../boot-partition.ts';
import type { Device } from '../device.ts';
import type { SlotSelection } from './slot-selection.ts';
import { hasFallenBack, nextBootCount, readSelection, requireNextBootCount } from './trial-state.ts';

const maxAttempts = 3;

export function beginTrial(device: Device): Promise<void> {
  return writeTrial(device, { bootCount: requireNextBootCount(device), attempt: 1 });
}

/** Keeps the firmware away from the other slot, before that slot is overwritten. */
export function cancelTrial(device: Device): Promise<void> {
  return writeTrial(device, null);
}

/**
 * Runs at each start of a good version. Records a failed trial, which would otherwise run again when the
 * counter returns to its value. If a loss of power interrupted the trial, moves it to the next restart.
 */
export async function settleTrial(device: Device): Promise<void> {
  const { good, trial } = readSelection(device);
  if (good !== device.slot || trial === null || trial === 'failed') return;
  const bootCount = nextBootCount(device);
  const isOver = bootCount === null || hasFallenBack(device, trial) || trial.attempt >= maxAttempts;
  await writeTrial(device, isOver ? 'failed' : { bootCount, attempt: trial.attempt + 1 });
}

function writeTrial(device: Device, trial: SlotSelection['trial']): Promise<void> {
  return withWritableBootPartition(device, () => writeSelection(device, { good: device.slot, trial }));
}
