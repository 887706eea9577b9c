/** Looks after this node's copy of one volume: observes, plans and acts, one step at a time. */
import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { within } from '../../../base/within.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import { recordOf, type VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { VolumeNotReady } from '../../../kubernetes/node/volumes/volume-driver.ts';
import { copyOn, peerOf } from '../arbiter.ts';
import { whyDamaged } from '../damage.ts';
import { type Device, isComplete, isMirrored } from '../device.ts';
import { originOf } from '../volume-object.ts';
import { CopyActor, type StorageNode } from './copy-actor.ts';
import { explainWait } from './explain-wait.ts';
import { mustGiveUp, noticeMilliseconds, type ObservedCopy, type Step } from './observed-copy.ts';
import { planCopy } from './plan-copy.ts';
import { StepFailures } from './step-failures.ts';

const openMilliseconds = 15_000;
const pollMilliseconds = 200;
/** A volume stays wanted for this long after a failed `open`, because its pod will try again. */
const lingerMilliseconds = 15_000;
/** At shutdown, the agent waits this long for a file system to write its cache. */
const unmountMilliseconds = 5_000;
/** Each repair kills the volume's pods, so a file system that keeps failing is repaired only this often. */
const repairMilliseconds = 600_000;
const endingSteps: readonly (Step['kind'] | null)[] = ['demote', 'takeDown', 'stopPods'];

export class Replica {
  readonly name: string;
  readonly actor: CopyActor;
  readonly #node: StorageNode;
  readonly #failures: StepFailures;
  readonly #holders = new Set<string>();
  /** The value of `ownDetaches` when each holder first got the volume. */
  readonly #detachesAtOpen = new Map<string, number>();
  #hadQuorumAt: number;
  #wantedSince = 0;
  #wantedUntil = Number.NEGATIVE_INFINITY;
  #work: Promise<void> | null = null;
  #step: Step['kind'] | null = null;
  #isAborting = false;
  #hasEnded = false;
  #repairedAt = Number.NEGATIVE_INFINITY;

  constructor(node: StorageNode, name: string, minor: number) {
    this.name = name;
    this.actor = new CopyActor(node, name, minor);
    this.#node = node;
    this.#hadQuorumAt = node.clock.now();
    this.#failures = new StepFailures(node.clock.now);
  }

  /** The running steps; null if there are none. */
  get work(): Promise<void> | null {
    return this.#work;
  }

