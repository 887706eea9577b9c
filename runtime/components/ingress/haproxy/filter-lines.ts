/** Writes the filters of a route as lines of a backend. Pure. */

import { standardPorts } from '../declaration.ts';
import type { AffinityFilter, CorsFilter, Filter, Target } from '../routes/route.ts';
import { escapeRegex } from '../routes/values.ts';
import { accessLines } from './access-lines.ts';
import { spellingLines } from './spelling-lines.ts';
import { answer, type Definitions, hostSample, literal, regex, word } from './words.ts';

/** HAProxy's longest timeout is a little more: 2^31 milliseconds. */
export const maxTimeoutMilliseconds = 24 * 86_400_000;
/** A silent WebSocket or gRPC stream is closed after this time. */
export const tunnelMilliseconds = 3_600_000;
/** A request of this size fits into HAProxy's buffer, so that its body can be measured. */
const measurableBytes = 12_000;
const isHttps = '{ var(txn.scheme) -m str https }';

/** These filters must see the same path as the pod. */
const needNormalPath: readonly Filter['kind'][] = ['guardPath', 'rewrite', 'externalAuth'];

export function targetLines({ filters }: Target, define: Definitions): readonly string[] {
  const isNormal = filters.some(({ kind }) => needNormalPath.includes(kind));
  return [
    ...(isNormal ? [] : ['http-request set-path %[var(req.sent)] if { var(req.sent) -m found }']),
    ...filters.flatMap((filter) => filterLines(filter, define)),
  ];
}

function filterLines(filter: Filter, define: Definitions): readonly string[] {
  switch (filter.kind) {
    case 'fail':
      return [answer(filter.status, 'This route has no valid backend.')];
    case 'allow':
    case 'deny':
    case 'password':
    case 'externalAuth':
    case 'clientCertificate':
      return accessLines(filter, define);
    case 'guardPath':
      return spellingLines(filter);
    case 'requireHttps':
      return [`http-request redirect code 308 location https://%[${hostSample}]%[pathq] unless ${isHttps}`];
    case 'bodyLimit':
      return bodyLimitLines(filter.bytes);
    case 'timeout': {
      const milliseconds = Math.min(filter.milliseconds, maxTimeoutMilliseconds);
      const names =
        filter.of === 'server' && milliseconds > tunnelMilliseconds ? ['server', 'tunnel'] : [filter.of];
      return names.map((name) => `timeout ${name} ${milliseconds}ms`);
    }
    case 'affinity':
      return affinityLines(filter);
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

/** HAProxy streams bodies, and cannot stop one at a limit. So a large body without a length passes. */
function bodyLimitLines(bytes: number): readonly string[] {
  const wait = `http-request wait-for-body time 60s at-least ${bytes + 1} unless { req.hdr(content-length) -m found }`;
  return [
    ...(bytes < measurableBytes ? [wait] : []),
    `${answer(413, 'The body is too large.')} if { req.body_size gt ${bytes} } || { req.hdr_val(content-length) gt ${bytes} }`,
  ];
}

/** HAProxy's own cookie always has the path `/`, so two Services of one host would overwrite each other's. */
function affinityLines({ cookie, path, attributes }: AffinityFilter): readonly string[] {
  const own = `${escapeRegex(cookie)}=[0-9a-f]{24}`;
  const replace = (pattern: string, ending: string) =>
    `http-after-response replace-header set-cookie ${regex(pattern)} \\\\1${literal(`; ${ending}`)}`;
  return [
    `cookie ${word(cookie)} insert indirect nocache`,
    replace(`^(${own}); path=/$`, [`Path=${path || '/'}`, ...attributes, 'HttpOnly'].join('; ')),
    ...(attributes.includes('Secure') ? [] : [`${replace(`^(${own};.*)`, 'Secure')} if ${isHttps}`]),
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
