/**
 * Mounts a volume, and finds out which copy is damaged if that fails. The writer checks the other copy too,
 * by making DRBD read from it. `../damage.ts` decides, and the record keeps the decision.
 */
import path from 'node:path';
import type { AskHelper } from '../../../base/helper.ts';
import type { Log } from '../../../base/logging/log.ts';
import type { Damage, VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { copyOn, peerOf, withPeerOutdated } from '../arbiter.ts';
import { comparisonOf, withComparison } from '../comparison.ts';
import { damageOf, type Inspection, judgeDamage, withDamage } from '../damage.ts';
import { isComplete, isDetached, isMirrored } from '../device.ts';
import type { Drbd } from './drbd.ts';
import { findingsOf, isRepaired } from './e2fsck-findings.ts';
import type { ObservedCopy } from './observed-copy.ts';
import type { Records } from './records.ts';
import { isSound, type VolumeMount } from './volume-mount.ts';

interface CheckingNode {
  readonly name: string;
  readonly records: Pick<Records, 'change'>;
  readonly ask: AskHelper;
  readonly log: Log;
}

interface CheckedCopy {
  readonly drbd: Drbd;
  readonly mount: VolumeMount;
  readonly ownDetaches: number;
}

/** A check waits for a copy that lacks at most this much. One that lacks more is probably a new one. */
const maxAwaitedBytes = 2 ** 30;
const maxLoggedCharacters = 500;

export class CopyChecks {
  readonly #node: CheckingNode;
  readonly #name: string;
  readonly #copy: CheckedCopy;
  /** Whether this agent has outdated the other copy, and has given the volume to nobody since. */
  #hasOtherAllWrites = false;

  constructor(node: CheckingNode, name: string, copy: CheckedCopy) {
    this.#node = node;
    this.#name = name;
    this.#copy = copy;
  }

  see({ record, node, isMounted }: ObservedCopy): void {
    if (isMounted || peerOf(record, node)?.state !== 'outdated') this.#hasOtherAllWrites = false;
  }

  noteStored({ record, node, isMounted, device }: ObservedCopy, stored: VolumeRecord): void {
    const [before, after] = [record, stored].map((one) => peerOf(one, node)?.state);
    if (before === 'current' && after === 'outdated')
      this.#hasOtherAllWrites = !isMounted && !isDetached(device?.peerDisk ?? '');
  }

  /** Runs before the copies connect, because a writer that has crashed then sends all its busy areas. */
  async checkRoot({ record, node, origin }: ObservedCopy, directory: string): Promise<void> {
    const isPair = record.copies.filter(({ state }) => state === 'current').length === 2;
    const maySend = record.origin === origin && (record.writer ?? node) === node;
    const hasYielded =
      damageOf(record)?.state === 'yield' && damageOf(record)?.copy !== copyOn(record, node)?.id;
    if (record.phase !== 'formatted' || !(hasYielded || (isPair && maySend && !damageOf(record)))) return;
    if (await isSound(this.#node.ask({ operation: 'checkRoot', path: path.join(directory, 'data') }))) return;
    await this.#decide(record, (now) => {
      const [known, copy] = [damageOf(now), copyOn(now, node)?.id ?? 0];
      if (known !== null) return known.copy === copy ? known : { ...known, state: 'bothDamaged' };
      return peerOf(now, node)?.state === 'current' ? { copy, state: 'yield' } : null;
    });
  }

  async mount({ record, node, device }: ObservedCopy): Promise<void> {
    const isNew = record.phase !== 'formatted';
    const { differing, isChecked } = comparisonOf(record);
    const mustCheck = differing > 0 && !isChecked && device !== null && isMirrored(device);
    if (!mustCheck && (await this.#mount(isNew ? 'create' : 'refuse', isNew))) return;
    const inspection = await this.#inspect();
    const judge = (now: VolumeRecord) => judgeDamage(now, node, inspection);
    if (inspection.own !== '') return await this.#decide(record, judge);
    if (inspection.other) await this.#overwriteOther(record);
    else if (mustCheck) await this.#change(record, (now) => withComparison(now, { isChecked: true }));
    // An intact file system may lack the folder if no pod has used it yet.
    if (await this.#mount('create')) return;
    await this.#decide(record, (now) => ({ copy: copyOn(now, node)?.id ?? 0, state: 'repair' }));
  }

  async repair({ record, node }: ObservedCopy): Promise<void> {
    const { drbd, mount } = this.#copy;
    if (drbd.state()?.connection !== 'StandAlone') throw new Error('the other copy is still connected');
    // A restarted agent finds the volume mounted if only the record is left to do.
    const isDone =
      mount.isMounted() ||
      (await this.#whileWorking(
        async () =>
          isRepaired(await this.#runCheck(true)) &&
          (await this.#mount(record.damage?.state === 'salvage' ? 'salvage' : 'refuse')),
      ));
    const failed = { copy: copyOn(record, node)?.id ?? 0, state: 'repairFailed' } as const;
    await this.#change(record, (now) => withDamage(now, isDone ? undefined : failed));
    const outcome = isDone ? 'was repaired' : 'cannot be repaired';
    this.#node.log.warn({ volume: this.#name }, `the file system of a volume ${outcome}`);
  }

  async overwrite(): Promise<void> {
    await this.#copy.drbd.invalidate();
    await this.#node.records.change(this.#name, (now) =>
      withComparison(withDamage(now, undefined), { differing: 0, progress: null }),
    );
  }

  /** It needs nothing from the other node's agent. */
  async #overwriteOther(seen: VolumeRecord): Promise<void> {
    const { name, log } = this.#node;
    log.warn({ volume: this.#name }, 'the other copy of a volume is damaged, and gets the data of this one');
    if (!(await this.#change(seen, (now) => withPeerOutdated(now, name))))
      throw new Error('the volume has changed during its check');
    await this.#copy.drbd.invalidateOther();
    await this.#change(seen, (now) => withComparison(now, { differing: 0, progress: null }));
  }

  async #mount(ifDataMissing: 'refuse' | 'create' | 'salvage', formatIfBlank = false): Promise<boolean> {
    const { drbd, mount } = this.#copy;
    const hadAllWrites = this.#hasOtherAllWrites;
    this.#hasOtherAllWrites = false;
    const isMounted = await mount.mount(drbd.minor, { ifDataMissing, formatIfBlank });
    if (!isMounted) this.#hasOtherAllWrites = hadAllWrites;
    return isMounted;
  }

  async #inspect(): Promise<Inspection> {
    const { drbd } = this.#copy;
    const device = drbd.state();
    const hasOther = device !== null && isMirrored(device);
    const isSending = /^(WFBitMap|SyncSource|PausedSync)/.test(device?.connection ?? '');
    if (isSending && (device?.outOfSyncBytes ?? 0) <= maxAwaitedBytes)
      throw new Error('its file system has an error, and is checked when the other copy has caught up');
    // A copy that returns during the check would get this one's blocks.
    if (!hasOther) await drbd.disconnect();
    const check = async (disk: 'local' | 'remote'): Promise<string> => {
      await drbd.readFrom(disk);
      return findingsOf(await this.#whileWorking(() => this.#runCheck(false)));
    };
    const own = await check('local');
    const other = hasOther ? await check('remote').finally(() => drbd.readFrom('local')) : null;
    const after = drbd.state();
    if (hasOther && (after === null || !isMirrored(after)))
      throw new Error('the other copy has left during the check');
    const [here, there] = [own, other].map((text) => text?.slice(0, maxLoggedCharacters));
    this.#node.log.warn({ volume: this.#name, here, there }, 'the copies of a volume were checked');
    return { own, other, hasOtherAllWrites: this.#hasOtherAllWrites };
  }

  async #runCheck(repair: boolean): Promise<string> {
    const { minor } = this.#copy.drbd;
    return (await this.#node.ask({ operation: 'checkReplica', minor, repair })).text ?? '';
  }

  /** A device that fails meanwhile makes a sound file system look damaged. */
  async #whileWorking<Result>(work: () => Promise<Result>): Promise<Result> {
    const { ownDetaches, drbd } = this.#copy;
    const result = await work();
    if (this.#copy.ownDetaches !== ownDetaches || !isComplete(drbd.state()?.disk ?? ''))
      throw new Error('the disk has failed during the check of its file system');
    return result;
  }

  async #decide(seen: VolumeRecord, judge: (now: VolumeRecord) => Damage | null): Promise<void> {
    await this.#change(seen, (now) => {
      const damage = judge(now);
      if (damage === null) return null;
      this.#node.log.warn({ volume: this.#name, ...damage }, 'a copy of a volume is damaged');
      return withDamage(now, damage);
    });
  }

  /** A result applies only to the copy that was checked, and only while that copy is in charge. */
  #change(seen: VolumeRecord, change: (now: VolumeRecord) => VolumeRecord | null): Promise<boolean> {
    const { name, records } = this.#node;
    return records.change(this.#name, (now) => {
      const isSame = now.origin === seen.origin && copyOn(now, name)?.id === copyOn(seen, name)?.id;
      return isSame && (now.writer ?? name) === name ? change(now) : null;
    });
  }
}
