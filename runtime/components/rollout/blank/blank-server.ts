/** A member's side of the update before joining (`cluster/enrolment/update-exchange.md`). */
import type { Clock } from '../../../base/clock.ts';
import { compareVersions } from '../../../base/version-order.ts';
import {
  noUpdate,
  type UpdateAnswer,
  type UpdateRequest,
  updatePieceBytes,
} from '../../../cluster/enrolment/update-exchange.ts';
import { chooseCopy } from '../../../machine/updates/copies/copy-format.ts';
import { numberOf } from '../../../machine/updates/source/root-document.ts';
import type { UpdatedMachine } from '../machine.ts';
import type { BlankOffer } from './blank-offer.ts';

export interface BlankServerOptions extends Pick<UpdatedMachine, 'image' | 'copies' | 'openCopy'> {
  readonly readOffer: () => BlankOffer | null;
  readonly clock: Clock;
}

/** A reader that asks for nothing in this time loses its place to the next machine. */
const idleMilliseconds = 20_000;

interface Reader {
  readonly publicKey: string;
  readonly sha256: string;
  readonly pieces: AsyncIterator<Uint8Array>;
  offset: number;
  pending: Uint8Array;
  isBusy: boolean;
  cancel: () => void;
}

/** Serves one machine at a time, because each reader needs a process that reads the slot. */
export class BlankServer {
  readonly #options: BlankServerOptions;
  #reader: Reader | null = null;

  constructor(options: BlankServerOptions) {
    this.#options = options;
  }

  /** @param request of a machine that would be admitted */
  async serve({ publicKey, image, read }: UpdateRequest): Promise<UpdateAnswer> {
    const { image: own, copies, readOffer } = this.#options;
    const offer = readOffer();
    if (own === null || offer?.version !== own.version) return noUpdate;
    const isSame = (['name', 'architecture', 'target'] as const).every((key) => own[key] === image[key]);
    const copy = chooseCopy(copies(), image.keyFingerprint);
    if (!isSame || !copy || compareVersions(image.version, own.version) >= 0) return noUpdate;
    const update = { version: own.version, sha256: copy.sha256, sizeBytes: copy.sizeBytes };
    if (read === undefined) return { update, roots: rootsAfter(offer, image.root) };
    if (read.sha256 !== copy.sha256) return noUpdate;
    return { update, bytes: await this.#read({ publicKey, ...read }) };
  }

  /** Returns no bytes while another machine reads. */
  async #read(wanted: Pick<Reader, 'publicKey' | 'sha256' | 'offset'>): Promise<Uint8Array> {
    const { openCopy, clock } = this.#options;
    const { publicKey, sha256, offset } = wanted;
    const none = new Uint8Array();
    if (this.#reader !== null && (this.#reader.publicKey !== publicKey || this.#reader.isBusy)) return none;
    if (this.#reader?.sha256 !== sha256 || this.#reader.offset !== offset) this.#close();
    this.#reader ??= {
      ...wanted,
      pieces: openCopy(sha256, offset)[Symbol.asyncIterator](),
      pending: none,
      isBusy: false,
      cancel: () => {},
    };
    const reader = this.#reader;
    reader.cancel();
    reader.cancel = clock.after(idleMilliseconds, () => this.#close());
    reader.isBusy = true;
    while (reader.pending.length < updatePieceBytes) {
      const next = await reader.pieces.next().catch(() => null);
      if (next === null || next.done) break;
      reader.pending = Buffer.concat([reader.pending, next.value]);
    }
    reader.isBusy = false;
    const bytes = reader.pending.subarray(0, updatePieceBytes);
    reader.pending = reader.pending.subarray(bytes.length);
    reader.offset += bytes.length;
    if (bytes.length < updatePieceBytes && this.#reader === reader) this.#close();
    return bytes;
  }

  #close(): void {
    this.#reader?.cancel();
    this.#reader?.pieces.return?.().catch(() => {});
    this.#reader = null;
  }
}

function rootsAfter({ roots }: BlankOffer, known: number): string[] {
  const later = roots.filter((one) => known > 0 && Number(numberOf(one)) > known);
  let bytes = 0;
  return later
    .map((one) => JSON.stringify(one))
    .filter((text) => {
      bytes += JSON.stringify(text).length;
      return bytes < updatePieceBytes;
    });
}
