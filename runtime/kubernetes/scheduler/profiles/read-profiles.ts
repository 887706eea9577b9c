/**
 * Turns the scheduler's settings into the filters and scores of each profile.
 * (pkg/scheduler/apis/config/v1/default_plugins.go) Pure.
 */
import {
  defaultSchedulerName,
  type PluginArguments,
  type PluginName,
  type ProfileSettings,
  type SchedulerSettings,
} from '../../../config/scheduler-schema.ts';
import { allFilters } from '../filters/all-filters.ts';
import type { Filter } from '../filters/filter.ts';
import { allScores } from '../scores/all-scores.ts';
import type { Score } from '../scores/score.ts';

export interface Profile {
  /** Pods choose the profile by this name in `spec.schedulerName`. */
  readonly name: string;
  readonly filters: readonly Filter[];
  /** Each score with its weight. */
  readonly scores: readonly (readonly [Score, number])[];
  /** Whether pods with a lower priority are removed to make room. */
  readonly preempts: boolean;
  /** 0: the percentage depends on the size of the cluster. */
  readonly percentageOfNodesToScore: number;
}

export const defaultSettings: SchedulerSettings = { percentageOfNodesToScore: 0, profiles: [] };

type Plugins = NonNullable<ProfileSettings['plugins']>;

/**
 * Returns the profiles by name. The default profile always exists, so that ordinary pods are still scheduled
 * after a user adds a custom profile.
 */
export function readProfiles(settings: SchedulerSettings): ReadonlyMap<string, Profile> {
  const profiles = [{}, ...settings.profiles].map((one) => readProfile(one, settings));
  return new Map(profiles.map((profile) => [profile.name, profile]));
}

export function readProfile(profile: ProfileSettings, settings = defaultSettings): Profile {
  const { schedulerName = defaultSchedulerName, plugins = {}, pluginConfig = [] } = profile;
  // The arguments of all plugins can be merged, because no two plugins have an argument with the same name.
  const args: PluginArguments = Object.assign({}, ...pluginConfig.map((one) => one.args));
  return {
    name: schedulerName,
    filters: allFilters(args)
      .filter(([plugin]) => isEnabled(plugins, 'filter', plugin))
      .map(([, filter]) => filter),
    scores: allScores(args)
      .filter(({ plugin }) => isEnabled(plugins, 'score', plugin))
      .map(({ plugin, score, weight, share = 1 }) => [score, share * (weightOf(plugins, plugin) ?? weight)]),
    preempts: isEnabled(plugins, 'postFilter', 'DefaultPreemption'),
    percentageOfNodesToScore: profile.percentageOfNodesToScore ?? settings.percentageOfNodesToScore,
  };
}

/**
 * An extension point overrides `multiPoint`, and `enabled` overrides `disabled`. `preFilter` and `preScore`
 * have no effect, because each filter and score prepares its own work.
 */
function isEnabled(plugins: Plugins, point: 'filter' | 'postFilter' | 'score', plugin: PluginName): boolean {
  for (const { enabled = [], disabled = [] } of [plugins[point] ?? {}, plugins.multiPoint ?? {}]) {
    if (enabled.some(({ name }) => name === plugin)) return true;
    if (disabled.some(({ name }) => name === plugin || name === '*')) return false;
  }
  return true;
}

/** As in Kubernetes, a plugin that is listed without a weight has the weight 1. Null if it is not listed. */
function weightOf({ score, multiPoint }: Plugins, plugin: PluginName): number | null {
  const listed = [...(score?.enabled ?? []), ...(multiPoint?.enabled ?? [])];
  const found = listed.find(({ name }) => name === plugin);
  return found === undefined ? null : (found.weight ?? 1);
}
