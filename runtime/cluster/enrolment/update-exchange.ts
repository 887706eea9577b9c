/**
 * The request by which a blank machine gets the cluster's version before it joins. A machine can wait on a
 * shelf for years, so this exchange NEVER changes: `update-exchange.md` specifies it, and its test has the
 * bytes. Fields may only be added as optional ones. Pure.
 */
import * as z from 'zod';
import { proofSchema } from '../vouchers/proof.ts';

export const updateMethod = 'update';
/** An answer with this many bytes fits into a frame between strangers. */
export const updatePieceBytes = 60 * 1024;

const word = z.string().max(64);
const sha256 = z.string().regex(/^[0-9a-f]{64}$/);

export const updateRequestSchema = z.object({
  /** These four are the same as in the request to enrol. */
  publicKey: z.string().max(1024),
  serial: word.nullable(),
  proof: proofSchema.nullable(),
  protocol: z.int(),
  /** The version that the machine runs. */
  image: z.object({
    name: word,
    architecture: word,
    target: word,
    version: word,
    keyFingerprint: z.string().max(128).optional(),
    /** The number of the root document in the image; 0 if it has none. */
    root: z.int().min(0),
  }),
  /** Asks for bytes of an update that was offered. */
  read: z.object({ sha256, offset: z.int().min(0) }).optional(),
});
export type UpdateRequest = z.infer<typeof updateRequestSchema>;

export const updateAnswerSchema = z.object({
  /** Null if this member has nothing for the machine. */
  update: z.object({ version: word, sha256, sizeBytes: z.int().min(1) }).nullable(),
  /** Without `read`: the first root documents after that of the image, as JSON. */
  roots: z.array(z.string()).optional(),
  /** With `read`: the bytes at the offset. */
  bytes: z.custom<Uint8Array>((value) => value instanceof Uint8Array).optional(),
});
export type UpdateAnswer = z.infer<typeof updateAnswerSchema>;

export const noUpdate: UpdateAnswer = { update: null };

/** Asks one member. Rejects if it does not answer. */
export type AskForUpdate = (wish: Pick<UpdateRequest, 'image' | 'read'>) => Promise<UpdateAnswer>;
