/** A simulated machine. The product's planner and arbiter decide, and the model of the kernel obeys. */
import { answerKernel, copyOn, peerOf } from '../../../components/storage/arbiter.ts';
import {
  mustGiveUp,
  noticeMilliseconds,
  type ObservedCopy,
  type Step,
} from '../../../components/storage/node/observed-copy.ts';
import { needsForce, planCopy } from '../../../components/storage/node/plan-copy.ts';
import type { VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { Datastore } from './datastore.ts';
import { type Disk, Kernel } from './kernel.ts';

export class Machine {
  readonly name: string;
  isOn = true;
  /** Whether the agent makes no progress. The kernel still does. */
  isHung = false;
  onlineAt = 0;
  reachesQuorum = true;
  /** When its pod began to want the volume; null if it has no pod. */
  podSince: number | null = null;
  isMounted = false;
  hasFailed = false;
  files: (NonNullable<ObservedCopy['files']> & { readonly disk: Disk }) | null = null;
  kernel: Kernel | null = null;
  readonly #store: Datastore;
  #known: VolumeRecord | null = null;
  /** The next action of the agent, when the answer to its write has arrived. */
  #rest: { run?: () => void } | null = null;
  #asked: Kernel['question'] = null;
  #sawWriterAt = 0;
  #ranAt = 0;
  #lastKnown: VolumeRecord | null = null;
  #refusals = 0;

  constructor(name: string, store: Datastore) {
    this.name = name;
    this.#store = store;
  }

  get isOnline(): boolean {
    return this.isOn && !this.isHung && this.reachesQuorum;
  }

  cutPower(): void {
    this.isOn = false;
    this.#takeDown();
    this.restartAgent();
  }

  restartAgent(): void {
    this.#known = null;
    this.#rest = null;
    this.#asked = null;
  }

  /** Runs at each tick. */
  watch(now: number): void {
    const device = this.kernel?.state();
    if (device?.isPeerPrimary || this.#known === null) this.#sawWriterAt = now;
    if (!device?.isFrozen) this.#ranAt = now;
    this.#lastKnown = this.#known ?? this.#lastKnown;
    const frozenMilliseconds = device?.isFrozen ? now - this.#ranAt : null;
    if (
      !this.isHung &&
      mustGiveUp(this.#lastKnown, frozenMilliseconds, now - this.onlineAt - noticeMilliseconds)
    )
      this.#takeDown();
    if (this.isOnline) this.onlineAt = now;
  }

  readRecord(): void {
    if (this.isOnline) this.#known = this.#store.record;
  }

  answerKernel(): void {
    const { kernel, name: node } = this;
    const { record, origin } = this.#store;
    const question = kernel?.question;
    if (!question || question === this.#asked || !this.isOnline) return;
    const next = answerKernel(question.kind, { node, record, origin, device: kernel.state() });
    if (next === null) {
      kernel.answer(false);
      return;
    }
    this.#asked = question;
    this.#store.send(record, next, (isStored) => {
      if (this.#asked !== question) return;
      this.#asked = null;
      this.#known = this.#store.record;
      if (isStored && kernel.question === question && this.kernel === kernel) kernel.answer(true);
    });
  }

  step(now: number): void {
    if (this.#known === null || this.isHung || this.kernel?.question?.promotes) return;
    if (this.#rest !== null) {
      this.#rest.run?.();
      return;
    }
    const seen = this.#observe(this.#known, now);
    const step = planCopy(seen).find(
      (one) => (this.isOnline || !('record' in one)) && !this.#isFutile(one, now),
    );
    if (step !== undefined) this.#act(step, seen);
  }

  /** The product takes each action once in a round, so a refused connection does not block later steps. */
  #isFutile({ kind }: Step, now: number): boolean {
    return kind === 'connect' && this.#refusals > 0 && now % 2_000 < 1_000;
  }

  #observe(record: VolumeRecord, now: number): ObservedCopy {
    const { name: node, files, isMounted, hasFailed, podSince } = this;
    const device = this.kernel?.state() ?? null;
    const own = copyOn(record, node);
    const isMissing = own?.state !== 'new' && own?.id !== files?.id;
    if (device?.connection === 'Connected') this.#refusals = 0;
    return {
      node,
      record,
      origin: this.#store.origin,
      device,
      files,
      isMounted,
      hasFailed,
      wantedMilliseconds: podSince === null ? null : now - podSince,
      isUsed: false,
      problem: isMissing || (this.#refusals >= 5 && own?.state !== 'current') ? 'it is unusable' : '',
      hasRightLink: this.kernel?.link === this.#linkOf(record),
      isPeerOnline: true,
      aloneMilliseconds: now - this.#sawWriterAt,
      percent: device?.connection === 'SyncTarget' ? 50 : null,
    };
  }

  #act(step: Step, seen: ObservedCopy): void {
    const { record, origin, device } = seen;
    const { kernel, files } = this;
    const actions: Record<Step['kind'], () => unknown> = {
      record: () => {},
      promote: () => this.kernel?.promote(needsForce(seen, device!)),
      makeFiles: () => {
        const isSeeded = record.phase === 'blank' || record.generation === 0;
        const disk: Disk = {
          writes: 0,
          lineage: [],
          state: isSeeded ? 'Consistent' : 'Inconsistent',
          wasPrimary: false,
        };
        this.files = { id: copyOn(record, this.name)!.id, bytes: record.wantedBytes, origin, record, disk };
      },
      removeFiles: () => Object.assign(this, { files: null, hasFailed: false }),
      saveRecord: () => Object.assign(files!, { origin, record, successors: undefined }),
      saveSuccessors: () => Object.assign(files!, { successors: record }),
      attach: () => Object.assign(this, { kernel: new Kernel(files!.disk), hasFailed: false }),
      connect: () => {
        this.#refusals = seen.hasRightLink ? this.#refusals + 1 : 0;
        kernel?.connect(this.#linkOf(record));
      },
      disconnect: () => kernel?.disconnect(),
      mount: () => Object.assign(this, { isMounted: true }),
      demote: () => {
        this.isMounted = false;
        kernel?.demote();
      },
      takeDown: () => this.#takeDown(),
      // The model's disks fail, but never change their data.
      invalidate: () => {},
      repair: () => {},
      stopPods: () => {},
      growFiles: () => {},
      growFileSystem: () => {},
    };
    if ('record' in step) this.#afterWrite(record, step.record, actions[step.kind]);
    else if (step.kind === 'attach' && this.hasFailed) this.#afterWrite(record, record, actions.attach);
    else actions[step.kind]();
  }

  #afterWrite(base: VolumeRecord, next: VolumeRecord, then: () => unknown): void {
    if (!this.isOnline) return;
    const rest: { run?: () => void } = {};
    this.#rest = rest;
    this.#store.send(base, next, (isStored) => {
      if (this.#rest === rest) this.#known = this.#store.record;
      rest.run = () => {
        this.#rest = null;
        if (isStored) then();
      };
    });
  }

  #linkOf(record: VolumeRecord): string {
    const ends = [this.name, peerOf(record, this.name)?.node].sort();
    return `${this.#store.origin} ${ends} ${record.generation}`;
  }

  #takeDown(): void {
    this.kernel?.disconnect();
    this.kernel = null;
    this.isMounted = false;
  }
}
