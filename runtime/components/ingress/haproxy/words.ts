/** Encodes users' text for HAProxy's configuration, so that it is only ever read as data. Pure. */
import { hash } from 'node:crypto';

/** One argument at a fixed position, or a pattern after `--`. */
export function word(text: string): string {
  return encode(text, '\\x');
}

/** A part of an argument in which HAProxy would expand `%[…]`. */
export function literal(text: string): string {
  const encoded = encode(text, '%');
  return encoded === text && text !== '' ? text : `%[str(${encoded}),url_dec]`;
}

/** The limit ends a search that backtracks without end, which would block the requests of all routes. */
export function regex(pattern: string): string {
  return word(`(*LIMIT_MATCH=100000)${pattern}`);
}

/** A name that depends only on the content. */
export function digestOf(content: string): string {
  return hash('sha256', content).slice(0, 24);
}

export function section(title: string, lines: readonly string[]): string {
  return `${[title, ...lines].join('\n  ')}\n`;
}

function encode(text: string, mark: string): string {
  return text.replace(/[^\w./:-]+/g, (run) => Buffer.from(run).toString('hex').replace(/../g, `${mark}$&`));
}
