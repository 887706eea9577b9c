/** Runs on one node: provisions and repairs volumes, judges their health, and moves their pods. */

import { repeat } from '../../../base/repeat.ts';
import { growsByItself } from '../../../kubernetes/api/objects/class-marks.ts';
import type { ApiObject, ClaimObject, VolumeObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { Durations } from '../../../kubernetes/client/machinery/durations.ts';
import { nodeOf } from '../../../kubernetes/client/machinery/pod-state.ts';
import { eventRecorder, type RecordEvent } from '../../../kubernetes/client/machinery/record-events.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import type { Member } from '../../../kubernetes/controllers/nodes/watch-nodes.ts';
import {
  healthAnnotation,
  recordOf,
  replicatedProvisioner,
  type VolumeRecord,
  volumeHealthRecord,
} from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { Term } from '../../component.ts';
import { grownSize, neededAnnotation } from '../growth.ts';
import { ownClass } from '../own-class.ts';
import { originOf, titleOf, withRecord } from '../volume-object.ts';
import { healthOf } from './health.ts';
import type { Machine } from './placement.ts';
import { planClaim, requestedBytesOf, volumeNameOf, whyRefused } from './plan-claim.ts';
import { isFenced, isMisplaced, isStranded, wantsFastFailover } from './plan-pods.ts';
import { isStalled, type ObservedVolume, planVolume } from './plan-volume.ts';
import { followStorage, isReleased, StorageView } from './site.ts';
import { measureStalled, stalledAnnotation } from './stalled-times.ts';

export interface VolumesOptions {
  readonly clusterId: string;
  /** Null while no leader answers. */
  readonly members: () => readonly Member[] | null;
  readonly settings: () => { readonly enabled: boolean; readonly replaceAfterSeconds: number };
}

const roundMilliseconds = 1_000;
/** A copy that has been away briefly catches up within this time, and its pod can stay. */
const misplacedMilliseconds = 20_000;
/** Events expire, so that of a waiting claim is repeated. */
const remindMilliseconds = 600_000;

export function runVolumes(context: Term, options: VolumesOptions): void {
  const keeper = new VolumeKeeper({ ...context, ...options });
  const failure = 'the replicated volumes wait for the next round';
  void repeat({ ...context, everyMilliseconds: roundMilliseconds, failure }, () => keeper.round());
}

export class VolumeKeeper {
  readonly #context: Term & VolumesOptions;
  readonly #durations: Durations;
  readonly #tell: RecordEvent;
  readonly #informers;
  /** The resource version of the last volume that was written. */
  #written = '0';

  constructor(context: Term & VolumesOptions) {
    this.#context = context;
    this.#durations = new Durations(context.clock.now);
    this.#tell = eventRecorder({ ...context, component: replicatedProvisioner });
    this.#informers = followStorage(context);
  }

  async round(): Promise<void> {
    const { volumes, claims, nodes, pods } = this.#informers;
    await Promise.all(Object.values(this.#informers).map(({ synced }) => synced));
    const members = this.#context.members();
    if (members === null || !volumes.hasReached(this.#written)) return;
    const objects = { members, nodes: nodes.lister.all(), pods: pods.lister.all() };
    const byName = new Map<unknown, ApiObject>(volumes.lister.all().map((one) => [one.metadata.name, one]));
    const look = () => new StorageView({ ...objects, volumes: [...byName.values()] });
    let site = look();
    const users = new Set(site.volumes.flatMap((volume) => site.usersOf(titleOf(volume))));
    const tasks = [
      ...site.volumes.map((volume) => () => this.#keep(volume, site)),
      ...[...users].map((pod) => () => this.#move(pod, site)),
      ...claims.lister
        .all()
        .flatMap((claim) => (byName.has(volumeNameOf(claim)) ? [] : () => this.#provision(claim, site))),
      () => this.#makeClass(),
    ];
    const failures: unknown[] = [];
    for (const task of tasks) {
      const written = await task().catch((error: unknown) => void failures.push(error));
      if (!written) continue;
      // The next choice of a machine must know this one.
      this.#written = written.metadata.resourceVersion ?? '0';
      byName.set(written.metadata.name, written);
      site = look();
    }
    this.#durations.endRound();
    if (failures.length > 0) throw failures[0];
  }

  async #makeClass(): Promise<null> {
    if (this.#context.settings().enabled && this.#informers.classes.lister.byKey('replicated') === null)
      await perform(this.#context.client, { kind: 'create', of: resources.storageClasses, object: ownClass });
    return null;
  }

  async #keep(volume: VolumeObject, site: StorageView): Promise<ApiObject | null> {
    const record = recordOf(volume);
    if (record === null) return null;
    const copies = record.copies.map((copy) => ({
      id: copy.id,
      isStalled: isStalled(copy, site.isOnline(copy.node)),
    }));
    const stalled = measureStalled(
      volume,
      copies,
      this.#durations,
      this.#context.settings().replaceAfterSeconds,
    );
    const seen = this.#observe(volume, record, site, stalled.milliseconds);
    const next = planVolume(seen);
    const health = volumeHealthRecord.encode(healthOf({ ...seen, record: next ?? record }, titleOf(volume)));
    const notes = { [healthAnnotation]: health, [stalledAnnotation]: stalled.annotation };
    const isNoted = Object.entries(notes).every(
      ([name, text]) => (volume.metadata.annotations?.[name] ?? '') === text,
    );
    if (next === null && isNoted) return null;
    const { metadata, ...rest } = next === null ? volume : withRecord(volume, next);
    const annotations = { ...metadata.annotations, ...notes };
    const object = { ...rest, metadata: { ...metadata, annotations } };
    return await this.#context.client.update<unknown>(resources.persistentVolumes, object);
  }

  #observe(
    volume: VolumeObject,
    record: VolumeRecord,
    site: StorageView,
    stalled: ReadonlyMap<number, number>,
  ): ObservedVolume {
    const { clusterId, settings } = this.#context;
    // A newer claim may have the name of a released volume's claim.
    const title = isReleased(volume) ? '' : titleOf(volume);
    const claim = this.#informers.claims.lister.byKey(title);
    const users = site.usersOf(title).filter((pod) => nodeOf(pod) === record.writer);
    const areStranded = users.length > 0 && users.every((pod) => isStranded(pod, site));
    const machines = site.machinesFor(title);
    const isBound = claim !== null && claim.spec?.volumeName === volume.metadata.name;
    return {
      record,
      wantsFastFailover: users.length > 0 && users.every(wantsFastFailover),
      strandedMilliseconds: areStranded ? this.#durations.of(`stranded ${volume.metadata.uid}`) : 0,
      origin: originOf(clusterId, volume),
      machines,
      userNodes: site.usersOf(title).flatMap((pod) => (isDeleted(pod) ? [] : nodeOf(pod))),
      requestedBytes: isBound
        ? Math.max(requestedBytesOf(claim), ownSizeOf(claim, volume, record, machines))
        : 0,
      stalledMilliseconds: ({ id }) => stalled.get(id) ?? 0,
      replaceAfterMilliseconds: settings().replaceAfterSeconds * 1000,
    };
  }

  async #move(pod: ApiObject, site: StorageView): Promise<null> {
    const { client, clusterId } = this.#context;
    const { uid = '' } = pod.metadata;
    const ref = refIn(resources.pods, pod.metadata);
    if (isFenced(pod, site, clusterId)) {
      await perform(client, { kind: 'remove', ref, options: { uid, graceSeconds: 0 } });
      const message = `${nodeOf(pod)} is offline and can no longer write to the pod's volumes, so the pod was removed`;
      void this.#tell(pod, { type: 'Normal', reason: 'VolumeFenced', message });
    } else if (isMisplaced(pod, site, clusterId) && this.#durations.of(uid) >= misplacedMilliseconds) {
      await perform(client, { kind: 'remove', ref, options: { uid } });
      const message = `${nodeOf(pod)} has no current copy of a volume, so the pod is replaced on a node that has one`;
      void this.#tell(pod, { type: 'Normal', reason: 'VolumeElsewhere', message });
    }
    return null;
  }

  async #provision(claim: ClaimObject, site: StorageView): Promise<ApiObject | null> {
    const { clusterId, settings, client, clock, random } = this.#context;
    const storageClass = this.#informers.classes.lister.byKey(claim.spec?.storageClassName ?? '');
    if (storageClass?.provisioner !== replicatedProvisioner || !settings().enabled) return null;
    if (claim.spec?.volumeName || isDeleted(claim)) return null;
    // The binder sets this annotation when the claim has a pod, and no existing volume fits.
    const isAsked = (claim.metadata.annotations?.['volume.kubernetes.io/storage-provisioner'] ?? '') !== '';
    const result =
      whyRefused(claim, storageClass) ??
      (isAsked ? planClaim({ claim, storageClass, site, clusterId, random: random() }) : null);
    if (typeof result !== 'string')
      return result && (await client.create<unknown>(resources.persistentVolumes, result));
    if (
      this.#durations.isNew(`${claim.metadata.uid} ${Math.floor(clock.now() / remindMilliseconds)} ${result}`)
    )
      await this.#tell(claim, { type: 'Warning', reason: 'ProvisioningFailed', message: result });
    return null;
  }
}

/** Returns 0 unless the volume grows by itself, and is getting full. */
function ownSizeOf(
  claim: ClaimObject,
  volume: VolumeObject,
  record: VolumeRecord,
  machines: readonly Machine[],
): number {
  if (!growsByItself(claim)) return 0;
  const rooms = record.copies.map(({ node }) => machines.find(({ name }) => name === node)?.freeBytes ?? 0);
  const neededBytes = Number(volume.metadata.annotations?.[neededAnnotation]) || 0;
  return grownSize(record, neededBytes, Math.min(...rooms));
}
