/**
 * Encrypts the frames of updates and patches with the update key, which the owner and the machines share.
 * A frame's nonce is a keyed hash of its content, so equal input gives equal bytes and builds stay
 * reproducible. The cipher is ChaCha20-Poly1305, because a Raspberry Pi 4 has no instructions for AES. Pure.
 */
import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import * as z from 'zod';
import { UpdateError } from './update-error.ts';

const cipher = 'chacha20-poly1305';
const [nonceBytes, authTagLength] = [12, 16];
/** Frames are decrypted in place, this many bytes at a time, so that no second copy takes memory. */
const stepBytes = 64 * 1024;

export const updateKeySchema = z.string().regex(/^[0-9a-f]{64}$/);
export const keyFingerprintSchema = z
  .string()
  .regex(
    /^SHA256:[0-9a-f]{64}$/,
    'must be "SHA256:" and 64 hexadecimal digits, as trivet keys show prints it',
  );

/** Returns the public name of an update key. It also names the directory of keys that has this key. */
export function keyFingerprintOf(updateKey: string): string {
  return `SHA256:${derive(updateKey, 'fingerprint').toString('hex')}`;
}

/** Returns the nonce, the encrypted frame and its tag. Without a key, returns the frame. */
export function encryptFrame(updateKey: string | undefined, frame: Buffer): Buffer {
  if (updateKey === undefined) return frame;
  const nonce = createHmac('sha256', derive(updateKey, 'nonce'))
    .update(frame)
    .digest()
    .subarray(0, nonceBytes);
  const encrypter = createCipheriv(cipher, derive(updateKey, 'cipher'), nonce, { authTagLength });
  return Buffer.concat([nonce, encrypter.update(frame), encrypter.final(), encrypter.getAuthTag()]);
}

/** Overwrites a stored frame with its content, and returns that. Throws if the frame was changed. */
export type DecryptFrame = (stored: Buffer) => Buffer;

/**
 * @param encryptedFor the fingerprint in the update's manifest; undefined for a plain update
 * @throws `UpdateError` `otherKey`
 */
export function frameDecrypter(
  encryptedFor: string | undefined,
  updateKey: string | undefined,
): DecryptFrame {
  if (encryptedFor === undefined) return (stored) => stored;
  const objection = explainOtherKey(encryptedFor, updateKey && keyFingerprintOf(updateKey));
  if (objection !== null) throw new UpdateError('otherKey', objection);
  const key = derive(updateKey!, 'cipher');
  return (stored) => {
    const decrypter = createDecipheriv(cipher, key, stored.subarray(0, nonceBytes), { authTagLength });
    decrypter.setAuthTag(stored.subarray(-authTagLength));
    const frame = stored.subarray(nonceBytes, -authTagLength);
    for (let at = 0; at < frame.length; at += stepBytes)
      decrypter.update(frame.subarray(at, at + stepBytes)).copy(frame, at);
    decrypter.final();
    return frame;
  };
}

/** Returns why a machine whose update key has this fingerprint cannot decrypt an update; null if it can. */
export function explainOtherKey(
  encryptedFor: string | undefined,
  keyFingerprint: string | undefined,
): string | null {
  if (encryptedFor === undefined || encryptedFor === keyFingerprint) return null;
  return keyFingerprint === undefined
    ? 'It is encrypted, and the running version has no update key yet. Build it with --plain, once. If the machine has development keys, also add --from-development.'
    : `It is encrypted for the keys ${encryptedFor}, but the running version was built with the keys ${keyFingerprint}. Build it with those keys, or name them with --from-keys.`;
}

function derive(updateKey: string, purpose: string): Buffer {
  return createHmac('sha256', Buffer.from(updateKey, 'hex')).update(`trivet update ${purpose}`).digest();
}
