/** Formats the versions of the system for `trivet status` and `trivet update status`. */
import type { SystemStatus } from '../admin/protocol.ts';

const runningStates: Readonly<Record<SystemStatus['state'], string>> = {
  good: 'good',
  trial: 'on trial',
  unknown: 'unknown whether it has passed its trial',
};
const otherStates = {
  empty: 'empty',
  good: 'good, kept for a rollback',
  staged: 'installed, starts only in its turn of a rollout',
  trial: 'to be tried at the next start',
  failed: 'failed its trial, or was rolled back',
} as const;

export function formatSystem(system: SystemStatus): readonly string[] {
  const { name, version, slot, state, other, lastUpdate, bootLoader, problem } = system;
  const keys = system.keys === 'development' ? ', development keys' : '';
  return [
    `system:    ${name} ${version}, slot ${slot ?? '?'}, ${runningStates[state]}${keys}`,
    ...(other === null
      ? []
      : [`slot ${other.slot}:    ${[other.version, otherStates[other.state]].filter(Boolean).join(', ')}`]),
    ...(other?.failure ? [`trial:     ${other.failure.reason}`] : []),
    ...(lastUpdate === null ? [] : [`update:    ${lastUpdate.message}`]),
    ...(bootLoader === undefined ? [] : [`loader:    ${bootLoader.message}`]),
    ...(problem === null ? [] : [`problem:   ${problem}`]),
  ];
}
