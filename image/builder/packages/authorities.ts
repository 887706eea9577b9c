/**
 * Does the work of the installation script of ca-certificates, which joins the package's files to a bundle.
 */

export const authorityFiles = {
  sources: 'usr/share/ca-certificates/mozilla',
  /** Debian's programs, and those written in Go, read this file by default. */
  bundle: 'etc/ssl/certs/ca-certificates.crt',
} as const;

export async function joinAuthorities(
  names: readonly string[],
  read: (name: string) => Promise<string>,
): Promise<string> {
  let bundle = '';
  for (const name of names.toSorted()) bundle += `${(await read(name)).trim()}\n`;
  return bundle;
}
