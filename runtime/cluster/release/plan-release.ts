/** Decides which release of Kubernetes the cluster serves next. Pure. */
import { minorOf, newestRelease, type Release } from '../../base/kubernetes-release.ts';
import type { FeatureReport } from '../members/features.ts';
import { featureOf } from './release-record.ts';

export interface ReleaseObservation {
  readonly current: string;
  /** The setting `api.version`. */
  readonly wanted: Release | undefined;
  /** `report` is null for a member that is offline. */
  readonly members: readonly { readonly name: string; readonly report: FeatureReport | null }[];
}

export interface ReleasePlan {
  readonly release: string;
  readonly warning: string | null;
}

export function planRelease({ current, wanted, members }: ReleaseObservation): ReleasePlan {
  const stay = (warning: string | null): ReleasePlan => ({ release: current, warning });
  const target = wanted ?? newestRelease;
  if (minorOf(target) <= minorOf(current))
    return stay(wanted === undefined || wanted === current ? null : explainDowngrade(current, wanted));
  const obstacles = members.flatMap(({ name, report }) => {
    if (report === null) return `${name} is offline`;
    if (!report.features.includes(featureOf(target))) return `${name} needs an update`;
    return report.isOnTrial ? `${name} is trying a new version` : [];
  });
  const isReady = members.length > 0 && obstacles.length === 0;
  if (wanted === undefined) {
    const advice = `This cluster serves Kubernetes ${current}, and can serve ${target}: run trivet upgrade-kubernetes, or set api.version to ${current} to stay.`;
    return stay(isReady ? advice : null);
  }
  if (isReady) return { release: target, warning: null };
  return stay(
    `The switch to Kubernetes ${target} waits for all members: ${obstacles.slice(0, 5).join(', ')}.`,
  );
}

export function explainDowngrade(current: string, wanted: string): string {
  return `The cluster serves Kubernetes ${current}, and cannot return to ${wanted}: set api.version to ${current}, or restore a backup from before the switch.`;
}
