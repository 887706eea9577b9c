/**
 * Parses and matches field selectors of a query: `metadata.name=a,spec.nodeName!=b`.
 * `apiserver/fields/select-fields.ts` checks whether a resource has the fields.
 * (k8s.io/apimachinery/pkg/fields) Pure.
 */
import { SelectorError } from './label-selector.ts';

export interface FieldRequirement {
  readonly field: string;
  readonly equal: boolean;
  readonly value: string;
}

/** All requirements must be fulfilled. An empty selector matches everything. */
export type FieldSelector = readonly FieldRequirement[];

/** @param valueAt returns the value of a field, '' if there is none */
export function matchesFields(selector: FieldSelector, valueAt: (field: string) => string): boolean {
  return selector.every(({ field, equal, value }) => (valueAt(field) === value) === equal);
}

/** Parses a selector. In values, `,`, `=` and `\` are escaped by a backslash. Throws `SelectorError`. */
export function parseFieldSelector(text: string): FieldSelector {
  // The terms are sorted, so that the error names the same invalid term as in kube-apiserver.
  return splitTerms(text)
    .toSorted()
    .map((term) => parseTerm(term, text));
}

/** Returns the value that the selector requires for the field. Null if it requires none. */
export function requiredValue(selector: FieldSelector, field: string): string | null {
  return selector.find((requirement) => requirement.equal && requirement.field === field)?.value ?? null;
}

function parseTerm(term: string, selector: string): FieldRequirement {
  const match = /^([\s\S]*?)(!=|==|=)([\s\S]*)$/.exec(term);
  if (match === null) throw new SelectorError(`invalid selector: '${selector}'; can't understand '${term}'`);
  const [, field = '', operator, value = ''] = match;
  return { field, equal: operator !== '!=', value: unescapeValue(value) };
}

function splitTerms(text: string): readonly string[] {
  return text.match(/(?:\\[\s\S]|[^,\\]|\\$)+/g) ?? [];
}

function unescapeValue(value: string): string {
  return value.replace(/\\([\s\S]?)|=/gu, (found, escaped: string | undefined) => {
    if (escaped === undefined)
      throw new SelectorError(
        `invalid field selector: unescaped character in value: ${found.codePointAt(0)}`,
      );
    if (escaped === '' || !'\\,='.includes(escaped))
      throw new SelectorError(`invalid field selector: invalid escape sequence: ${found}`);
    return escaped;
  });
}
