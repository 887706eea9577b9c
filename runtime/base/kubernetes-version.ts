/** The one version of Kubernetes that Trivet serves. (docs/decisions/kubernetes.md) Pure. */

export const servedKubernetes = '1.36';

/** The version of the definitions from which the schemas are generated. */
export const fullVersion = '1.36.4';

export function minorOf(release: string): number {
  return Number(release.split('.')[1]);
}

/** Returns why `api.version` cannot have this value, and the step to take; null if it can. */
export function explainEndedKubernetes(wanted: string | number | undefined): string | null {
  if (wanted === undefined || !(minorOf(String(wanted)) < minorOf(servedKubernetes))) return null;
  return `Trivet serves only Kubernetes ${servedKubernetes}, not ${wanted}: remove api.version, or set it to ${servedKubernetes}. If a site still serves ${wanted}, run trivet upgrade-kubernetes there before you update it.`;
}
