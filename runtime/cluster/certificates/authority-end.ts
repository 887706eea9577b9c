/**
 * Notices the end of the certificates of clusters whose CA was made with a fixed end in 2055. Members
 * ignore that date, but kubectl, pods and extension servers do not. Pure.
 */
import { X509Certificate } from 'node:crypto';
import { timeOf } from '../../base/clock.ts';

/** People get this long to replace the CA, and to hand out new kubeconfigs. */
const noticeMilliseconds = 365 * 86_400_000;

/** The end of the first certificate's validity, in milliseconds since 1970. */
export function endOf(pem: string): number {
  return Date.parse(new X509Certificate(pem).validTo);
}

export function endsSoon(endMilliseconds: number, nowMilliseconds: number): boolean {
  return endMilliseconds - nowMilliseconds < noticeMilliseconds;
}

/** A warning for the operator; null if the CA lasts. */
export function authorityWarning(endMilliseconds: number, nowMilliseconds: number): string | null {
  if (!endsSoon(endMilliseconds, nowMilliseconds)) return null;
  const [end, today] = [endMilliseconds, nowMilliseconds].map((time) => timeOf(time).slice(0, 10));
  return `The cluster's CA is valid only until ${end}: after that, kubectl and pods cannot use the Kubernetes API, and backups fail. If today is ${today}, run "trivet ca rotate", and create kubeconfigs again. Otherwise, correct the clocks.`;
}
