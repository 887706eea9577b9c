/**
 * Fills the claims whose `dataSource` names another claim, one at a time. Runs on one node. While there are
 * none, it sends no requests.
 */

import { AdminRefusal } from '../../../admin/server.ts';
import { backoff } from '../../../base/backoff.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import type { ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { eventRecorder, type RecordEvent } from '../../../kubernetes/client/machinery/record-events.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import {
  awaitsCopy,
  cloneSourceOf,
  isBegun,
  snapshotSetOf,
  snapshotTimeOf,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { selectedNodeOf } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import {
  bytesOf,
  claimSpecOf,
  volumesFor,
  waitsForPod,
} from '../../../kubernetes/controllers/volumes/find-volume.ts';
import {
  replacementAnnotation,
  replacementIdOf,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { claimRefOf, refusal } from '../claims.ts';
import { runReplacement } from '../replace/replace-volumes.ts';
import { findClass } from '../restore/plan-size.ts';
import type { LeaderContext } from '../site.ts';
import { followingClaims } from '../site.ts';
import { uses } from '../volumes/plan-volumes.ts';
import { planCopies, requireBound } from './plan-copies.ts';

const roundMilliseconds = 2_000;
/** Each attempt may freeze the pods of the source. */
const retryMilliseconds = { first: 10_000, max: 600_000 };

interface Failure {
  readonly count: number;
  readonly dueAt: number;
  readonly sentence: string;
}

export class Clones {
  readonly #site: LeaderContext;
  readonly #tell: RecordEvent;
  /** By the UID of the claim. */
  #failures = new Map<string | undefined, Failure>();

  constructor(site: LeaderContext) {
    this.#site = site;
    const { client, clock, log } = site;
    this.#tell = eventRecorder({ client, clock, log, component: 'trivet-clones' });
  }

  warnings(): readonly string[] {
    return this.#site.signal.aborted ? [] : [...this.#failures.values()].map(({ sentence }) => sentence);
  }

  async run(): Promise<void> {
    const claims = this.#site.informers.of(resources.persistentVolumeClaims);
    const failure = 'the clones of PVCs could not be read';
    await repeat({ ...this.#site, ...followingClaims(claims), failure }, async () => {
      const all = claims.lister.all().filter((claim) => !isDeleted(claim));
      const waiting = all.filter((claim) => awaitsCopy(claim) && snapshotSetOf(claim) === '');
      const uids = new Set(waiting.map(({ metadata }) => metadata.uid));
      this.#failures = new Map([...this.#failures].filter(([uid]) => uids.has(uid)));
      for (const claim of all.filter(isHollowSnapshot))
        await perform(this.#site.client, removalOf(resources.persistentVolumeClaims, claim));
      for (const claim of waiting.filter((one) => replacementIdOf(one) === '')) await this.#try(claim);
      return waiting.length > 0 ? roundMilliseconds : undefined;
    });
  }

  async #try(claim: ClaimObject): Promise<void> {
    const { clock, signal } = this.#site;
    const { uid } = claim.metadata;
    const { count = 0, dueAt = 0 } = this.#failures.get(uid) ?? {};
    const place = clock.now() < dueAt ? null : await this.#findPlace(claim);
    if (place === null) return;
    try {
      await this.#fill(claim, place.node);
      this.#failures.delete(uid);
    } catch (error) {
      // The claim has just changed, or another node leads.
      if (signal.aborted || (error as { reason?: string }).reason === 'Conflict') return;
      const message = error instanceof AdminRefusal ? error.message : `The copy failed: ${messageOf(error)}`;
      const sentence = `The PVC ${keyOf(claim)} has no copy of ${sourceOf(claim).name} yet, so its pods wait. ${message}`;
      const pause = backoff(count, retryMilliseconds);
      this.#failures.set(uid, { count: count + 1, dueAt: clock.now() + pause, sentence });
      await this.#tell(claim, { type: 'Warning', reason: 'ProvisioningFailed', message });
    }
  }

  /** Returns null while the claim waits for a pod, or if it gets its volume in another way. */
  async #findPlace(claim: ClaimObject): Promise<{ readonly node: string | undefined } | null> {
    const { informers } = this.#site;
    const [classes, volumes, pods] = [
      informers.of(resources.storageClasses),
      informers.of(resources.persistentVolumes),
      informers.of(resources.pods),
    ];
    await Promise.all([classes.synced, volumes.synced, pods.synced]);
    const storageClass = findClass(classes.lister.all(), claim.spec?.storageClassName ?? '');
    if (storageClass === null || volumesFor(claim, volumes.lister.all()).length > 0) return null;
    const users = pods.lister.inNamespace(claim.metadata.namespace ?? '').filter((pod) => uses(pod, claim));
    const node = [...users.map((pod) => pod.spec?.nodeName), selectedNodeOf(claim)].find(Boolean);
    return node === undefined && waitsForPod(storageClass) ? null : { node };
  }

  async #fill(target: ClaimObject, node: string | undefined): Promise<void> {
    const site = this.#site;
    if (cloneSourceOf(target) === '')
      throw refusal(
        `Trivet copies only PVCs, and no ${sourceOf(target).kind}: create the PVC again with another dataSource, or with the class of a CSI driver.`,
      );
    const source = await requireBound(
      site,
      `${target.metadata.namespace}/${cloneSourceOf(target)}`,
      'create it, or create the clone again with another dataSource',
    );
    const [size, needed] = [target, source.claim].map((one) => claimSpecOf(one).resources?.requests?.storage);
    if (bytesOf(size) < bytesOf(needed))
      throw refusal(`it is smaller than its source: create it again with at least ${needed}.`);
    if (claimSpecOf(target).volumeMode === 'Block')
      throw refusal('a copy has files: create the PVC again without spec.volumeMode.');
    const { id, items, repository } = await planCopies(site, [{ source, target, node }]);
    await annotate(site.client, claimRefOf(target.metadata), { [replacementAnnotation]: id }, target);
    const message = `Copying the files of ${cloneSourceOf(target)}`;
    await this.#tell(target, { type: 'Normal', reason: 'Provisioning', message });
    const caller = { signal: this.#site.signal, emit: () => {} };
    await runReplacement(site, { id, kind: 'clone', items }, repository, caller);
  }
}

function sourceOf(claim: ClaimObject) {
  const { dataSource, dataSourceRef = dataSource } = claimSpecOf(claim);
  return { kind: dataSourceRef?.kind, name: dataSourceRef?.name };
}

/**
 * Whether a snapshot's copy was given up, or left out of a restored site. Filling it now would give it the
 * files of another time.
 */
function isHollowSnapshot(claim: ClaimObject): boolean {
  const hasFiles = snapshotTimeOf(claim) !== '' || isBegun(claim);
  return snapshotSetOf(claim) !== '' && !hasFiles && !replacementIdOf(claim) && !restoreIdOf(claim);
}
