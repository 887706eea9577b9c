/** The answer for `trivet upgrade-kubernetes`: what the next version of Kubernetes treats more strictly. */
import { servedKubernetes } from '../../base/kubernetes-version.ts';

export interface UpgradeCheck {
  readonly current: string;
  readonly newest: string;
  readonly findings: readonly { readonly object: string; readonly text: string }[];
  /** The number of further findings. */
  readonly omitted: number;
}

/** This version has only one release. */
export function checkUpgrade(): UpgradeCheck {
  return { current: servedKubernetes, newest: servedKubernetes, findings: [], omitted: 0 };
}
