/** Chooses the address of a sign-in link, and formats the link for a terminal. Pure. */

import { isIPv6 } from 'node:net';
import { renderUnicodeCompact } from 'uqr';
import type { DashboardLinks } from '../admin/dashboard.ts';
import { oneLine } from '../base/terminal-output.ts';
import { parseEndpoint } from '../peers/address-book.ts';
import type { Endpoint } from '../peers/endpoint.ts';

/** Only the issuing node accepts a link, so the floating address is avoided: it may move to another node. */
export function chooseEndpoint(links: DashboardLinks, address: string | undefined): Endpoint {
  const { published, askedHost, floating, host, port } = links;
  const usual = { host: askedHost && askedHost !== floating ? askedHost : host, port };
  return readAddress(address ?? published, port) ?? usual;
}

export function readAddress(text: string, defaultPort: number): Endpoint | null {
  const endpoint = parseEndpoint(text, defaultPort);
  return endpoint?.port && (/^[\w.-]+$/.test(endpoint.host) || isIPv6(endpoint.host)) ? endpoint : null;
}

const certificateNotes = {
  site: 'A browser warns until it trusts the CA of the site (trivet site-ca).',
  temporary: 'A browser will warn, because the CA of the site has not signed for this node yet.',
};

export function formatLinks(links: DashboardLinks, link: string, hasColours: boolean): string {
  const { node, user, expiresInSeconds, issuer, fingerprint } = links;
  // The blocks are the light modules. Set both colours, so that the code is also right on a light terminal.
  const code = renderUnicodeCompact(link, { border: 3 })
    .split('\n')
    .map((line) => (hasColours ? `  \x1b[97;40m${line}\x1b[0m` : `  ${line}`));
  return [
    oneLine(`The dashboard of ${node}, with the rights of ${user}:`),
    '',
    ...code,
    '',
    `  ${oneLine(link)}`,
    '',
    `The link works once, within ${Math.round(expiresInSeconds / 60)} minutes.`,
    ...(link.startsWith('https://127.') ? ['Its address works only on this computer, not on a phone.'] : []),
    ...(issuer === 'user'
      ? []
      : [`${certificateNotes[issuer]} The certificate’s SHA-256:`, oneLine(fingerprint)]),
    '',
  ].join('\n');
}
