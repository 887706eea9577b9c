/**
 * Answers the agent's requests about damaged slots, as root (`trivet-slots@.service`). The agent can only get
 * blocks written that the slot's root hash demands.
 */

import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import type { VeritySlot } from '../../../base/helper.ts';
import { type Device, otherSlot, type Slot } from '../device.ts';
import { replaceSlotNote } from '../notes.ts';
import { claimOtherSlot } from '../other-slot/claim-slot.ts';
import { findOtherRoot, verityIn } from '../other-slot/find-root.ts';
import { markForTrial } from '../switch-slot.ts';
import { UpdateError } from '../update-error.ts';
import { type Block, SlotBlocks } from './slot-blocks.ts';
import { clearStarts, readStarts } from './start-record.ts';

/** Further blocks are left to the next request. */
const maxBlocks = 256;
/** A slot that is damaged again after this many repairs stays unused. */
const maxReturns = 2;

const blockSchema = z.object({ part: z.enum(['root', 'verity']), index: z.int().min(0) });
const rootHash = z.string().regex(/^[0-9a-f]{64}$/);
export const slotRequestSchema = z.discriminatedUnion('action', [
  /** `left`: only a slot that the initrd has left. */
  z.object({ action: z.literal('check'), scope: z.enum(['all', 'left']) }),
  z.object({ action: z.literal('read'), rootHash, blocks: z.array(blockSchema).max(maxBlocks) }),
  z.object({
    action: z.literal('write'),
    rootHash,
    blocks: z.array(blockSchema.extend({ base64: z.string() })).max(maxBlocks),
  }),
  /** The answer is the bytes of a copy of the running slot (`../copies/`), and no JSON. */
  z.object({ action: z.literal('copy'), sha256: rootHash, offset: z.int().min(0) }),
  /** Gives the slot that was left a new trial at the next start. */
  z.object({ action: z.literal('return'), rootHash }),
]);
export type SlotRequest = z.infer<typeof slotRequestSchema>;
export type RepairRequest = Exclude<SlotRequest, { action: 'copy' }>;

export type FilledBlock = Block & { readonly base64: string };

export interface CheckedSlot {
  readonly slot: Slot;
  readonly version: string;
  readonly rootHash: string;
  readonly use: 'running' | 'fallback' | 'left';
  readonly damaged: readonly Block[];
}

export interface SlotAnswer {
  readonly slots?: readonly CheckedSlot[];
  readonly blocks?: readonly FilledBlock[];
}

type FoundSlot = Pick<CheckedSlot, 'slot' | 'version' | 'use'> & { readonly verity: VeritySlot };

/** @param noteCondition runs before a slot can start its trial, which a power cut may begin at once */
export async function serveSlots(
  device: Device,
  request: RepairRequest,
  noteCondition = async (): Promise<void> => {},
): Promise<SlotAnswer> {
  if (request.action === 'check')
    return {
      slots: findSlots(device).flatMap((one) =>
        request.scope === 'all' || one.use === 'left' ? check(one) : [],
      ),
    };
  const find = () => findSlots(device).find(({ verity }) => verity.rootHash === request.rootHash);
  const found = find();
  if (found === undefined) return {};
  if (request.action === 'read') {
    using slot = new SlotBlocks(found.verity);
    const read = request.blocks.map((block) => ({
      ...block,
      base64: slot.read(block)?.toString('base64') ?? '',
    }));
    return { blocks: read.filter(({ base64 }) => base64 !== '') };
  }
  // An update may be replacing the other slot.
  await using _claim = found.use === 'running' ? null : await claimOtherSlot(device);
  if (find()?.use !== found.use) return {};
  if (request.action === 'return') return await returnTo(device, found, noteCondition);
  using slot = new SlotBlocks(found.verity, 'r+');
  slot.write(request.blocks.map((block) => ({ ...block, bytes: Buffer.from(block.base64, 'base64') })));
  device.actions.dropCaches();
  return { slots: [check(found)] };
}

/** Leaves out a slot that has failed or awaits its trial. */
function findSlots(device: Device): readonly FoundSlot[] {
  const verity = verityIn(device, device.slot, readFileSync(device.paths.kernelCommandLine, 'latin1'));
  const running = { slot: device.slot, version: device.image.version, use: 'running', verity } as const;
  const other = findOtherRoot(device);
  const isLeft = other?.state === 'failed' && readStarts(other.verity) === 'left';
  if (other === null || !(isLeft || other.state === 'good')) return [running];
  const use = isLeft ? 'left' : 'fallback';
  return [
    running,
    { slot: otherSlot(device.slot), version: other.version ?? 'unknown', use, verity: other.verity },
  ];
}

function check({ verity, ...about }: FoundSlot): CheckedSlot {
  using slot = new SlotBlocks(verity);
  const damaged: Block[] = [];
  for (const block of slot.damaged()) if (damaged.push(block) === maxBlocks) break;
  if (damaged.length === 0 && about.use === 'running') clearStarts(verity);
  return { ...about, rootHash: verity.rootHash, damaged };
}

async function returnTo(
  device: Device,
  found: FoundSlot,
  noteCondition: () => Promise<void>,
): Promise<SlotAnswer> {
  const { slot, use, verity } = found;
  const checked = check(found);
  if (use !== 'left' || checked.damaged.length > 0)
    throw new UpdateError('noReturn', 'The slot is still damaged.');
  const note = path.join(device.paths.notes, 'repaired');
  if ((readTextIfPresent(note) ?? '').split(verity.rootHash).length > maxReturns)
    throw new UpdateError('noReturn', `It was repaired ${maxReturns} times before, so the disk is failing.`);
  mkdirSync(device.paths.notes, { recursive: true, mode: 0o700 });
  appendFileSync(note, `${verity.rootHash}\n`, { flush: true });
  await noteCondition();
  replaceSlotNote(device.paths, null);
  await markForTrial(device, slot);
  clearStarts(verity);
  return { slots: [checked] };
}
