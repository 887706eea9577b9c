/**
 * The releases of Kubernetes that Trivet can serve, and the one that this process serves now. Like
 * Kubernetes' feature gates, it is global. It can rise while the agent runs, so no module may keep a value
 * that depends on it. (docs/decisions/kubernetes-releases.md)
 */
import { threadState } from './host/thread-state.ts';

/** The oldest first. */
export const releases = ['1.32', '1.36'] as const;
export type Release = (typeof releases)[number];

/** The release of Trivet 0.2.0. */
export const oldestRelease: Release = '1.32';
export const newestRelease: Release = '1.36';

/** The versions of the definitions from which the schemas are generated. */
export const fullVersions: Readonly<Record<Release, string>> = { '1.32': '1.32.3', '1.36': '1.36.4' };

const state = threadState<{ served: { release: Release; minor: number }; readonly changes: EventTarget }>(
  () => ({
    served: { release: newestRelease, minor: minorOf(newestRelease) },
    changes: new EventTarget(),
  }),
);

export function servedRelease(): Release {
  return state().served.release;
}

export function serveRelease(release: Release): void {
  state().served = { release, minor: minorOf(release) };
  state().changes.dispatchEvent(new Event('change'));
}

/** Calls the listener after each `serveRelease`, until the signal aborts. */
export function onRelease(listener: () => void, signal: AbortSignal): void {
  state().changes.addEventListener('change', listener, { signal });
}

/** Whether a change applies that Kubernetes 1.MINOR has made, or has switched on by default. */
export function since(minor: number): boolean {
  return state().served.minor >= minor;
}

/** Runs synchronous work under the rules of another release. */
export function underRelease<T>(release: Release, work: () => T): T {
  const before = state().served;
  state().served = { release, minor: minorOf(release) };
  try {
    return work();
  } finally {
    state().served = before;
  }
}

export function minorOf(release: string): number {
  return Number(release.split('.')[1]);
}
