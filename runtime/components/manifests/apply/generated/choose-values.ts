/** Chooses each declared value: the one that the site has or has had, and only otherwise a new one. */

import type { KeyObject } from 'node:crypto';
import { promisify } from 'node:util';
import { generateKeyPair } from '../../../../base/host/async-crypto.ts';
import { randomBytes, randomInt, randomUUID } from '../../../../base/host/random.ts';
import { isCertificate, type ValueRule } from '../../../../config/secrets-schema.ts';
import type { SignLasting } from '../../../certificates/lasting-certificate.ts';
import { isSecret } from '../../objects/edit-object.ts';
import { keepsKey } from '../../plan/kept-fields.ts';
import { covers, hasKey, isLasting, isSignedBy } from './certificate-facts.ts';
import type { Declaration, Declarations } from './declarations.ts';
import { explainMissingValue, ownValueIn } from './own-values.ts';
import { completeId, filters, mentionsValue, recoverValue, type Text } from './text.ts';

export interface SiteFacts {
  /** Returns the value of the field in the cluster; null if it is missing or empty. */
  readonly live: (one: Declaration) => string | null;
  /** Returns the value in the spare copy. */
  readonly spare: (one: Declaration) => string | null;
  /** All values in the spare copies of the list's Secrets, also those that no rule names any more. */
  readonly spares: () => readonly string[];
  /** Whether a rule has written the field in the cluster. */
  readonly isGenerated: (one: Declaration) => boolean;
  readonly ownValues: ReadonlyMap<string, string>;
  readonly sign: SignLasting;
}

/** The limit of a Secret. */
const maxTextBytes = 2 ** 20;

const [lower, digits] = ['abcdefghijklmnopqrstuvwxyz', '0123456789'];
const upper = lower.toUpperCase();

/** A password has a character of each group. None needs quoting in a URL, a shell or YAML. */
const groupsOf = {
  alphanumeric: [lower, upper, digits],
  letters: [lower + upper],
  lowercase: [lower],
  uppercase: [upper],
  digits: [digits],
  complex: [lower, upper, digits, '_'],
};

const newPair = promisify(generateKeyPair);

export class ValueChooser {
  readonly #declarations: Declarations;
  readonly #site: SiteFacts;
  readonly #uses: ReadonlyMap<string, readonly { user: Declaration; index: number; filter: string }[]>;
  readonly chosen = new Map<Declaration, string>();
  /** The texts that stay as the site has them. */
  readonly adopted = new Set<Declaration>();

  constructor(declarations: Declarations, site: SiteFacts) {
    this.#declarations = declarations;
    this.#site = site;
    const uses = declarations.all
      .filter(({ object }) => !declarations.faults.has(object))
      .flatMap(
        (user) => user.text?.references.map((reference, index) => ({ ...reference, user, index })) ?? [],
      );
    this.#uses = Map.groupBy(uses, ({ id }) => id);
  }

  /** Rejects with a clause that contains no value. */
  async choose(one: Declaration): Promise<string> {
    const fault = this.#declarations.faults.get(one.object);
    if (fault !== undefined) throw new Error(`${one.owner}: ${fault}`);
    const value = this.chosen.get(one) ?? (await this.#make(one));
    this.chosen.set(one, value);
    return value;
  }

  async #make(one: Declaration): Promise<string> {
    if (one.text !== null) {
      const own = this.#ownText(one, one.text);
      if (own !== null) this.adopted.add(one);
      return own ?? (await this.#fill(one.text));
    }
    if (one.rule.hidden && this.#existing(one) === null) this.#checkUnused(one);
    if (isCertificate(one.rule)) return await this.#certificate(one);
    return this.#existing(one) ?? (await randomValue(one.rule));
  }

  /**
   * A text can have the site's only copy of a key, so a new value must not replace one that was not found.
   */
  #checkUnused({ id }: Declaration): void {
    for (const { user, index } of this.#uses.get(id) ?? []) {
      if (!isSecret(user.object) || keepsKey(user.object, user.name)) continue;
      const live = this.#site.isGenerated(user) ? null : this.#site.live(user);
      if (this.#ownText(user, user.text!) !== null || (live && mentionsValue(user.text!, index, live)))
        throw new Error(
          `${user.id} has a value in another form, which would be lost: give it the new form with kubectl, or name data.${user.name} in the chart’s "keep" or in trivet/keep`,
        );
    }
  }

  #find(written: string | undefined, owner = ''): Declaration {
    return this.#declarations.byId.get(completeId(written ?? '', owner))!;
  }

  #existing(one: Declaration): string | null {
    const spare = this.#site.spare(one);
    const direct = one.rule.hidden ? null : (this.#site.live(one) ?? spare);
    if (direct !== null) return direct;
    const uses = (this.#uses.get(one.id) ?? []).map((use) => ({
      ...use,
      live: this.#site.live(use.user) ?? '',
    }));
    if (spare !== null && uses.some(({ live, filter }) => live.includes(filters.get(filter)!.apply(spare))))
      return spare;
    const found = uses.flatMap(({ user, index, live }) => recoverValue(user.text!, index, live) ?? []);
    return found.find((value) => this.#mayAdopt(one, value)) ?? spare ?? this.#movedKey(one);
  }

