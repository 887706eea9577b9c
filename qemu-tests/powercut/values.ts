/**
 * Makes the values that the tests write. A reader can tell from a value which write it comes from, and
 * whether it is complete.
 */
import { createHash } from 'node:crypto';
import type { Counter } from './expectation.ts';

const maxTextCharacters = 3000;

export function textOf(key: string, counter: Counter): string {
  const digest = createHash('sha256').update(`${key} ${counter}`).digest();
  const length = digest.readUInt16LE(0) % maxTextCharacters;
  return `${counter}:${digest
    .toString('hex')
    .repeat(Math.ceil(length / 64))
    .slice(0, length)}`;
}

/**
 * Returns the counter of the write from which the value comes, or null if the test never wrote this value.
 */
export function counterOf(key: string, value: string): Counter | null {
  const counter = Number(value.slice(0, value.indexOf(':')));
  return Number.isInteger(counter) && value === textOf(key, counter) ? counter : null;
}
