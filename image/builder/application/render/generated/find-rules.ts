/**
 * Finds the rules by which a site can make what a chart generates. A value that stands in several fields is
 * generated once, and the other fields become texts that refer to it. Pure.
 */
import {
  hasKey,
  isSignedBy,
} from '../../../../../runtime/components/manifests/apply/generated/certificate-facts.ts';
import { pointerOf } from '../../../../../runtime/components/manifests/apply/generated/declarations.ts';
import {
  decode,
  filters,
  formatReference,
  toUnicode,
} from '../../../../../runtime/components/manifests/apply/generated/text.ts';
import { isCertificate, type ValueRule } from '../../../../../runtime/config/secrets-schema.ts';
import { base64Pattern, pemPattern, type Recognized, recognizeValue } from './recognize-value.ts';
import { type Samples, type VaryingField, varies } from './varying-fields.ts';

export interface FoundRule {
  /** The rule belongs to the object of this field. */
  readonly field: VaryingField;
  readonly name: string;
  readonly rule: ValueRule;
}

export interface RuleOptions {
  /** Returns NAMESPACE/NAME of the field's object. */
  readonly ownerOf: (field: VaryingField) => string;
  /** Whether the recipe or the site provides the field. It then needs no rule. */
  readonly isProvided: (field: VaryingField) => boolean;
}

type Value = FoundRule & { readonly samples: Samples };

const isDigest = (samples: Samples): boolean =>
  samples.every((one) => /^([0-9a-f]{40}|([0-9a-f]{64}){1,2})$/.test(one));

/**
 * Letters do not show whether a chart escapes the password in a URL, but an adopted password can need it. A
 * hidden value is adopted from the URL itself.
 */
function escapeInUrls(text: string): string {
  return text.replace(/(:\/\/[^\s:@]*:\$\{(?![^}]*\._)[^|}]+)\}@/g, '$1|url}@');
}

export function findRules(fields: readonly VaryingField[], options: RuleOptions) {
  const finder = new RuleFinder(options);
  // A part is shorter than the texts that contain it, and a hash comes after what it may be made of.
  const rankOf = ({ key, samples }: VaryingField): number =>
    (key === null ? 2e9 : isDigest(samples) ? 1e9 : 0) + samples[0]!.replace(pemPattern, '.').length;
  const sorted = fields.toSorted(
    (a, b) => rankOf(a) - rankOf(b) || Number(options.isProvided(b)) - Number(options.isProvided(a)),
  );
  const unexplained = sorted.filter((field) => !finder.explain(field));
  const rules = finder.values
    .filter(({ field }) => !options.isProvided(field))
    .flatMap((value) => {
      const found = isCertificate(value.rule) ? finder.completeCertificate(value) : [value];
      if (found === null) unexplained.push(value.field);
      return found ?? [];
    });
  return { rules: [...rules, ...finder.texts], unexplained };
}

class RuleFinder {
  readonly #options: RuleOptions;
  readonly values: Value[] = [];
  readonly texts: FoundRule[] = [];

  constructor(options: RuleOptions) {
    this.#options = options;
  }

