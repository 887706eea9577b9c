/** Chooses between `replicated` and `local` for a new claim without a class. Pure. */
import { hasRoom, type Machine } from '../leader/placement.ts';
import { minMembers } from './may-replicate.ts';

export interface Candidate extends Machine {
  /** Whether it runs a system image. Null until it has a Node. */
  readonly hasImage: boolean | null;
  /** A machine offers no room during the trial of its version. */
  readonly isOnTrial: boolean;
}

export interface ObservedChoice {
  readonly machines: readonly Candidate[];
  /** How many more machines a new site expects. */
  readonly awaitedMachines: number;
  readonly bytes: number;
  /** Whether the claim cannot be replicated, or need not be. */
  readonly isExempt: boolean;
  /** Whether a pod will still tell on which machines the claim is needed. */
  readonly awaitsPod: boolean;
  readonly addon: 'unset' | 'disabled' | 'starting' | 'running';
  readonly waitedMilliseconds: number;
}

/** `noRoom` is `local`, with a problem in the status. `enable` asks for the addon. */
export type ClassChoice = 'replicated' | 'local' | 'noRoom' | 'enable' | 'wait';

/** Manifests create a claim a moment before the pod that uses it. */
const podMilliseconds = 10_000;
/** A running machine that has offered no room after this time cannot keep copies. */
const offerMilliseconds = 300_000;

export function planClass(seen: ObservedChoice): ClassChoice {
  const { machines, awaitedMachines, addon, waitedMilliseconds } = seen;
  const able = machines.filter(({ isWitness, hasImage }) => !isWitness && hasImage !== false);
  const canFailOver = machines.length + awaitedMachines >= minMembers && able.length + awaitedMachines >= 2;
  // The machines of a site are mostly alike, so those that are missing count only beside a system image.
  if (seen.isExempt || addon === 'disabled' || !canFailOver || able.length === 0) return 'local';
  const isPatient = waitedMilliseconds < offerMilliseconds;
  if (!able.some(({ hasImage }) => hasImage)) return isPatient ? 'wait' : 'local';
  if (addon === 'unset') return 'enable';
  // The pod may be meant for a machine that cannot mount a replicated volume.
  const isMixed = machines.some(({ isWitness, hasImage }) => !isWitness && hasImage === false);
  if (seen.awaitsPod && (isMixed || waitedMilliseconds < podMilliseconds)) return 'wait';
  if (isMixed && able.every(({ fitsPod, hasImage }) => hasImage && !fitsPod)) return 'local';
  const choice = addon === 'running' ? chooseByRoom(seen, able) : 'noRoom';
  const isSilent = ({ isOnline, freeBytes }: Candidate) => isOnline && freeBytes === null;
  return choice === 'noRoom' && isPatient && (addon === 'starting' || able.some(isSilent)) ? 'wait' : choice;
}

/**
 * A volume can begin with one copy, and gets the other one later. So a machine that is off, on trial or still
 * joining counts for the second copy, unless its last offer was too small.
 */
function chooseByRoom({ bytes, awaitedMachines }: ObservedChoice, able: readonly Candidate[]): ClassChoice {
  const staying = able.filter(({ isLeaving }) => !isLeaving);
  // A pod that fits nowhere yet, for example because a label is missing, restricts nothing.
  const isFree = !staying.some(({ fitsPod }) => fitsPod);
  const first = staying.find((one) => hasRoom(one, bytes) && (one.fitsPod || isFree));
  const mayTakeCopy = ({ freeBytes, isOnline, isOnTrial, hasImage }: Candidate): boolean =>
    freeBytes === null ? !isOnline || isOnTrial || hasImage === null : freeBytes >= bytes;
  const hasSecond = awaitedMachines > 0 || staying.some((one) => one !== first && mayTakeCopy(one));
  return first !== undefined && hasSecond ? 'replicated' : 'noRoom';
}
