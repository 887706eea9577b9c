/**
 * A blank machine installs the cluster's version before it joins (`cluster/enrolment/update-exchange.md`). If
 * it cannot, it still asks to join, and the cluster decides whether its protocol is enough.
 */
import type { SystemStatus } from '../../../admin/protocol.ts';
import { messageOf } from '../../../base/message-of.ts';
import { compareVersions } from '../../../base/version-order.ts';
import type {
  AskForUpdate,
  UpdateAnswer,
  UpdateRequest,
} from '../../../cluster/enrolment/update-exchange.ts';
import type { ComponentContext } from '../../component.ts';
import { hasFailed } from '../../nodes/system-facts.ts';
import type { OpenBytes } from '../download.ts';

export type OfferedVersion = NonNullable<UpdateAnswer['update']> & { readonly roots: readonly string[] };

export interface BlankMachine extends Pick<ComponentContext, 'clock' | 'log'> {
  readonly readSystem: () => SystemStatus | null;
  /** The number of the root document in the image; 0 if it has none. */
  readonly root: number;
  /** Whether the running version passes its trial only as a member. */
  readonly wasMember: () => boolean;
  /** Returns the path of the complete file. Keeps the bytes of an interrupted download. */
  readonly download: (offered: OfferedVersion, openBytes: OpenBytes) => Promise<string>;
  /** Installs the file as root, which checks its signature, and restarts. */
  readonly install: (file: string, offered: OfferedVersion) => Promise<void>;
}

/** A machine asks to join after this time without a new byte, and after this time in a trial. */
const patienceMilliseconds = 600_000;
/** A machine that is still blank tries a failed download or installation again after this time. */
const retryMilliseconds = 3_600_000;
const maxAskedMembers = 9;

export class BlankUpdate {
  readonly #machine: BlankMachine;
  readonly #startedAtMilliseconds: number;
  #progressAtMilliseconds: number | null = null;
  /** The version that is being downloaded or installed. */
  #working: string | null = null;
  /** Whether the last download has ended because no member sent more. */
  #isInterrupted = false;
  #failure: { readonly version: string; readonly text: string; readonly atMilliseconds: number } | null =
    null;

  constructor(machine: BlankMachine) {
    this.#machine = machine;
    this.#startedAtMilliseconds = machine.clock.now();
  }

  /** See `FormingOptions.updateFirst`. The download goes on between two calls. */
  async step(members: readonly AskForUpdate[]): Promise<{ isWaiting: boolean; text: string }> {
    const { readSystem, wasMember, root, clock } = this.#machine;
    const system = readSystem();
    const wait = (text: string) => ({ isWaiting: true, text });
    const join = (text = '') => ({ isWaiting: false, text });
    const working = (version: string) => wait(`Installing the cluster’s version ${version} before joining.`);
    if (this.#working !== null) return working(this.#working);
    // A fallback after joining would give the cluster's data to the older version.
    if (system?.state === 'trial' && !wasMember() && this.#isPatient(this.#startedAtMilliseconds))
      return wait(`Version ${system.version} is on trial. This machine joins after it.`);
    if (system?.state !== 'good') return join();
    const { name, architecture, target, version, keyFingerprint } = system;
    const image = { name, architecture, target, version, keyFingerprint, root };
    const offers = await findOffers(members.slice(0, maxAskedMembers), image);
    const offered = offers[0]?.offered;
    if (offered === undefined) return join();
    if (hasFailed(system, offered.version))
      return join(`The cluster’s version ${offered.version} has failed its trial on this machine.`);
    const failure = this.#failure;
    if (failure?.version === offered.version && clock.now() - failure.atMilliseconds < retryMilliseconds)
      return join(failure.text);
    const asks = offers.filter((one) => one.offered.sha256 === offered.sha256).map(({ ask }) => ask);
    this.#working = offered.version;
    void this.#update(offered, (offset) => Promise.resolve(this.#bytesOf(asks, image, offered, offset)));
    return working(offered.version);
  }

  async #update(offered: OfferedVersion, openBytes: OpenBytes): Promise<void> {
    const { download, install, clock, log } = this.#machine;
    const { version } = offered;
    this.#progressAtMilliseconds ??= clock.now();
    const fail = (reason: string): void => {
      const text = `The cluster’s version ${version} could not be installed. ${reason}`;
      log.warn(text);
      this.#failure = { version, text, atMilliseconds: clock.now() };
      this.#progressAtMilliseconds = null;
      this.#working = null;
    };
    this.#isInterrupted = false;
    try {
      await install(await download(offered, openBytes), offered);
      clock.after(patienceMilliseconds, () => fail('The machine has not restarted.'));
    } catch (error) {
      if (this.#isInterrupted && this.#isPatient(this.#progressAtMilliseconds ?? 0)) this.#working = null;
      else fail(messageOf(error));
    }
  }

  /** Goes on with the next member when one is busy or silent. */
  async *#bytesOf(
    asks: readonly AskForUpdate[],
    image: UpdateRequest['image'],
    { sha256, sizeBytes }: OfferedVersion,
    from: number,
  ): AsyncGenerator<Uint8Array> {
    let offset = from;
    for (const ask of asks)
      while (offset < sizeBytes) {
        const bytes = (await ask({ image, read: { sha256, offset } }).catch(() => null))?.bytes;
        if (!bytes?.length) break;
        offset += bytes.length;
        this.#progressAtMilliseconds = this.#machine.clock.now();
        yield bytes;
      }
    this.#isInterrupted = offset < sizeBytes;
  }

  #isPatient(sinceMilliseconds: number): boolean {
    return this.#machine.clock.now() - sinceMilliseconds < patienceMilliseconds;
  }
}

/** Returns the highest version first. An error counts as no offer. */
async function findOffers(members: readonly AskForUpdate[], image: UpdateRequest['image']) {
  const offers = await Promise.all(
    members.map(async (ask) => {
      const { update, roots = [] } = (await ask({ image }).catch(() => null)) ?? {};
      const isNewer = update && compareVersions(update.version, image.version) > 0;
      return isNewer ? [{ ask, offered: { ...update, roots } }] : [];
    }),
  );
  return offers.flat().sort((a, b) => compareVersions(b.offered.version, a.offered.version));
}
