/** The machines and pods, as far as they matter for replicated volumes. Pure. */
import type {
  ApiObject,
  NodeObject,
  PodObject,
  VolumeObject,
} from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { hasEnded } from '../../../kubernetes/client/machinery/pod-state.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { fitOf } from '../../../kubernetes/controllers/daemon-sets/node-fit.ts';
import type { Member } from '../../../kubernetes/controllers/nodes/watch-nodes.ts';
import { holderOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { isEvacuating } from '../../nodes/evacuation-mark.ts';
import { offerOf } from '../offer.ts';
import { titleOf } from '../volume-object.ts';
import type { Machine } from './placement.ts';

export interface SiteObjects {
  readonly members: readonly Member[];
  readonly nodes: readonly NodeObject[];
  readonly pods: readonly PodObject[];
  readonly volumes: readonly VolumeObject[];
}

/** Claims are named `NAMESPACE/NAME`. */
export class StorageView {
  readonly nodes: readonly ApiObject[];
  /** Only the replicated ones. */
  readonly volumes: readonly ApiObject[];
  readonly #members: readonly Member[];
  readonly #nodeByName: ReadonlyMap<string | undefined, ApiObject>;
  readonly #byClaim: ReadonlyMap<string, ApiObject>;
  readonly #users = new Map<string, PodObject[]>();
  /** Space that nodes have been told to reserve, and still count as free. */
  readonly #promised = new Map<string, number>();

  constructor({ members, nodes, pods, volumes }: SiteObjects) {
    this.nodes = nodes;
    this.volumes = volumes.filter((volume) => recordOf(volume) !== null);
    this.#members = members;
    this.#nodeByName = new Map(nodes.map((node) => [node.metadata.name, node]));
    this.#byClaim = new Map(volumes.filter((one) => !isReleased(one)).map((one) => [titleOf(one), one]));
    for (const pod of pods.filter((one) => !hasEnded(one)))
      for (const claim of claimKeys(pod)) this.#users.set(claim, [...this.usersOf(claim), pod]);
    for (const { copies, wantedBytes } of this.volumes.flatMap((volume) => recordOf(volume) ?? []))
      for (const { node, bytes } of copies.filter(({ problem }) => problem === ''))
        this.#promised.set(node, (this.#promised.get(node) ?? 0) + wantedBytes - bytes);
  }

  isOnline(node: string): boolean {
    return this.#members.some(({ name, isOnline }) => name === node && isOnline);
  }

  /** Whether the machine answers, even if its agent does not. */
  mayRun(node: string): boolean {
    return this.#members.some((one) => one.name === node && (one.isOnline || one.isRestarting));
  }

  /** The pods that have not ended. */
  usersOf(claim: string): readonly PodObject[] {
    return this.#users.get(claim) ?? [];
  }

  volumeOf(claim: string): ApiObject | null {
    return this.#byClaim.get(claim) ?? null;
  }

  machinesFor(claim: string): readonly Machine[] {
    const [pod] = this.usersOf(claim);
    const spec = { containers: [], ...pod?.spec, nodeName: '' };
    const siblings = (pod === undefined ? [] : claimKeys(pod))
      .filter((other) => other !== claim)
      .flatMap((other) => recordOf(this.volumeOf(other))?.copies ?? []);
    return this.#members.map(({ name, isOnline, isWitness }) => {
      const node = this.#nodeByName.get(name) ?? null;
      const offer = offerOf(node);
      return {
        name,
        isOnline,
        isWitness,
        isLeaving: isEvacuating(node),
        domain: node?.metadata.labels?.['topology.kubernetes.io/zone'] ?? `node ${name}`,
        freeBytes: offer === null ? null : offer - (this.#promised.get(name) ?? 0),
        fitsPod: node !== null && fitOf(spec, node) === 'run',
        hasSibling: siblings.some((copy) => copy.node === name && copy.problem === ''),
      };
    });
  }
}

export function claimKeys(pod: PodObject): readonly string[] {
  return claimsOf(pod).map((name) => `${pod.metadata.namespace}/${name}`);
}

export function isReleased(volume: ApiObject): boolean {
  return holderOf(volume)?.state === 'released';
}

/** Returns the informers from which a leader builds its `StorageView` and chooses classes. */
export function followStorage({ informers }: ControllerContext) {
  return {
    volumes: informers.of(resources.persistentVolumes),
    claims: informers.of(resources.persistentVolumeClaims),
    classes: informers.of(resources.storageClasses),
    nodes: informers.of(resources.nodes),
    pods: informers.of(resources.pods),
  };
}
