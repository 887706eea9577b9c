/** The addresses of mirrors. Pure. */
import { BuildError } from '../../../base/build-error.ts';

/** Returns the address without a final slash; null if the builder cannot fetch from it. */
export function normalizeAddress(text: string): string | null {
  const url = URL.parse(text.trim());
  if (url === null || !['http:', 'https:', 'file:'].includes(url.protocol)) return null;
  if (url.search !== '' || url.hash !== '' || (url.protocol === 'file:' && url.host !== '')) return null;
  return url.href.replace(/\/+$/, '');
}

/** @param origin the option, variable or file. The error omits the text, which can contain a password. */
export function parseAddress(text: string, origin: string): string {
  const address = normalizeAddress(text);
  if (address !== null) return address;
  throw new BuildError(
    'usage',
    `${origin}: expected an address such as https://HOST/PATH, http://HOST/PATH or file:///PATH.`,
  );
}

export function withoutLogin(address: string): string {
  return address.replace(/(?<=^\w+:\/\/)[^/]*@/, '');
}
