/**
 * Finds private keys in a text, and derives the bytes by which a copy in any usual encoding is found. Pure.
 */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { orNull } from '../../../runtime/base/or-null.ts';
import { minPatternBytes } from './byte-search.ts';

/** A program that only reads keys has the first line too, so the expression requires a body. */
const keyText =
  /-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----(?:\s|\\[rn]|(?:Proc-Type|DEK-Info|Version|Comment):.*)+[A-Za-z0-9+/]{40}[^-]*-----END [A-Z ]*-----|AGE-SECRET-KEY-1[A-Z0-9]{58}|^Private-MAC: [0-9a-f]{40}/gm;

/** Kubeconfigs and Secrets have PEM inside of Base64, which then begins like this. */
const encodedPem = /LS0tLS1CRUdJTi[A-Za-z0-9+/]{100,}/g;

/** Returns the keys of PEM, OpenSSH, OpenPGP, age and PuTTY as they are written, also in JSON or Base64. */
export function findKeyTexts(text: string): readonly string[] {
  const hasKey = (encoded: string) => Buffer.from(encoded, 'base64').toString('latin1').search(keyText) >= 0;
  return [...(text.match(keyText) ?? []), ...(text.match(encodedPem) ?? []).filter(hasKey)];
}

/** Returns null for a key with a password, or in a format that Trivet does not write. */
export function parseKey(text: string): KeyObject | null {
  return orNull(() => createPrivateKey({ key: text, passphrase: '' }));
}

/** Covers DER, PEM of each syntax and line length, JWK and hexadecimal digits. */
export function patternsOfKey(text: string): readonly Buffer[] {
  const scalar = scalarOf(text);
  if (scalar === null) return patternsOfText(text.replace(/^-----BEGIN.*\s+/, ''));
  // A line break can divide only one half.
  const halves = [...base64Forms(scalar), scalar.toString('base64url')].flatMap((form) => [
    form.slice(0, 20),
    form.slice(20, 40),
  ]);
  return [scalar, ...[...halves, scalar.toString('hex')].flatMap(patternsOfText)];
}

/** The secret number has the same bytes in all formats of a key. */
function scalarOf(text: string): Buffer | null {
  // JWK has no form for some kinds of keys.
  const { d = '' } = orNull(() => parseKey(text)?.export({ format: 'jwk' })) ?? {};
  return d === '' ? null : Buffer.from(d, 'base64url').subarray(0, 32);
}

/** Covers the text, its form in JSON, and Base64 of any data that contains it. */
export function patternsOfText(text: string): readonly Buffer[] {
  return [...new Set([text, JSON.stringify(text).slice(1, -1), ...base64Forms(Buffer.from(text))])]
    .map((form) => Buffer.from(form))
    .filter(({ length }) => length >= minPatternBytes);
}

/**
 * Base64 depends on the position of the bytes, modulo 3. Each form has the characters that they determine.
 */
function base64Forms(bytes: Buffer): readonly string[] {
  return [0, 1, 2].map((before) =>
    Buffer.concat([Buffer.alloc(before), bytes])
      .toString('base64')
      .slice(Math.ceil((before * 8) / 6), Math.floor(((before + bytes.length) * 8) / 6)),
  );
}
