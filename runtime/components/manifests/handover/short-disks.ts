/** Decides what gives way when a disk gets short during a trial. Pure. */
import type { Node, Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ReleaseRecord } from '../state/state.ts';
import type { Finding } from '../trial/observation.ts';
import { claimsOfPod } from './plan-gate.ts';
import type { Handover } from './record.ts';

/** Returns the claims that have a writer on a node with too little disk space. */
export function findShortClaims(nodes: readonly Node[], pods: readonly Pod[]): ReadonlySet<string> {
  const short = nodes
    .filter(({ status }) =>
      status?.conditions?.some((one) => one.type === 'DiskPressure' && one.status === 'True'),
    )
    .map(({ metadata }) => metadata?.name);
  return new Set(
    pods.filter(({ spec }) => spec?.nodeName && short.includes(spec.nodeName)).flatMap(claimsOfPod),
  );
}

/** The writes of a program that serves matter more than a copy that only an operator could use. */
export function withoutCopyIfShort(handover: Handover, short: ReadonlySet<string>): Handover {
  const { claim, copy, servedBy } = handover;
  const lack = 'The copy was deleted, because the disk got short.';
  return copy && servedBy && short.has(claim) ? { ...handover, copy: null, lack } : handover;
}

/** A release whose data can go back fails at once, while there is still room to start the previous one. */
export function shortageFindings(
  { data, snapshots }: ReleaseRecord,
  short: ReadonlySet<string>,
): readonly Finding[] {
  const unserved = data?.handovers.filter(({ copy, hasRun, servedBy }) => copy && hasRun && !servedBy) ?? [];
  return [...unserved.map(({ claim }) => claim), ...(snapshots?.returnsBy === 'rule' ? snapshots.claims : [])]
    .filter((claim) => short.has(claim))
    .map((claim) => ({
      subject: `PersistentVolumeClaim ${claim} (pods)`,
      severity: 'critical',
      title: `The disk of the PVC ${claim} has got short.`,
      advice: 'The release needs room for a copy of the PVC, and for what its programs add.',
      isFinal: true,
    }));
}
