/**
 * Says what would change for the pods of an exempt workload (`unchecked-workloads.ts`), and the step to take.
 */
import { statSync } from '../../base/host/files.ts';
import { orNull } from '../../base/or-null.ts';
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Volume,
} from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { findMisfit } from '../../kubernetes/node/admission/fit-pod.ts';
import { namesIn } from '../../kubernetes/node/container/expansion.ts';
import { memoryLimitOf } from '../../kubernetes/node/container/pod-groups.ts';
import { maxHostname, wantedHostname } from '../../kubernetes/node/pods/hosts-file.ts';
import { pageBytesOf } from '../../kubernetes/node/volumes/own-volumes.ts';
import type { StoredSite } from '../migration.ts';

interface Surroundings {
  readonly nodes: readonly Node[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  /** The pods of all other workloads. */
  readonly others: readonly Pod[];
}

/** Pods of this priority get no ceiling for their memory. */
const criticalPriority = 2_000_000_000;

export async function readSurroundings({ objects }: StoredSite): Promise<Omit<Surroundings, 'others'>> {
  return {
    nodes: (await objects('/registry/minions/')) as readonly Node[],
    claims: (await objects('/registry/persistentvolumeclaims/')) as readonly PersistentVolumeClaim[],
    volumes: (await objects('/registry/persistentvolumes/')) as readonly PersistentVolume[],
  };
}

/** Returns full sentences. The template counts if the workload has no pod at the moment. */
export function* findChanges(
  pods: readonly Pod[],
  template: Pod | null,
  around: Surroundings,
): Generator<string> {
  for (const pod of pods.length > 0 || template === null ? pods : [template]) {
    yield* ofContainers(pod);
    for (const volume of pod.spec?.volumes ?? []) yield* ofVolume(pod, volume, around);
  }
  // Only a pod that names its node bypasses the scheduler's checks.
  const nodeName = template?.spec?.nodeName;
  const node = around.nodes.find(({ metadata }) => metadata?.name === nodeName);
  const neighbours = around.others.filter(({ spec }) => spec?.nodeName === nodeName);
  const misfit = template && node ? findMisfit(template, node, neighbours) : null;
  if (misfit !== null) yield `Its next pod would be refused: ${misfit.message}. Make the pod fit that node.`;
}

function* ofContainers(pod: Pod): Generator<string> {
  const { spec = { containers: [] } } = pod;
  const isCritical =
    (spec.priority ?? 0) >= criticalPriority || spec.priorityClassName?.startsWith('system-');
  if (memoryLimitOf(spec) === 0 && !isCritical)
    yield 'Its memory would be limited when the machine runs short: set resources.requests.memory and resources.limits.memory of each container to what it needs.';
  if (wantedHostname(pod).length > maxHostname)
    yield `Its pods would be refused, because their FQDN has more than ${maxHostname} characters: remove setHostnameAsFQDN.`;
  for (const { env = [], envFrom = [], volumeMounts = [] } of [
    ...(spec.initContainers ?? []),
    ...spec.containers,
  ])
    for (const name of volumeMounts.flatMap(({ subPathExpr = '' }) => namesIn(subPathExpr))) {
      const variable = env.findLast((one) => one.name === name);
      if (variable ? !variable.value && !variable.valueFrom : envFrom.length === 0)
        yield `Its pods would be refused, because ${name} in a subPathExpr has no value: replace subPathExpr by a subPath with the directory that it uses now.`;
    }
}

function* ofVolume(pod: Pod, volume: Volume, { claims, volumes }: Surroundings): Generator<string> {
  const { name, emptyDir, ephemeral, persistentVolumeClaim } = volume;
  const {
    metadata = {},
    spec: { containers, initContainers = [], securityContext = {} } = { containers: [] },
  } = pod;
  const refused = (why: string): string => `Its pods would be refused, because the volume "${name}" ${why}.`;
  const medium = emptyDir?.medium ?? '';
  const hasPages = /^HugePages(-\d+[KMG]i)?$/.test(medium) && pageBytesOf(pod, medium) !== null;
  if (medium !== '' && medium !== 'Memory' && !hasPages)
    yield refused(`cannot have the medium "${medium}": remove the medium`);
  const claimName = persistentVolumeClaim?.claimName ?? (ephemeral && `${metadata.name}-${name}`);
  const claim = claims.find(
    (one) => one.metadata?.namespace === metadata.namespace && one.metadata?.name === claimName,
  );
  const { spec } = volumes.find((one) => one.metadata?.name === claim?.spec?.volumeName) ?? {};
  if (claim === undefined || spec === undefined) return;
  if (ephemeral && !claim.metadata?.ownerReferences?.some(({ uid }) => uid === metadata.uid))
    yield refused(
      `uses a PVC that was not created for the pod: name "${claimName}" as a persistentVolumeClaim`,
    );
  if (spec.csi !== undefined || spec.nfs !== undefined) return;
  const source = (spec.local ?? spec.hostPath)?.path;
  // The agent's sandbox hides some paths, and a disk may not be mounted yet.
  const found = source === undefined ? null : orNull(() => statSync(source));
  const isBlock = spec.volumeMode === 'Block';
  if (found && (isBlock ? !found.isBlockDevice() : spec.local !== undefined && !found.isDirectory()))
    yield refused(`has a path that does not fit its volumeMode: mount ${source} as a hostPath volume`);
  const misplaced = [...initContainers, ...containers].flatMap(
    (one): readonly { readonly name: string }[] => (isBlock ? one.volumeMounts : one.volumeDevices) ?? [],
  );
  if (misplaced.some((one) => one.name === name))
    yield refused(
      `does not fit its volumeMode: list it only in ${isBlock ? 'volumeDevices' : 'volumeMounts'}`,
    );
  const { fsGroup, fsGroupChangePolicy } = securityContext;
  const isLeftAlone = isBlock || spec.hostPath !== undefined || persistentVolumeClaim?.readOnly === true;
  if (fsGroup !== undefined && fsGroupChangePolicy === undefined && !isLeftAlone)
    yield `fsGroup would change the group and the modes of the files in the volume "${name}": to keep them, replace fsGroup by supplementalGroups: [${fsGroup}]; to accept the change, set fsGroupChangePolicy: OnRootMismatch.`;
}
