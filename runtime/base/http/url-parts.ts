/** The parts of an HTTP URL, in the form that sockets and headers need. */
import { unescape as decode } from 'node:querystring';

/** An IPv6 address loses its brackets. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '');
}

export function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === 'https:' ? 443 : 80));
}

export function basicLogin(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}

/** Returns the URL's user and password as the header `name`; no header if it has neither. */
export function loginHeader(name: string, { username, password }: URL): Record<string, string> {
  return username || password ? { [name]: basicLogin(decode(username), decode(password)) } : {};
}
