/** Keeps the profiles up to date while the cluster's settings change. */
import { isDeepStrictEqual } from 'node:util';
import { repeat } from '../../../base/repeat.ts';
import type { SchedulerSettings } from '../../../config/scheduler-schema.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { type Profile, readProfiles } from './read-profiles.ts';

export type FollowedProfiles = ReturnType<typeof followProfiles>;

export interface ProfilesOptions extends Pick<ControllerContext, 'clock' | 'signal'> {
  /** Returns the settings in force. */
  readonly settings: () => SchedulerSettings;
  readonly onChange: () => void;
}

/** The settings are polled at this interval, because this module is not notified of changes. */
const everyMilliseconds = 2_000;

export function followProfiles({ settings, onChange, clock, signal }: ProfilesOptions) {
  let known = settings();
  let profiles = readProfiles(known);
  const refresh = (): void => {
    const before = known;
    known = settings();
    if (isDeepStrictEqual(before, known)) return;
    profiles = readProfiles(known);
    onChange();
  };
  void repeat({ clock, signal, everyMilliseconds }, refresh);
  return {
    /** The profile for pods with this `spec.schedulerName`; null if the name belongs to another scheduler. */
    named: (name: string): Profile | null => profiles.get(name) ?? null,
    /** Reads the settings now, and calls `onChange` if they have changed. */
    refresh,
  };
}
