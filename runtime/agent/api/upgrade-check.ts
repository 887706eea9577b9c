/** The answer for `trivet upgrade-kubernetes`: what the next release of Kubernetes treats more strictly. */
import { servedRelease } from '../../base/kubernetes-release.ts';

export interface UpgradeCheck {
  readonly current: string;
  readonly newest: string;
  readonly findings: readonly { readonly object: string; readonly text: string }[];
  /** The number of further findings. */
  readonly omitted: number;
}

declare module '../../admin/methods.ts' {
  interface AdminMethods {
    'kubernetes.check': { params: Empty; result: UpgradeCheck };
  }
}

/** This version has only one release. */
export function checkUpgrade(): UpgradeCheck {
  return { current: servedRelease, newest: servedRelease, findings: [], omitted: 0 };
}
