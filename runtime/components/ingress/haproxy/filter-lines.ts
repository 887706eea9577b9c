/** Writes the filters of a route as lines of a backend. Pure. */
import { type CorsFilter, type Filter, standardPorts } from '../routes/route.ts';
import { literal, regex, word } from './words.ts';

/** The host of the request, without its port. */
export const hostSample = 'req.fhdr(host),field(1,:),rtrim(.),lower';
/** HAProxy's longest timeout is a little more: 2^31 milliseconds. */
export const maxTimeoutMilliseconds = 24 * 86_400_000;
/** A silent WebSocket is closed after this time. */
export const tunnelMilliseconds = 3_600_000;
/** A request of this size fits into HAProxy's buffer, so that its body can be measured. */
const measurableBytes = 12_000;

/** @param text is never a user's text */
export function answer(status: number, text: string): string {
  return `http-request return status ${status} content-type text/plain string "${text}\\n"`;
}

export function filterLines(filter: Filter): readonly string[] {
  switch (filter.kind) {
    case 'fail':
      return [answer(filter.status, 'This route has no valid backend.')];
    case 'allow':
    case 'deny':
      return [
        ...filter.ranges.map((range) => `acl ${filter.kind} src -n -- ${word(range)}`),
        `${answer(403, 'Your address has no access.')} ${filter.kind === 'allow' ? 'unless allow' : 'if deny'}`,
      ];
    case 'refuseEncodedSlash':
      return [`${answer(400, 'The path has an encoded slash.')} if { path -i -m sub %2f %5c }`];
    case 'bodyLimit':
      return bodyLimitLines(filter.bytes);
    case 'timeout': {
      const milliseconds = Math.min(filter.milliseconds, maxTimeoutMilliseconds);
      const names =
        filter.of === 'server' && milliseconds > tunnelMilliseconds ? ['server', 'tunnel'] : [filter.of];
      return names.map((name) => `timeout ${name} ${milliseconds}ms`);
    }
    case 'affinity': {
      const age = filter.maxAgeSeconds === null ? '' : ` attr Max-Age=${filter.maxAgeSeconds}`;
      return [`cookie ${word(filter.cookie)} insert indirect nocache httponly${age}`];
    }
    case 'header': {
      const { of, action, name, value } = filter;
      const line = `${of === 'request' ? 'http-request' : 'http-after-response'} ${action}-header ${word(name)}`;
      return [action === 'del' ? line : `${line} ${literal(value)}`];
    }
    case 'rewrite': {
      const parts = filter.parts.map((part) => (typeof part === 'number' ? `\\\\${part}` : literal(part)));
      // The result must begin with exactly one slash, whatever the groups contain.
      return [
        `http-request replace-path ${regex(`(?i)^(?:${filter.pattern}).*`)} /${parts.join('')}`,
        'http-request replace-path ^/+(.*) /\\\\1',
      ];
    }
    case 'redirect': {
      const { scheme, host, port, status } = filter;
      const authority = `${host ? literal(host) : `%[${hostSample}]`}${port === standardPorts[scheme] ? '' : `:${port}`}`;
      return [`http-request redirect code ${status} location ${scheme}://${authority}%[pathq]`];
    }
    case 'redirectToUrl':
      return [
        `http-request redirect code ${filter.status} location ${filter.url.split('$request_uri').map(literal).join('%[pathq]')}`,
      ];
    case 'redirectRoot':
      return [`http-request redirect code 302 location ${literal(filter.path)} if { path / }`];
    case 'cors':
      return corsLines(filter);
  }
}

/** HAProxy streams bodies, and cannot stop one at a limit. So a large body must announce its length. */
function bodyLimitLines(bytes: number): readonly string[] {
  return [
    'acl announced req.hdr(content-length) -m found',
    `http-request wait-for-body time 60s at-least ${measurableBytes} unless announced`,
    'http-request set-var(req.size) req.body_size',
    `${answer(413, 'The body is too large.')} if { var(req.size) -m int gt ${bytes} }`,
    `acl unmeasured req.hdrs,length,add(req.size) -m int ge ${measurableBytes}`,
    `${answer(411, 'This route limits bodies, so send Content-Length.')} if !announced { var(req.size) -m int gt 0 } unmeasured`,
  ];
}

function corsLines({ origins, headers }: CorsFilter): readonly string[] {
  const set = (name: string, value: string) =>
    `http-after-response set-header ${name} ${value} if { var(txn.origin) -m found }`;
  const choice =
    origins === null
      ? ['http-request set-var(txn.origin) str(*)']
      : [
          `acl origin req.fhdr(origin) -m reg -- ${regex(`(?i)^(?:${origins})$`)}`,
          'http-request set-var(txn.origin) req.fhdr(origin) if origin',
          'http-after-response add-header vary Origin',
        ];
  return [
    ...choice,
    'http-request return status 204 if METH_OPTIONS { req.hdr(access-control-request-method) -m found }',
    set('access-control-allow-origin', '%[var(txn.origin)]'),
    ...headers.map(([name, value]) => set(name, literal(value))),
  ];
}
