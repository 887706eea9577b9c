/**
 * Recognizes a random value in the samples of a text. Two builds must agree, so the classes are those that
 * chance does not confuse: for example, letters serve for both `randAlpha` and `randAlphaNum`.
 */
// If `toLegacyObject` is the first to load this module, Node 26 leaves it without `createSecureContext`.
import 'node:tls';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { orNull } from '../../../../../runtime/base/or-null.ts';
import { hostsOf } from '../../../../../runtime/components/manifests/apply/generated/certificate-facts.ts';
import { decode } from '../../../../../runtime/components/manifests/apply/generated/text.ts';
import type { ValueRule } from '../../../../../runtime/config/secrets-schema.ts';
import { type Samples, varies } from './varying-fields.ts';

export interface Recognized {
  readonly samples: Samples;
  /** A certificate still lacks its key and issuer. */
  readonly rule: ValueRule;
}

export const pemPattern = /-----BEGIN [A-Z ]+-----\n[A-Za-z0-9+/=\n]+-----END [A-Z ]+-----\n/g;
export const base64Pattern = /[A-Za-z0-9+/]{4,}={0,2}/g;
const uuidPattern = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
/** Hashes of passwords and reformatted PEM look random, but have a meaning. */
const structured = /\$2[aby]\$|\{SHA\}|-----BEGIN/;
const minLength = 4;

/** Returns one of the values in the text; null if the text varies in another way. */
export function recognizeValue(text: Samples): Recognized | null {
  const pem = varyingMatch(text, pemPattern);
  if (pem) return ofPem(pem);
  if (text.every((one) => structured.test(one))) return null;
  const uuid = varyingMatch(text, uuidPattern);
  if (uuid) return { samples: uuid, rule: { generate: 'uuid' } };
  const word = varyingMatch(text, base64Pattern);
  if (word && isBase64(word)) return ofBase64(word);
  const run = firstRun(text);
  if (run === null) return null;
  const [{ length }, all] = [run[0]!, run.join('')];
  const isHex = /^[0-9a-f]+$/.test(all) && /\D/.test(all);
  return {
    samples: run,
    rule: isHex ? { generate: 'hex', length } : { generate: 'password', length, characters: classOf(all) },
  };
}

function varyingMatch(text: Samples, pattern: RegExp): Samples | undefined {
  const matches = text.map((one): readonly string[] => one.match(pattern) ?? []);
  if (varies(matches.map(({ length }) => length))) return undefined;
  return matches[0]!.map((_, index) => matches.map((all) => all[index]!)).find(varies);
}

/** Returns the first stretch in which every character varies. A clock changes too little for that. */
function firstRun(text: Samples): Samples | null {
  const mask = Array.from(text[0]!, (_, at) => varies(text.map((one) => one[at])));
  const start = mask.indexOf(true);
  const end = [...mask, false].indexOf(false, start);
  const run = text.map((one) => one.slice(start, end));
  const isRandom = end - start >= minLength && new Set(run).size > run.length / 2;
  return isRandom && !varies(text.map(({ length }) => length)) ? run : null;
}

function classOf(all: string): NonNullable<ValueRule['characters']> {
  if (/^\d+$/.test(all)) return 'digits';
  if (/^[a-z\d]+$/.test(all)) return 'lowercase';
  if (/^[A-Z\d]+$/.test(all)) return 'uppercase';
  return /^[A-Za-z\d+/]+$/.test(all) ? 'letters' : 'complex';
}

const isPrintable = (text: string): boolean => /^[ -~\n]+$/.test(text);

function isBase64(word: Samples): boolean {
  return word.every((one) => btoa(decode(one)) === one && (one.endsWith('=') || isPrintable(decode(one))));
}

function ofBase64(samples: Samples): Recognized | null {
  const inner = samples.map(decode);
  if (firstRun(inner)?.[0] !== inner[0]) return null;
  const [{ length }, all] = [inner[0]!, inner.join('')];
  if (/^[0-9a-f]+$/.test(all)) return null;
  return {
    samples,
    rule: { generate: 'base64', length, ...(isPrintable(all) && { characters: classOf(all) }) },
  };
}

function ofPem(samples: Samples): Recognized | null {
  const ruleOf = (pem: string) => (pem.includes('CERTIFICATE-') ? certificateRule(pem) : keyRule(pem));
  const rules = orNull(() => samples.map(ruleOf)) ?? [];
  return rules[0] && !varies(rules.map((one) => JSON.stringify(one))) ? { samples, rule: rules[0] } : null;
}

function certificateRule(pem: string): ValueRule {
  const certificate = new X509Certificate(pem);
  const commonName = String(certificate.toLegacyObject().subject.CN ?? '');
  const kind = certificate.ca
    ? ({ generate: 'ca' } as const)
    : ({ generate: 'certificate', hosts: hostsOf(certificate) } as const);
  return { ...kind, ...(commonName && { commonName }) };
}

function keyRule(pem: string): ValueRule | null {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = createPrivateKey(pem);
  const format = pem.includes('BEGIN PRIVATE') ? 'pkcs8' : 'traditional';
  if (type === 'rsa') return { generate: 'rsa', length: details?.modulusLength, format };
  if (type === 'ec') return { generate: 'ecdsa', format };
  return type === 'ed25519' ? { generate: type } : null;
}
