/** Parses the values of annotations. Each function returns the value, or throws `RouteError`. Pure. */
import { normalAddress, normalRange } from '../../../kubernetes/network/addresses.ts';
import { readChoice, refuse } from './values.ts';

export type Annotations = Readonly<Record<string, string>>;

/** Reads an annotation of ingress-nginx. Returns undefined if the Ingress lacks it. */
export type Read = <Value>(name: string, parse: (field: string, text: string) => Value) => Value | undefined;

export function readRanges(field: string, text: string): readonly string[] {
  return itemsOf(text).map((item) => {
    const range = normalRange(item);
    if (range !== null) return `${range.text}/${range.length}`;
    return normalAddress(item)?.text ?? refuse(field, item, 'a list of ranges, such as 192.0.2.0/24');
  });
}

export function itemsOf(text: string): readonly string[] {
  return text
    .replace(/,$/, '')
    .split(',')
    .map((item) => item.trim());
}

export function readBoolean(field: string, text: string): boolean {
  return readChoice(field, text.toLowerCase(), ['true', 'false']) === 'true';
}

export function readSeconds(field: string, text: string): number {
  return /^\d{1,9}s?$/.test(text) ? Number.parseInt(text, 10) : refuse(field, text, 'a number of seconds');
}

export function readSize(field: string, text: string): number {
  const [, digits, unit = ''] =
    /^(\d{1,12})([kmg]?)$/.exec(text.toLowerCase()) ?? refuse(field, text, 'a size, such as 8m');
  return Math.min(Number(digits) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit), Number.MAX_SAFE_INTEGER);
}