  /** The copy of a CA lacks the key. So it serves only for certificates that must stay as they are. */
  #mayAdopt(one: Declaration, copy: string): boolean {
    if (one.rule.generate !== 'ca') return !isCertificate(one.rule) || covers(copy);
    const key = this.#find(one.rule.privateKey, one.owner);
    if (hasKey(copy, this.#site.live(key) ?? this.#site.spare(key))) return true;
    return this.#declarations.all
      .filter(({ rule, owner }) => this.#find(rule.issuer, owner) === one)
      .map((issued) => this.#existing(issued))
      .some((pem) => pem !== null && covers(copy) && (key.rule.hidden || !isLasting(pem)));
  }

  /** The build puts a CA's hidden key into the chart's first Secret, which a later version can change. */
  #movedKey(key: Declaration): string | null {
    const authority =
      key.rule.hidden &&
      this.#declarations.all.find(
        ({ object, rule, owner }) =>
          rule.generate === 'ca' &&
          !this.#declarations.faults.has(object) &&
          this.#find(rule.privateKey, owner) === key,
      );
    const pem = authority ? this.#existing(authority) : null;
    return (pem && this.#site.spares().find((value) => hasKey(pem, value))) || null;
  }

  /** A short text around a hidden value, such as `key-…`, is itself the secret. So any form is adopted. */
  #ownText(one: Declaration, { literals, references }: Text): string | null {
    if (!isSecret(one.object) || literals.join('').includes('\n')) return null;
    const parts = references.flatMap(({ id }) => (ownValueIn(id) === null ? this.#find(id) : []));
    const isForeign = parts.some((part) => part.rule.hidden && this.#existing(part) === null);
    return isForeign ? (this.#site.live(one) ?? this.#site.spare(one)) : null;
  }

  async #fill({ literals, references }: Text): Promise<string> {
    let text = literals[0]!;
    for (const [index, { id, filter }] of references.entries()) {
      text += filters.get(filter)!.apply(await this.#valueOf(id)) + literals[index + 1];
      if (text.length > maxTextBytes)
        throw new Error(`with ${id}, the text exceeds 1 MiB: shorten that value`);
    }
    return text;
  }

  async #valueOf(id: string): Promise<string> {
    const name = ownValueIn(id);
    const value = name === null ? await this.choose(this.#find(id)) : this.#site.ownValues.get(name);
    if (value === undefined) throw new Error(explainMissingValue(name!));
    return value;
  }

  /**
   * A certificate is signed again, for the same key, if it lacks a host and its own CA can do that. So is a
   * generated one whose rule names another CA now.
   */
  async #certificate(one: Declaration): Promise<string> {
    const { owner, rule } = one;
    const existing = this.#existing(one);
    const signer = rule.issuer === undefined ? one : this.#find(rule.issuer, owner);
    const signerKey = this.#find(signer.rule.privateKey, signer.owner);
    const authority = this.#existing(signer);
    const canSign = hasKey(authority, this.#existing(signerKey));
    const isDue = isSignedBy(existing, authority)
      ? canSign && !covers(existing, rule.hosts)
      : signer !== one && !signerKey.rule.hidden && isLasting(existing) && (canSign || authority === null);
    if (existing !== null && !isDue) return existing;
    if (authority !== null && !canSign)
      throw new Error(
        `the site lacks the key of the CA ${signer.id}: put a certificate of that CA into the Secret`,
      );
    const key = await this.choose(this.#find(rule.privateKey, owner));
    const spare = this.#site.spare(one);
    if (covers(spare, rule.hosts) && hasKey(spare, key) && isSignedBy(spare, authority)) return spare!;
    return await this.#site.sign({
      key,
      commonName: rule.commonName ?? rule.hosts?.find(({ length }) => length <= 64) ?? owner.split('/')[1]!,
      hosts: rule.hosts ?? [],
      isAuthority: rule.generate === 'ca',
      issuer: signer === one ? null : { chain: await this.choose(signer), key: await this.choose(signerKey) },
    });
  }
}

/** Makes passwords and private keys. */
async function randomValue({ generate, length, characters, format }: ValueRule): Promise<string> {
  const toPem = ({ privateKey }: { privateKey: KeyObject }, traditional: 'pkcs1' | 'sec1' | 'pkcs8') =>
    String(privateKey.export({ format: 'pem', type: format === 'traditional' ? traditional : 'pkcs8' }));
  switch (generate) {
    case 'hex':
      return password([`${digits}abcdef`], length ?? 64);
    case 'base64':
      return characters
        ? btoa(password(groupsOf[characters], length))
        : randomBytes(length ?? 32).toString('base64');
    case 'uuid':
      return randomUUID();
    case 'rsa':
      return toPem(await newPair('rsa', { modulusLength: length ?? 2048 }), 'pkcs1');
    case 'ecdsa':
      return toPem(await newPair('ec', { namedCurve: 'P-256' }), 'sec1');
    case 'ed25519':
      return toPem(await newPair('ed25519', {}), 'pkcs8');
    default:
      return password(groupsOf[characters ?? 'alphanumeric'], length);
  }
}

function password(groups: readonly string[], length = 32): string {
  const alphabet = groups.join('');
  for (;;) {
    const chosen = Array.from({ length }, () => alphabet[randomInt(0, alphabet.length)]!);
    if (groups.every((group) => chosen.some((one) => group.includes(one)))) return chosen.join('');
  }
}