  #idOf({ field, name }: FoundRule): string {
    return `${this.#options.ownerOf(field)}/${name}`;
  }

  /** Returns whether a rule was found. */
  explain(field: VaryingField): boolean {
    const { key, path, samples } = field;
    if (this.#options.isProvided(field)) {
      if (key !== null && !samples.includes('')) this.values.push({ field, name: key, samples, rule: {} });
      return true;
    }
    const isName = path[0] === 'metadata' && (path[1] !== 'annotations' || field.object.kind === 'Secret');
    if (isName || samples.includes('')) return false;
    if (path.at(-1) === 'caBundle' && key === null) this.#addBundle(samples.map(decode));
    const text = this.#describe(samples, field);
    if (text === null) return false;
    if (!this.values.some((one) => one.field === field && one.name === key))
      this.texts.push({ field, name: key ?? pointerOf(path), rule: { text } });
    return true;
  }

  /** A CA that only a webhook has is kept with the certificate that it has signed. */
  #addBundle(samples: Samples): void {
    const signed = this.values.find((one) => isSignedBy(one.samples[0]!, samples[0]!));
    const found = recognizeValue(samples);
    if (signed && found && !this.values.some((one) => one.samples[0] === found.samples[0]))
      this.#addHidden(signed.field, 'issuer', found);
  }

  #describe(text: Samples, field: VaryingField): string | null {
    if (!varies(text)) return toUnicode(text[0]!).replaceAll('$', () => '$$');
    const known = this.#splitAtValue(text) ?? (this.#addValue(text, field) ? this.#splitAtValue(text) : null);
    const pieces = known?.pieces.map((piece) => this.#describe(piece, field));
    return !pieces || pieces.includes(null) ? null : escapeInUrls(pieces.join(known?.reference));
  }

  #splitAtValue(text: Samples) {
    for (const value of this.values)
      for (const filter of ['', 'base64', 'sha256']) {
        const split = text.map((one, index) => one.split(filters.get(filter)!.apply(value.samples[index]!)));
        if (split[0]!.length === 1 || varies(split.map(({ length }) => length))) continue;
        const pieces = split[0]!.map((_, at) => split.map((one) => one[at]!));
        return { pieces, reference: formatReference(this.#idOf(value), filter) };
      }
    return null;
  }

  #addValue(text: Samples, field: VaryingField): boolean {
    const found = field.key === null ? null : recognizeValue(text);
    if (found === null || this.#mayBeDerived(found.samples)) return false;
    const [whole, part] = [field.samples[0]!, found.samples[0]!];
    if (whole === part) this.values.push({ ...found, field, name: field.key! });
    else {
      // The word before the value names it, so that it keeps its name when the chart adds another.
      const before = text.map((one, index) => one.slice(0, one.indexOf(found.samples[index]!)).slice(-60));
      const words = before.map((one) => one.match(/\w+/g)?.at(-1));
      const word = (!varies(words) && words[0]) || 'part';
      // Two values after the same word could change places in the next version.
      const isTaken = this.values.some(
        (one) => one.field === field && one.name === `${field.key}._${word}.1`,
      );
      if (isTaken && whole.includes('\n') && !part.includes('\n')) return false;
      this.#addHidden(field, word, found);
    }
    return true;
  }

  /** A random value in place of a hash or another spelling of a password would not fit that password. */
  #mayBeDerived(samples: Samples): boolean {
    const spellings = samples.map((one) =>
      [one, ...(one.match(base64Pattern) ?? []).map(decode)].join().toLowerCase(),
    );
    return this.values.some(
      (value) =>
        (isDigest(samples) && !isDigest(value.samples)) ||
        value.samples.every((one, index) => spellings[index]!.includes(one.toLowerCase())),
    );
  }

  #addHidden(field: VaryingField, word: string, { samples, rule }: Recognized): void {
    const stem = `${field.key}._${word}.`;
    const count = this.values.filter((one) => one.field === field && one.name.startsWith(stem)).length;
    this.values.push({ field, name: `${stem}${count + 1}`, samples, rule: { ...rule, hidden: true } });
  }

  /** Returns null if the chart does not generate the issuer, or does not show it. */
  completeCertificate({ field, name, rule, samples: [pem = ''] }: Value): readonly FoundRule[] | null {
    const issuer = this.values.find(({ samples }) => isSignedBy(pem, samples[0]!));
    if (issuer === undefined) return null;
    const shown = this.values.find(({ samples }) => hasKey(pem, samples[0]!));
    const key: FoundRule = shown ?? { field, name: `${name}._key`, rule: { generate: 'rsa', hidden: true } };
    const signer = issuer.samples[0] === pem ? {} : { issuer: this.#idOf(issuer) };
    return [
      { field, name, rule: { ...rule, ...signer, privateKey: this.#idOf(key) } },
      ...(shown ? [] : [key]),
    ];
  }
}
