/**
 * Variables whose values only a site has: its generated secrets, and its own values. The loader gets a marker
 * for each. Afterwards, the texts with markers become rules, which each site fills. Pure.
 */
import { hash } from 'node:crypto';
import { withRules } from '../../../../runtime/components/manifests/apply/generated/declarations.ts';
import { idOfOwnValue } from '../../../../runtime/components/manifests/apply/generated/own-values.ts';
import {
  completeId,
  formatReference,
} from '../../../../runtime/components/manifests/apply/generated/text.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { secretKeyPattern } from '../../../../runtime/config/secrets-schema.ts';
import { textEntriesAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { ComposeOptions } from '../../recipe/compose-schema.ts';
import type { Conversion } from './convert/conversion.ts';
import type { KeyPath } from './load/model.ts';

/** Other names, such as those of a shell script, are no placeholders. A second dollar sign escapes one. */
export const placeholder = /(\$?)\$\{ *((?:site|labels|values)\.[^{}]*)\}/g;

/** A marker is one word, whatever splits the text. It depends only on its value, like the hashes of names. */
const markerPattern = /trivetsite[0-9a-f]{24}/g;
/** The values of these keys end up in a Secret. Other `x-` keys only hold anchors. */
const allowedKey =
  /^(services \S+ (environment|command|entrypoint|healthcheck test|post_start|pre_stop)|(secrets|configs) \S+ content|(services \S+ )?x-(?!trivet( |$))\S*)( |$)/;
/** Matches a word whose `\0` is in the login of a URL, or in the value of a parameter of its query. */
const encodedPart = /:\/\/(?:[^/?#@]*\0[^/?#@]*@|[^?#]*\?(?:[^#]*&)?[^=&#]+=[^&#]*\0)/;
/** The search for a URL reads this far in both directions. */
const maxUrlCharacters = 2048;

interface Marked {
  readonly variable: string;
  readonly id: string;
  /** Null: the place in the text decides. */
  readonly filter: string | null;
}

export interface VariablesOptions {
  readonly place: string;
  readonly namespace: string;
  /** Whether the texts may still have placeholders. A fleet has replaced them. */
  readonly hasPlaceholders: boolean;
}

export class SiteVariables {
  /** The variables for the loader. */
  readonly texts: Readonly<Record<string, string>>;
  readonly #marked = new Map<string, Marked>();

  /** @throws BuildError */
  constructor(variables: ComposeOptions['variables'] = {}, options: VariablesOptions) {
    this.texts = Object.fromEntries(
      Object.entries(variables).map(([variable, value]) => [
        variable,
        this.#textOf(variable, value, options),
      ]),
    );
  }

  /** Refuses each key whose value must be known before the project reaches a site. */
  refuseEarlyUses(conversion: Conversion): void {
    const visit = (value: unknown, at: KeyPath): void => {
      if (allowedKey.test(at.join(' '))) return;
      if (typeof value === 'object' && value !== null)
        for (const [key, one] of Object.entries(value)) visit(one, [...at, key]);
      for (const { variable } of this.#usedIn(`${at.at(-1)} ${typeof value === 'string' ? value : ''}`))
        conversion.refuse(at, explainUse(variable));
    };
    if (this.#marked.size > 0) visit(conversion.project, []);
    conversion.requireNoRefusal();
  }

  /** @throws BuildError if a marker is outside of a Secret's values */
  toRules({ object, placeOf }: ParsedManifest): ParsedManifest {
    const texts = object.kind === 'Secret' ? textEntriesAt(object, 'stringData') : [];
    const rules = texts
      .filter(([, text]) => this.#usedIn(text).length > 0)
      .map(([key, text]) => [key, { text: this.#templateOf(text) }]);
    const result = rules.length > 0 ? withRules(object, Object.fromEntries(rules)) : object;
    const [left] = this.#usedIn(JSON.stringify(result));
    if (left) throw new BuildError('recipe', `${placeOf()}: ${explainUse(left.variable)}`);
    return { object: result, placeOf };
  }

  #textOf(
    variable: string,
    value: NonNullable<ComposeOptions['variables']>[string],
    { place, namespace, hasPlaceholders }: VariablesOptions,
  ): string {
    const refuse = (why: string) => new BuildError('recipe', `${place}: variables.${variable}: ${why}.`);
    if (typeof value === 'object')
      return this.#mark({ variable, id: completeId(value.secret, `${namespace}/`), filter: null });
    const text = String(value);
    if (text.search(markerPattern) >= 0)
      throw refuse('"trivetsite" with a number is reserved: change the value');
    if (!hasPlaceholders) return text;
    return text.replace(placeholder, (found, escaped: string, expression: string) => {
      if (escaped) return found.slice(1);
      const [name = '', ...steps] = expression.split('|').map((part) => part.trim());
      const filter = steps.filter((step) => step !== 'text').join('|');
      if (!['', 'url', 'base64'].includes(filter))
        throw refuse(`${found} can have one of the filters url and base64 in a recipe: remove the others`);
      if (!secretKeyPattern.test(name) || (name.startsWith('site.') && name !== 'site.name'))
        throw refuse(
          `${found} must be site.name, or a value or label whose name has only A-Z, digits, "-" and "_"`,
        );
      return this.#mark({ variable, id: idOfOwnValue(name), filter });
    });
  }

  #mark(marked: Marked): string {
    const marker = `trivetsite${hash('sha256', JSON.stringify(marked)).slice(0, 24)}`;
    this.#marked.set(marker, marked);
    return marker;
  }

  #usedIn(text: string): readonly Marked[] {
    return (text.match(markerPattern) ?? []).flatMap((marker) => this.#marked.get(marker) ?? []);
  }

  /** One variable is often both a database's password and a part of its URL, so only the URL encodes it. */
  #templateOf(text: string): string {
    return text.replace(new RegExp(`\\$|${markerPattern.source}`, 'g'), (found, offset: number) => {
      const marked = this.#marked.get(found);
      if (marked === undefined) return found === '$' ? '$$' : found;
      const before = text
        .slice(Math.max(0, offset - maxUrlCharacters), offset)
        .split(/\s/)
        .at(-1);
      const word = `${before}\0${text.slice(offset, offset + maxUrlCharacters).split(/\s/)[0]}`;
      return formatReference(marked.id, marked.filter ?? (encodedPart.test(word) ? 'url' : ''));
    });
  }
}

function explainUse(variable: string): string {
  return `only the site knows ${variable}. Use it in "environment", a command, a health check, a hook, a secret or a config.`;
}
