/** The answer for `trivet upgrade-kubernetes`: what the next release of Kubernetes treats more strictly. */
import { servedRelease } from '../../base/kubernetes-release.ts';

export interface UpgradeCheck {
  readonly current: string;
  readonly newest: string;
  readonly findings: readonly { readonly object: string; readonly text: string }[];
  /** The number of further findings. */
  readonly omitted: number;
}

/** This version has only one release. */
export function checkUpgrade(): UpgradeCheck {
  return { current: servedRelease, newest: servedRelease, findings: [], omitted: 0 };
}
