/**
 * Keeps pods away from each run of containerd until it is checked, and carries out the steps of
 * `plan-repair.ts` if it fails. Needs neither the API nor a registry.
 */
import { existsSync, rmSync, statfsSync, statSync } from 'node:fs';
import path from 'node:path';
import { backoff } from '../../../base/backoff.ts';
import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import type { NodeContext } from '../context.ts';
import { withClient } from '../engine/containerd-api.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { CriError } from '../engine/cri-error.ts';
import { registerImages } from '../engine/register-images.ts';
import { listingOf, type RootImage, readRootImages } from '../engine/root-images.ts';
import { Semaphore } from '../pods/semaphore.ts';
import { type CheckContext, checkEngine, dropLayers, importAwaited, readLayers } from './engine-check.ts';
import {
  hasRunningContainers,
  killEngine,
  type OwnEngine,
  readOwnEngine,
  requestDiscard,
} from './engine-files.ts';
import { catalogDirectory, ImageCatalog } from './image-catalog.ts';
import type { ImageRecord } from './image-record.ts';
import { type EngineFailure, planRepair } from './plan-repair.ts';
import { RepairReports } from './repair-reports.ts';

export interface EngineGuardOptions extends Pick<NodeContext, 'clock' | 'log' | 'signal'> {
  readonly cri: CriClient;
  readonly socket: string;
  /** containerd's directory in memory. */
  readonly state: string;
  /** The directory of the root file system that contains container images. */
  readonly images: string;
  readonly dataDirectory: string;
  /** Default: the site has no images. */
  readonly isLoaded?: CheckContext['isLoaded'];
  /** Default: `killEngine`. */
  readonly restart?: (engine: OwnEngine) => Promise<void>;
}

const watchMilliseconds = 5_000;
const upkeepMilliseconds = 300_000;
const retryPauses = { first: 25, max: 1_000, growth: 'linear' } as const;
const minFreeBytes = 16 * 2 ** 20;
const maxReasonLength = 200;

export class EngineGuard {
  readonly reports: RepairReports;
  readonly #options: EngineGuardOptions;
  /** Opened when containerd has started, because only then its disk is known. */
  #catalog: ImageCatalog | null = null;
  #rootImages: readonly RootImage[] = [];
  #listing: string | null = null;
  readonly #catalogLock = new Semaphore(1);
  readonly #readingLock = new Semaphore(1);
  readonly #warned = new Set<string>();
  #checkedRun: string | null = null;
  #checking: Promise<void> | null = null;
  #failure = '';
  #problem = '';
  #failingSince: { readonly starts: number; readonly ms: number } | null = null;
  /** The images from before the boot whose content has not been read yet. */
  #suspects: readonly ImageRecord[] = [];
  #damagedLayers: ReadonlySet<string> = new Set();

  constructor(options: EngineGuardOptions) {
    const { dataDirectory, clock, log } = options;
    this.#options = options;
    this.reports = new RepairReports(path.join(dataDirectory, 'engine-repairs.json'), clock, log);
    void this.#repeat(watchMilliseconds, () => this.usable());
    void this.#repeat(upkeepMilliseconds, () => this.recordImages());
  }

  /** The error of the last check; '' after a successful one. */
  get failure(): string {
    return this.#failure;
  }