  /** Called every second, and after each change of the record. */
  look(): void {
    const { clock, records, hasQuorum } = this.#node;
    this.#readDevice();
    // An agent that has stood still was offline too, and has had no chance to miss its quorum.
    const withoutQuorum = clock.now() - this.#hadQuorumAt - (hasQuorum() ? noticeMilliseconds : 0);
    if (hasQuorum()) this.#hadQuorumAt = clock.now();
    const { frozenMilliseconds } = this.actor.history.facts();
    if (mustGiveUp(recordOf(records.known(this.name)), frozenMilliseconds, withoutQuorum))
      void this.#giveUp();
    this.#work ??= this.#takeSteps().finally(() => {
      this.#work = null;
    });
  }

  /** @throws VolumeNotReady */
  async open(holder: string): Promise<string> {
    const { clock, signal, records } = this.#node;
    if (!this.#isWanted()) this.#wantedSince = clock.now();
    this.#holders.add(holder);
    try {
      for (const end = clock.now() + openMilliseconds; clock.now() < end && !signal.aborted;) {
        if (this.#isReady()) {
          if (!this.#detachesAtOpen.has(holder)) this.#detachesAtOpen.set(holder, this.actor.ownDetaches);
          return this.actor.mount.dataDirectory();
        }
        this.look();
        await pause(clock, pollMilliseconds, signal);
      }
      throw new VolumeNotReady(this.problem() || explainWait(this.#node, records.known(this.name)));
    } catch (error) {
      this.#wantedUntil = clock.now() + lingerMilliseconds;
      this.#holders.delete(holder);
      throw error;
    }
  }

  close(holder: string): void {
    this.#holders.delete(holder);
    this.#detachesAtOpen.delete(holder);
  }

  hasStayedOpen(holder: string): boolean {
    return this.#detachesAtOpen.get(holder) === this.actor.ownDetaches;
  }

  /** Rejects unless the copies are mirrored, because only then must they be equal. */
  async checksums(first: number, count: number): Promise<string> {
    const requireMirror = (): void => {
      const device = this.actor.drbd.state();
      if (device === null || !isMirrored(device)) throw new Error('The copies are not connected.');
    };
    requireMirror();
    const checksums = await this.actor.drbd.checksums(first, count);
    requireMirror();
    return checksums;
  }

  /** A lasting failure that the record does not show; otherwise ''. */
  problem(): string {
    if (this.#hasErrors()) return 'its file system has an error, and is read-only until its next repair';
    return this.#failures.lasting(
      'promote',
      'mount',
      'repair',
      'stopPods',
      'invalidate',
      'demote',
      'takeDown',
      'disconnect',
      'saveRecord',
      'saveSuccessors',
      'growFiles',
      'growFileSystem',
    );
  }

  /** Takes no further step, so that a successor never acts beside it. If `cleanUp` fails, it goes on. */
  async end(cleanUp: () => Promise<void>): Promise<void> {
    this.#hasEnded = true;
    try {
      await this.#work;
      await cleanUp();
    } catch (error) {
      this.#hasEnded = false;
      throw error;
    }
  }

  async shutDown(): Promise<void> {
    const { actor } = this;
    if (this.#readDevice()?.isPrimary) await within(unmountMilliseconds, actor.demote());
    // Taking a writer down would drop its cache. So would taking its peer down, if the quorum is gone too.
    // The script `stop-replicas` has more time than the agent.
    const device = this.#readDevice();
    if (!device?.isPrimary && !device?.isPeerPrimary) await actor.takeDown();
  }

  #hasErrors(): boolean {
    return this.actor.mount.hasErrors(this.actor.drbd.minor);
  }

  #isWanted(): boolean {
    return this.#holders.size > 0 || this.#node.clock.now() < this.#wantedUntil;
  }

  #isReady(): boolean {
    if (this.#isAborting || endingSteps.includes(this.#step)) return false;
    const device = this.#readDevice();
    return device !== null && isComplete(device.disk) && !device.isFrozen && this.actor.mount.isMounted();
  }

  #readDevice(): Device | null {
    const { drbd, history, folder } = this.actor;
    const device = drbd.state();
    history.see(device, folder.read()?.bytes ?? 1);
    return device;
  }

  async #giveUp(): Promise<void> {
    if (this.#isAborting) return;
    const { log } = this.#node;
    this.#isAborting = true;
    log.warn({ volume: this.name }, 'a volume has neither its other copy nor a permit: killing its pods');
    await this.actor
      .abort()
      .catch((error: unknown) =>
        log.warn({ volume: this.name, error: messageOf(error) }, 'the volume could not be stopped yet'),
      );
    this.#isAborting = false;
  }

  async #takeSteps(): Promise<void> {
    const { records, links, signal } = this.#node;
    /** An action that has no effect must not be repeated without a pause. */
    const taken = new Set<Step['kind']>();
    while (!signal.aborted && !this.#isAborting && !this.#hasEnded && links.isReady) {
      const volume = records.known(this.name);
      const record = recordOf(volume);
      if (volume === null || record?.minor !== this.actor.drbd.minor) return;
      const seen = this.#observe(volume, record);
      this.actor.checks.see(seen);
      const step = this.#failures.due(planCopy(seen)).find(({ kind }) => !taken.has(kind));
      if (step === undefined) return;
      if (step.kind !== 'record') taken.add(step.kind);
      await this.#take(step, seen, volume);
    }
  }

  async #take(step: Step, seen: ObservedCopy, volume: ApiObject): Promise<void> {
    const { log } = this.#node;
    const fields = { volume: this.name, step: step.kind, ...('why' in step && { why: step.why }) };
    this.#step = step.kind;
    if (!this.#failures.has(step.kind)) log.info(fields, 'a replicated volume tries a step');
    try {
      await this.actor.act(step, seen, volume);
      this.#failures.forget(step.kind);
      if (step.kind === 'stopPods' && seen.needsRepair) {
        this.#repairedAt = this.#node.clock.now();
        log.warn(fields, 'the file system of a volume has an error: its pods restart after a repair');
      }
    } catch (error) {
      const message = messageOf(error).replaceAll(/\s+/g, ' ');
      if (this.#failures.add(step.kind, message, error instanceof ApiError))
        log.warn({ ...fields, error: message }, 'a step of a replicated volume has failed, and is repeated');
    }
    this.#step = null;
  }

  #observe(volume: ApiObject, record: VolumeRecord): ObservedCopy {
    const { name: node, clusterId, links, isOnline, clock } = this.#node;
    const { drbd, folder, mount, history } = this.actor;
    const device = this.#readDevice();
    const link = drbd.link();
    return {
      ...history.facts(),
      node,
      record,
      device,
      origin: originOf(clusterId, volume),
      files: folder.read(),
      isMounted: device?.isPrimary === true && mount.isMounted(),
      needsRepair:
        device?.isPrimary === true &&
        clock.now() - this.#repairedAt >= repairMilliseconds &&
        this.#hasErrors(),
      isUsed: record.writer === node && mount.isUsed(),
      wantedMilliseconds: this.#isWanted() ? clock.now() - this.#wantedSince : null,
      problem: this.#whyUnusable(record),
      hasRightLink: link !== null && link.join() === links.of(this.name, record)?.join(),
      isClone: folder.isCloneOf(peerOf(record, node)),
      isPeerOnline: isOnline(peerOf(record, node)?.node ?? node),
    };
  }

  #whyUnusable(record: VolumeRecord): string {
    const { folder, history } = this.actor;
    const { id, state } = copyOn(record, this.#node.name) ?? {};
    if (state !== 'new' && folder.read()?.id !== id) return folder.explainMissing();
    return (
      this.#failures.lasting('makeFiles', 'removeFiles', 'attach') ||
      whyDamaged(record, this.#node.name) ||
      (state === 'current' ? '' : history.verdict())
    );
  }
}
