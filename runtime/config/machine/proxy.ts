/**
 * The proxy for requests to servers outside of the site. systemd passes the proxy's URL to the container
 * engine and to the agent in the usual environment variables, together with a list of servers that bypass the
 * proxy. The agent reads these variables in `base/http/proxy.ts`. Pure.
 */
import { isIP } from 'node:net';
import * as z from 'zod';
import type { SettingsFile } from './network-files.ts';
import type { Network } from './network-schema.ts';

const proxyUrl = z
  .string()
  .refine(
    isProxyUrl,
    'must be the URL of a proxy without a path, such as http://proxy.example.net:3128 or http://USER:PASSWORD@192.0.2.3:3128',
  );

export const proxySchema = z
  .strictObject({
    http: proxyUrl.optional().describe('The proxy for URLs that begin with `http:`.'),
    https: proxyUrl
      .optional()
      .describe('The proxy for URLs that begin with `https:`, as the URLs of most registries do.'),
    no: z
      .array(
        z
          .string()
          .refine(
            isServer,
            'must be a host name, a domain such as .example.net, an address, or a network such as 192.0.2.0/24',
          ),
      )
      .max(200)
      .default([])
      .describe(
        'Further servers that the machine reaches directly. Private addresses need no entry, but host names do, whatever their address.',
      ),
  })
  .refine(({ http, https }) => http !== undefined || https !== undefined, {
    message: 'needs "http" or "https", or both, such as "https: http://proxy.example.net:3128"',
  });

/** A recipe's proxy has no credentials, because everybody who has the image could read them. */
export const recipeProxySchema = proxySchema.superRefine((proxy, context) => {
  const message =
    'must have no user or password, because they would be in the image: give them to each machine, with "trivet flash --proxy" or in machine.yaml';
  for (const field of ['http', 'https'] as const)
    if (proxy[field]?.includes('@')) context.addIssue({ code: 'custom', path: [field], message });
});

type Proxy = z.infer<typeof proxySchema>;

function isProxyUrl(text: string): boolean {
  const url = URL.canParse(text) ? new URL(text) : null;
  const isPlain = url !== null && ['', '/'].includes(url.pathname) && url.search === '' && url.hash === '';
  return isPlain && /^https?:$/.test(url.protocol) && /^https?:\/\//i.test(text);
}

function isServer(text: string): boolean {
  const [host = '', length] = text.split('/');
  if (length === undefined) return isIP(host) !== 0 || /^(\*?\.)?[A-Za-z0-9][A-Za-z0-9.-]{0,250}$/.test(host);
  return isIP(host) !== 0 && /^\d{1,3}$/.test(length) && Number(length) <= (isIP(host) === 4 ? 32 : 128);
}

/**
 * Servers that are never reached through the proxy: the machine itself, metadata servers, other nodes, pods
 * and Services. A node with a public address must be listed in `proxy.no`, or be in a network of this
 * machine.
 */
const direct = [
  'localhost',
  '127.0.0.0/8',
  '::1',
  '169.254.0.0/16',
  'fe80::/10',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '172.16.0.0/12',
  '192.168.0.0/16',
  'fc00::/7',
  '.local',
  '.internal',
  '.svc',
];

/** systemd reads these files for `containerd.service` and `trivet.service`. The machine's variables win. */
const environmentFiles = { image: '/usr/lib/trivet/proxy.env', machine: '/run/trivet/proxy.env' } as const;

export function proxyFiles(
  proxy: Proxy | undefined,
  { interfaces, bonds }: Network,
  owner: keyof typeof environmentFiles,
): readonly SettingsFile[] {
  if (proxy === undefined) return [];
  const links = [...interfaces, ...bonds].flatMap((link) => [link, ...link.vlans]);
  const own = links.flatMap(({ addresses }) => addresses);
  const lines = [
    ...(proxy.http === undefined ? [] : [`HTTP_PROXY=${normalUrl(proxy.http)}`]),
    ...(proxy.https === undefined ? [] : [`HTTPS_PROXY=${normalUrl(proxy.https)}`]),
    `NO_PROXY=${[...direct, ...own, ...proxy.no].join(',')}`,
  ];
  return [{ path: environmentFiles[owner], content: `${lines.join('\n')}\n`, mode: 0o600 }];
}

/** Encodes special characters in the password, so that systemd does not change them. */
function normalUrl(text: string): string {
  return new URL(text).href.replace(/\/$/, '').replaceAll("'", '%27');
}
