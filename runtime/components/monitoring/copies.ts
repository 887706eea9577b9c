/** Finds the copies of the history among the API's objects, and describes their state. Pure. */
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import { hasCondition } from '../../kubernetes/api/objects/object-state.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { copyLabel, copyNames, namespace, type Settings } from './names.ts';

export interface Copy {
  readonly name: string;
  readonly claim: Typed<PersistentVolumeClaim>;
  /** Null until the claim has a volume. */
  readonly node: string | null;
  readonly pod: Typed<Pod> | undefined;
  readonly isReady: boolean;
}

/** @param claims those of the addon's namespace, like `pods` */
export function findCopies(
  claims: readonly Copy['claim'][],
  pods: readonly Typed<Pod>[],
  volumes: readonly Typed<PersistentVolume>[],
): readonly Copy[] {
  const live = pods.filter(
    ({ metadata, status }) =>
      !metadata.deletionTimestamp && !['Failed', 'Succeeded'].includes(status?.phase ?? ''),
  );
  return copyNames.flatMap((name) => {
    const claim = claims.find(({ metadata }) => metadata.name === name);
    if (claim === undefined) return [];
    const pod = live.find(({ metadata }) => metadata.labels?.[copyLabel] === name);
    const volume = volumes.find(({ metadata }) => metadata.name === claim.spec?.volumeName);
    const node =
      volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms?.[0]?.matchExpressions?.[0]?.values?.[0] ??
      null;
    return { name, claim, node, pod, isReady: hasCondition(pod, 'Ready') };
  });
}

export function explainCopies(copies: readonly Copy[]): readonly string[] {
  if (copies.length === 0)
    return [
      'No metrics are stored yet. That needs a node without taints that runs containers, and has the programs of the addon monitoring.',
    ];
  const effect = copies.some(({ isReady }) => isReady) ? 'The other copy answers' : 'No metrics are stored';
  return copies
    .filter(({ isReady }) => !isReady)
    .map(
      ({ name, node }) =>
        `The copy of the metrics history ${node === null ? 'has no node yet' : `on ${node} is not ready`}. ${effect}. If this lasts, see: kubectl -n ${namespace} describe pod -l ${copyLabel}=${name}`,
    );
}

/** A claim's annotation with a shortened retention. It counts only with the settings that have caused it. */
const retentionAnnotation = 'trivet/retention';
const causeOf = ({ retentionDays, maxMegabytes }: Settings): string =>
  ` of ${retentionDays} days in ${maxMegabytes} MB`;

export function retentionOf({ claim }: Copy, settings: Settings): number {
  const [, days, cause] =
    /^([1-9]\d*)(.*)/.exec(claim.metadata.annotations?.[retentionAnnotation] ?? '') ?? [];
  return cause === causeOf(settings) ? Number(days) : settings.retentionDays;
}

export function shortenedTo(days: number, settings: Settings): object {
  return { metadata: { annotations: { [retentionAnnotation]: `${days}${causeOf(settings)}` } } };
}
