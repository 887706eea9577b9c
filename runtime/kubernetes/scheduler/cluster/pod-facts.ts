/** Reads from a pod what the scheduler needs to know about it. Pure. */
import type { PodObject } from '../../api/objects/object-bytes.ts';
import type { Affinity, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Labels } from '../../api/selectors/label-selector.ts';
import { type HostPort, hostPortsOf } from '../../apiserver/kinds/core/pods/host-ports.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { claimsOf } from '../../controllers/volumes/plan-protection.ts';
import { type Amounts, heldRequests } from './amounts.ts';

export interface PodFacts {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  readonly labels: Labels;
  /** The UID of the controller that created the pod, such as a ReplicaSet; '' if there is none. */
  readonly owner: string;
  readonly ownerKind: string;
  readonly isTerminating: boolean;
  /** A pod may preempt pods with a lower priority. */
  readonly priority: number;
  readonly spec: PodSpec;
  readonly affinity: Affinity;
  readonly requests: Amounts;
  /**
   * The requests of CPU and memory, with an estimate for containers that request none. Scores use these
   * amounts, so that pods without requests are spread, too.
   */
  readonly expected: Amounts;
  readonly hostPorts: readonly HostPort[];
  /** The names of the PersistentVolumeClaims that the pod uses. */
  readonly claims: readonly string[];
}

const nothing: Amounts = new Map();
/** The estimates of kube-scheduler: 0.1 CPU and 200 MB. (pkg/scheduler/util/pod_resources.go) */
const estimates: Amounts = new Map([
  ['cpu', 100],
  ['memory', 200 * 1024 * 1024],
]);

export function podFacts(object: PodObject): PodFacts {
  const { metadata, spec = { containers: [] } } = object;
  const owner = controllerOf(object);
  return {
    uid: metadata?.uid ?? '',
    name: metadata?.name ?? '',
    namespace: metadata?.namespace ?? '',
    labels: metadata?.labels ?? {},
    owner: owner?.uid ?? '',
    ownerKind: owner?.kind ?? '',
    isTerminating: metadata.deletionTimestamp !== undefined,
    priority: spec.priority ?? 0,
    spec,
    affinity: spec.affinity ?? {},
    requests: heldRequests(object, nothing),
    expected: heldRequests(object, estimates),
    hostPorts: hostPortsOf(spec),
    claims: claimsOf(object),
  };
}
