/** Encodes users' text for HAProxy's configuration, so that it is only ever read as data. Pure. */
import { hash } from 'node:crypto';
import { gatewayAliasOf } from '../../../kubernetes/network/node-network.ts';
import type { Target } from '../routes/route.ts';

export interface Definitions {
  /** Defines a backend, and returns its name. */
  readonly backend: (target: Target) => string;
  /** Adds a file, and returns its path. */
  readonly file: (extension: string, content: string) => string;
  /** Adds a section once. */
  readonly section: (text: string) => void;
  /** Returns the path by which a worker reaches one of HAProxy's frontends. */
  readonly socket: (frontend: string) => string;
}

/** The host of the request, without its port. */
export const hostSample = 'req.fhdr(host),field(1,:),rtrim(.),lower';

/** @param text is never a user's text */
export function answer(status: number, text: string): string {
  return `http-request return status ${status} content-type text/plain string "${text}\\n"`;
}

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

/** Tests whether a connection is for the address of a Gateway. */
export function destinationTest(address: string): string {
  return ['dst', address].concat(gatewayAliasOf(address) ?? []).join(' ');
}
