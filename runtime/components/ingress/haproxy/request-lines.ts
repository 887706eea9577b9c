/** Writes the lines of a frontend that prepare each request: its path, and its visitor. Pure. */

import { standardPorts } from '../declaration.ts';
import type { Scheme } from '../routes/route.ts';
import { rangeLines } from './access-lines.ts';
import { regex } from './words.ts';

const normalizers = [
  // Without `strict`, HAProxy 3.0 decodes nothing if the rule has a condition.
  'percent-decode-unreserved strict',
  'path-merge-slashes',
  'path-strip-dot',
  'path-strip-dotdot full',
];

/**
 * Routes match the normalized path. `req.sent` keeps the original for the pod, unless an application could
 * read it as a path outside of its route, such as `/admin/../public` or `//public/admin`.
 */
export const pathLines: readonly string[] = [
  'http-request set-var(req.odd) bool(1) if { path -m sub % /. // }',
  'acl odd var(req.odd) -m found',
  `http-request set-var(req.sent) path if odd !{ path -m reg ${regex('(?i)^//|/(\\.|%2e){1,2}(/|$)')} }`,
  // The normalizers would also change the query.
  'http-request set-var(req.query) query if odd',
  'http-request set-pathq %[path] if odd',
  ...normalizers.map((name) => `http-request normalize-uri ${name} if odd`),
  'http-request set-pathq %[path]?%[var(req.query)] if { var(req.query) -m found }',
];

/** The number of trusted proxies in a row that are skipped in X-Forwarded-For. */
const maxProxies = 4;

/** Afterwards, `src` and `txn.scheme` are those of the visitor. */
export function forwardingLines(scheme: Scheme, trustedProxies: readonly string[]): readonly string[] {
  const isProxied = trustedProxies.length > 0;
  const orOwn = (name: string, own: string | number) => (isProxied ? `%[var(req.front_${name})]` : own);
  return [
    `http-request set-var(txn.scheme) str(${scheme})`,
    ...(isProxied ? proxyLines(trustedProxies) : []),
    // CGI programs would take it for the variable HTTP_PROXY.
    'http-request del-header proxy',
    'http-request del-header forwarded',
    // CGI programs also read `x_forwarded_for` as `x-forwarded-for`.
    `http-request del-header ${regex('^(x[-_](forwarded[-_]|real[-_]ip$)|ssl.client.)')} -m reg`,
    'http-request set-header x-real-ip %[src]',
    'http-request add-header x-forwarded-for %[src]',
    `http-request add-header x-forwarded-host ${orOwn('host', '%[req.fhdr(host)]')}`,
    `http-request add-header x-forwarded-proto ${isProxied ? '%[var(txn.scheme)]' : scheme}`,
    `http-request add-header x-forwarded-port ${orOwn('port', standardPorts[scheme])}`,
  ];
}

/** A proxy appends to the headers that the visitor has sent, so they are read from their end. */
function proxyLines(ranges: readonly string[]): readonly string[] {
  return [
    ...rangeLines('trusted', ranges),
    'http-request set-var(txn.scheme) req.hdr(x-forwarded-proto,-1),lower if trusted { req.hdr(x-forwarded-proto,-1) -i http https }',
    'http-request set-var(req.front_host) req.fhdr(host)',
    'http-request set-var(req.front_host) req.hdr(x-forwarded-host,-1) if trusted',
    ...Object.entries(standardPorts).map(
      ([scheme, port]) =>
        `http-request set-var(req.front_port) str(${port}) if { var(txn.scheme) -m str ${scheme} }`,
    ),
    'http-request set-var(req.front_port) req.hdr(x-forwarded-port,-1) if trusted',
    ...Array.from({ length: maxProxies }, (_, index) => `(x-forwarded-for,-${index + 1})`).flatMap(
      (entry) => [
        // An unreadable entry must not give the visitor the proxy's own rights.
        `http-request set-src ipv4(0.0.0.0) if trusted { req.hdr${entry} -m found } !{ req.hdr_ip${entry} -m found }`,
        `http-request set-src req.hdr_ip${entry} if trusted`,
      ],
    ),
  ];
}