  /** Returns full sentences for `trivet status`. */
  warnings(): readonly string[] {
    return [...(this.#problem === '' ? [] : [this.#problem]), ...this.reports.warnings()];
  }

  /** Resolves when the current run of containerd is checked, or when the signal is aborted. */
  async usable(): Promise<void> {
    if (this.#checking === null && this.#checkedRun === this.#run()) return;
    this.#checking ??= this.#checkUntilUsable().finally(() => {
      this.#checking = null;
    });
    await this.#checking;
  }

  /** Resolves when the catalog has containerd's images. Their checksums follow. Never rejects. */
  async recordImages(): Promise<void> {
    const warn = (error: unknown): void => this.#warn('images could not be recorded or verified', error);
    await this.usable();
    const context = this.#context();
    if (context === null || this.#options.signal.aborted) return;
    const follow = async (): Promise<void> => {
      await withClient(context.socket, (api) => context.catalog.follow(api, context.engine));
      // A full disk may have interrupted an import.
      await importAwaited(context);
    };
    await this.#catalogLock.take(follow).catch(warn);
    this.#readingLock.take(() => this.#readLayers(context)).catch(warn);
  }

  /** Also waits for the checksums, without which a layer counts as damaged after a boot. Never rejects. */
  async secureImages(): Promise<void> {
    await this.recordImages();
    await this.#readingLock.take(async () => {});
  }

  async #readLayers(context: CheckContext): Promise<void> {
    const damaged = await readLayers(context, this.#suspects);
    this.#suspects = [];
    if (damaged.size === 0) return;
    await this.usable();
    [this.#damagedLayers, this.#checkedRun] = [damaged, null];
    await this.usable();
  }

  async #checkUntilUsable(): Promise<void> {
    const { clock, signal } = this.#options;
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      const [run, context] = [this.#run(), this.#context()];
      const isUsable = await this.#catalogLock
        .take(() => this.#check(context))
        .catch(
          (error: unknown) =>
            !signal.aborted && run === this.#run() && this.#onFailure(context?.engine, error),
        )
        .catch((error: unknown) => this.#warn('a repair of the engine failed', error));
      if (isUsable === true && run === this.#run()) {
        [this.#checkedRun, this.#failingSince, this.#problem] = [run, null, ''];
        this.#failure = '';
        this.#warned.clear();
        return void this.recordImages().catch(() => {});
      }
      const wait = backoff(attempt - 1, retryPauses);
      await pause(clock, wait, signal);
    }
  }

  async #check(context: CheckContext | null): Promise<boolean> {
    const { cri, socket, restart = killEngine } = this.#options;
    await cri.version({});
    // The script may have started containerd only now.
    if (context?.engine.starts !== this.#context()?.engine.starts) return false;
    if (context === null) return await registerImages(socket, this.#rootImages).then(() => true);
    const { engine } = context;
    const isAfterBoot = existsSync(engine.uncheckedMark);
    if (!existsSync(engine.discardedMark)) await dropLayers(context, this.#damagedLayers);
    this.#damagedLayers = new Set();
    if ((await checkEngine(context)) === 'restart') {
      await restart(engine);
      return false;
    }
    // The engine has recovered before its next start could discard the data.
    rmSync(engine.discardRequest, { force: true });
    if (isAfterBoot) this.#suspects = context.catalog.all().filter(({ checksums }) => checksums?.length);
    return true;
  }

  /** Returns whether pods may use the engine in spite of the error. */
  async #onFailure(engine: OwnEngine | undefined, error: unknown): Promise<boolean> {
    const { state, clock, restart = killEngine } = this.#options;
    const why = messageOf(error).replace(/\p{C}/gu, ' ').slice(0, maxReasonLength);
    const kind = kindOf(error);
    this.#failure = why;
    this.#failingSince ??= engine === undefined ? null : { starts: engine.starts, ms: clock.now() };
    const restarts = (engine?.starts ?? 0) - (this.#failingSince?.starts ?? 0);
    if (kind !== 'absent' || restarts > 1)
      this.#problem = `The container engine does not work (${why}). See: trivet logs containerd`;
    if (engine === undefined || this.#failingSince === null) return false;
    const { bavail, bsize } = statfsSync(engine.root);
    const step = planRepair({
      kind,
      restarts,
      failingMilliseconds: clock.now() - this.#failingSince.ms,
      hasRunningContainers: hasRunningContainers(state),
      isDiskFull: bavail * bsize < minFreeBytes,
      isDiscarded: existsSync(engine.discardedMark),
    });
    if (step === 'wait' || (kind === 'absent' && existsSync(engine.discardRequest))) return false;
    this.#warn(`the container engine has failed its check (next step: ${step})`, why);
    if (step === 'tolerate') {
      // Pods need at least an engine that answers, and the image of their sandboxes.
      await this.#options.cri.version({});
      await registerImages(this.#options.socket, this.#rootImages).catch(() => {});
      return true;
    }
    if (step === 'discard')
      requestDiscard(engine, kind === 'absent' ? 'containerd crashed at each start' : why);
    if (kind !== 'absent') await restart(engine);
    return false;
  }

  #followRootImages(): void {
    const { images: directory, log } = this.#options;
    const listing = listingOf(directory);
    if (listing === this.#listing) return;
    const { images, problems } = readRootImages(directory);
    for (const problem of problems) log.error(`a container image of the system cannot be used: ${problem}`);
    [this.#rootImages, this.#listing] = [images, listing];
  }

  /**
   * Identifies a run of containerd, and the system's images. Without the script's count, containerd's socket
   * serves: each start makes one.
   */
  #run(): string {
    this.#followRootImages();
    const socket = statSync(this.#options.socket, { throwIfNoEntry: false });
    return `${this.#listing} ${readOwnEngine(this.#options.state)?.starts ?? `${socket?.ino} ${socket?.ctimeMs}`}`;
  }

  /** Null if the engine is not Trivet's own. */
  #context(): CheckContext | null {
    const { socket, cri, state, dataDirectory, isLoaded = async () => false } = this.#options;
    const engine = readOwnEngine(state);
    if (engine === null) return null;
    this.#catalog ??= new ImageCatalog(catalogDirectory(dataDirectory, engine.root));
    const report = (message: string): void => this.reports.add(message);
    return { socket, cri, engine, catalog: this.#catalog, rootImages: this.#rootImages, isLoaded, report };
  }

  /** Logs each message only once until the next successful check, because failed steps are repeated. */
  #warn(message: string, error: unknown): void {
    const { log, signal } = this.#options;
    if (!signal.aborted && !this.#warned.has(message)) log.warn({ error: messageOf(error) }, message);
    this.#warned.add(message);
  }

  async #repeat(milliseconds: number, run: () => Promise<void>): Promise<void> {
    const { clock, signal } = this.#options;
    await repeat({ clock, signal, everyMilliseconds: milliseconds }, () =>
      run().catch((error: unknown) => this.#warn('the engine was not checked', error)),
    );
  }
}

function kindOf(error: unknown): EngineFailure['kind'] {
  if (/no space left|too many open files|memory/.test(messageOf(error))) return 'shortage';
  if (!(error instanceof CriError)) return 'faulty';
  if (error.code === 'dataLoss') return 'lost';
  const isStarting = /not initialized yet|Connection dropped|RST_STREAM/.test(error.message);
  return isStarting || ['unavailable', 'cancelled', 'deadlineExceeded'].includes(error.code)
    ? 'absent'
    : 'faulty';
}
