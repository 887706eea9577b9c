/** The host's randomness. With this form of the import, a command loads `crypto` only at its first use. */
import * as crypto from 'node:crypto';

/** A number from 0 to below 1. It can be predicted, so never use it for a secret. */
export const randomFraction = (): number => Math.random();

export const randomBytes = (length: number) => crypto.randomBytes(length);

export const randomInt = (min: number, limit: number): number => crypto.randomInt(min, limit);

export const randomUUID = (): string => crypto.randomUUID();

export const getRandomValues = (numbers: Uint32Array<ArrayBuffer>) => crypto.getRandomValues(numbers);

export const generateKeyPairSync = ((...order: ['x25519']) =>
  crypto.generateKeyPairSync(...order)) as typeof crypto.generateKeyPairSync;
