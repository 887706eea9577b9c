/** All that the rollout needs from its own machine. A simulation supplies a model in its place. */

import type { SystemStatus } from '../../admin/protocol.ts';
import type { Contacts } from '../../machine/updates/contacts.ts';
import type { Copy } from '../../machine/updates/copies/copy-format.ts';
import type { ImageFacts } from '../../machine/updates/device.ts';
import type { SlotStep } from '../../machine/updates/offered-update.ts';
import type { BlankOffer } from './blank/blank-offer.ts';
import type { readSource } from './source.ts';
import type { RolloutState } from './state.ts';
import type { Turn } from './turn.ts';

export interface UpdatedMachine {
  /** Null if this machine does not run an image of Trivet. `readSystem` then returns null too. */
  readonly image: ImageFacts | null;
  /** That of the running version (`base/protocol.ts`). */
  readonly protocol: number;
  /** A hash of the manifests in the image; null if it has none. */
  readonly manifests: string | null;
  /** The directory of downloaded and uploaded updates. */
  readonly directory: string;
  readonly readSystem: () => SystemStatus | null;
  /** Downloads the update, and stages it in the other slot. Rejects with the reason. */
  readonly install: (turn: Turn, state: RolloutState) => Promise<void>;
  /** Returns a clause if the step is refused. `switch` also restarts. Rejects if the slots are busy. */
  readonly changeSlots: (step: SlotStep, version: string) => Promise<string | null>;
  /** Resolves when the pods have ended. They start again unless `restart` follows soon. */
  readonly stopPods: () => Promise<void>;
  readonly restart: () => void;
  /** Returns the SHA-256 of an update that other machines can copy from this one; null if there is none. */
  readonly holds: () => string | null;
  /** The update files that this machine can make from its running slot. */
  readonly copies: () => readonly Copy[];
  readonly openCopy: (sha256: string, offset: number) => AsyncIterable<Uint8Array>;
  /** Says which version blank machines get from this one; null for none. */
  readonly offerToBlanks: (offer: BlankOffer | null) => void;
  /** Deletes downloads that no machine needs any more. */
  readonly tidy: (turn: Turn | null) => void;
  readonly probeContacts: () => Promise<Contacts>;
  readonly readSource: typeof readSource;
}
