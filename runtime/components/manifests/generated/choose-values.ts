/** Chooses each declared value: the one that the site has or has had, and only otherwise a new one. */
import { isCertificate } from '../../../config/secrets-schema.ts';
import type { SignLasting } from '../../certificates/lasting-certificate.ts';
import { isSecret } from '../edit-object.ts';
import { covers, hasKey, isSignedBy } from './certificate-facts.ts';
import type { Declaration, Declarations } from './declarations.ts';
import { randomValue } from './random-values.ts';
import { completeId, filters, recoverValue, type Text } from './text.ts';

export interface SiteFacts {
  /** Returns the value of the field in the cluster; null if it is missing or empty. */
  readonly live: (one: Declaration) => string | null;
  /** Returns the value in the spare copy. */
  readonly spare: (one: Declaration) => string | null;
  readonly sign: SignLasting;
}

/** The limit of a Secret. */
const maxTextBytes = 2 ** 20;

export class ValueChooser {
  readonly #declarations: Declarations;
  readonly #site: SiteFacts;
  readonly #uses: ReadonlyMap<string, readonly { user: Declaration; index: number; filter: string }[]>;
  readonly chosen = new Map<Declaration, string>();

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
    if (one.text !== null) return this.#ownText(one, one.text) ?? (await this.#fill(one.text));
    if (isCertificate(one.rule)) return await this.#certificate(one);
    return this.#existing(one) ?? (await randomValue(one.rule));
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
    return found.find((value) => !isCertificate(one.rule) || covers(value)) ?? spare;
  }

  /** A short text around a hidden value, such as `key-…`, is itself the secret. So any form is adopted. */
  #ownText(one: Declaration, { literals, references }: Text): string | null {
    if (!isSecret(one.object) || literals.join('').includes('\n')) return null;
    const parts = references.map(({ id }) => this.#find(id));
    const isForeign = parts.some((part) => part.rule.hidden && this.#existing(part) === null);
    return isForeign ? this.#site.live(one) : null;
  }

  async #fill({ literals, references }: Text): Promise<string> {
    let text = literals[0]!;
    for (const [index, { id, filter }] of references.entries()) {
      text += filters.get(filter)!.apply(await this.choose(this.#find(id))) + literals[index + 1];
      if (text.length > maxTextBytes)
        throw new Error(`with ${id}, the text exceeds 1 MiB: shorten that value`);
    }
    return text;
  }

  /** A certificate is signed again, for the same key, if it lacks a host and its own CA can do that. */
  async #certificate(one: Declaration): Promise<string> {
    const { owner, rule } = one;
    const existing = this.#existing(one);
    if (existing !== null && covers(existing, rule.hosts)) return existing;
    const signer = rule.issuer === undefined ? one : this.#find(rule.issuer, owner);
    const signerKey = this.#find(signer.rule.privateKey, signer.owner);
    const authority = this.#existing(signer);
    const canSign = hasKey(authority, this.#existing(signerKey));
    if (existing !== null && !(canSign && isSignedBy(existing, authority))) return existing;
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
