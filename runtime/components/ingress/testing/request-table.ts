/** Objects that need no annotations, and the answers to requests. The same table runs against Traefik. */
import type { Answer, Visit } from './http.ts';
import {
  backendOf,
  gatewayOf,
  httpListener,
  httpRouteOf,
  ingressOf,
  pemFor,
  ruleOf,
  secretOf,
  serviceOf,
} from './objects.ts';

export interface Row extends Visit {
  readonly url: string;
  readonly answer: Partial<Answer>;
  /** Traefik's answer, if it differs. docs/ingress.md lists these. */
  readonly ofTraefik?: Partial<Answer>;
}

const rewrite = (urlRewrite: object) => [{ type: 'URLRewrite', urlRewrite }];
const redirect = (fields: object) => [
  { type: 'RequestRedirect', requestRedirect: { statusCode: 302, ...fields } },
];
const prefix = (replacePrefixMatch: string) => ({ path: { type: 'ReplacePrefixMatch', replacePrefixMatch } });
const full = (replaceFullPath: string) => ({ path: { type: 'ReplaceFullPath', replaceFullPath } });
const exact = (name: string, value: string) => ({ type: 'Exact', name, value });
const modifier = {
  set: [{ name: 'x-set', value: 'new' }],
  add: [{ name: 'x-add', value: 'two' }],
  remove: ['x-application'],
};
const paths = [
  ['Prefix', '/foo', 'a'],
  ['Exact', '/foo', 'b'],
  ['Prefix', '/foo/bar/', 'b'],
  ['Exact', '/dir/', 'a'],
  ['ImplementationSpecific', '/any', 'a'],
] as const;
const tls = { mode: 'Terminate', certificateRefs: [{ group: '', kind: 'Secret', name: 'gate' }] };

export const tableObjects = [
  serviceOf('empty'),
  secretOf('safe', pemFor('safe.test')),
  secretOf('gate', pemFor('*.gate.test')),
  ingressOf('paths', { paths }),
  ingressOf('wild', { host: '*.wild.test', paths }),
  ingressOf('tame', { host: 'tame.wild.test', paths: [['Prefix', '/foo/x', 'b']] }),
  ingressOf('merged', { host: 'paths.test', paths: [['Prefix', '/merged', 'b']] }),
  ingressOf('hostless', { host: '', paths: [['Prefix', '/everywhere', 'b']] }),
  ingressOf('safe', { spec: { tls: [{ hosts: ['safe.test'], secretName: 'safe' }] } }),
  ingressOf('empty', { paths: [['Prefix', '/', 'empty']] }),
  ingressOf('missing', { paths: [['Prefix', '/', 'missing']] }),
  ingressOf('foreign', { spec: { ingressClassName: 'other' } }),
  gatewayOf([
    httpListener,
    { ...httpListener, name: 'https', port: 443, protocol: 'HTTPS', hostname: '*.gate.test', tls },
  ]),
  httpRouteOf('gate', [ruleOf('b', '/')], { hostnames: ['*.gate.test'] }),
  httpRouteOf('match', [
    ruleOf('a', '/'),
    ruleOf('b', '/v2'),
    ruleOf('b', '/', { method: 'DELETE' }),
    ruleOf('b', '/', { headers: [exact('X-One', '1'), exact('x-two', 'a, b')] }),
    ruleOf('b', '/', { headers: [{ type: 'RegularExpression', name: 'x-id', value: '[0-9]+' }] }),
    ruleOf('b', '/', { queryParams: [exact('animal', 'blue whale')] }),
    ruleOf('b', '', { path: { type: 'Exact', value: '/one' } }),
    ruleOf('b', '', { path: { type: 'RegularExpression', value: '/id/[0-9]+' } }),
  ]),
  httpRouteOf('filter', [
    ruleOf('a', '/strip', {}, rewrite(prefix('/'))),
    ruleOf('a', '/old', {}, rewrite(prefix('/new'))),
    ruleOf('a', '/full', {}, rewrite({ hostname: 'inner.test', ...full('/page') })),
    ruleOf('', '/secure', {}, redirect({ scheme: 'https', statusCode: 301 })),
    ruleOf('', '/away', {}, redirect({ hostname: 'other.test', port: 8080, ...prefix('/here') })),
    ruleOf('a', '/in', {}, [{ type: 'RequestHeaderModifier', requestHeaderModifier: modifier }]),
    ruleOf('a', '/out', {}, [{ type: 'ResponseHeaderModifier', responseHeaderModifier: modifier }]),
    { ...ruleOf('', '/weights'), backendRefs: [backendOf('a', 0), backendOf('b', 5)] },
  ]),
  httpRouteOf('broken', [ruleOf('missing', '/'), ruleOf('a', '/fine')]),
];

const [a, b, none] = [{ name: 'a' }, { name: 'b' }, { status: 404 }];
const forged = {
  'x-forwarded-for': '192.0.2.9',
  'x-real-ip': '192.0.2.9',
  'x-forwarded-proto': 'https',
  'x-forwarded-prefix': '/x',
};

export const requestTable: readonly Row[] = [
  // The first host is in HAProxy's tree, and the second in its list.
  ...['paths.test', 'x.wild.test'].flatMap((host) => [
    { url: `${host}/`, answer: none },
    { url: `${host}/foo`, answer: b, ofTraefik: a },
    { url: `${host}/dir/?x=/1`, answer: { ...a, url: '/dir/?x=/1' } },
    { url: `${host}/foo/`, answer: a },
    { url: `${host}/FOO`, answer: none },
    { url: `${host}/food`, answer: none },
    { url: `${host}/foo/bar`, answer: b },
    { url: `${host}/foo/bar/baz`, answer: b },
    { url: `${host}/foo/barn`, answer: a },
    { url: `${host}/dir`, answer: none },
    { url: `${host}/dir/`, answer: a },
    { url: `${host}/anything`, answer: a, ofTraefik: none },
    { url: `${host}/everywhere`, answer: b },
    { url: `${host.toUpperCase()}:80/foo/`, answer: a },
  ]),
  { url: 'paths.test./foo/bar', answer: b },
  { url: 'paths.test/merged', answer: b },
  { url: 'paths.test/any/../foo//./bar', answer: { ...b, url: '/foo/bar' } },
  {
    url: 'paths.test/%66oo/a%20b',
    answer: { ...a, url: '/%66oo/a%20b' },
    ofTraefik: { ...a, url: '/foo/a%20b' },
  },
  { url: 'tame.wild.test/foo/x', answer: b },
  { url: 'tame.wild.test/foo/y', answer: a },
  { url: 'wild.test/foo', answer: none },
  { url: 'x.y.wild.test/foo', answer: none },
  { url: 'foreign.test/', answer: none },
  { url: 'empty.test/', answer: { status: 503 } },
  { url: 'missing.test/', answer: { status: 503 }, ofTraefik: none },
  {
    url: 'paths.test/foo',
    headers: forged,
    answer: {
      sent: {
        host: 'paths.test',
        'x-forwarded-for': '127.0.0.1',
        'x-real-ip': '127.0.0.1',
        'x-forwarded-proto': 'http',
        'x-forwarded-host': 'paths.test',
        'x-forwarded-port': '80',
        'x-forwarded-prefix': undefined,
      },
    },
  },
  {
    url: 'https://safe.test/',
    answer: { ...a, subject: 'safe.test', sent: { 'x-forwarded-proto': 'https' } },
  },
  {
    url: 'safe.test/x?y',
    answer: { status: 308, headers: { location: 'https://safe.test/x?y' } },
    ofTraefik: a,
  },
  { url: 'https://paths.test/foo/bar', answer: b },
  { url: 'https://x.gate.test/', answer: { ...b, subject: '*.gate.test' } },
  { url: 'x.y.gate.test/', answer: b },
  { url: 'gate.test/', answer: none },
  { url: 'https://match.test/', answer: none },
  { url: 'match.test/', answer: a },
  { url: 'match.test/v2/x', answer: b },
  { url: 'match.test/v2x', answer: a },
  { url: 'match.test/one', answer: b },
  { url: 'match.test/one/', answer: a },
  { url: 'match.test/id/12', answer: b },
  { url: 'match.test/id/12x', answer: a, ofTraefik: b },
  { url: 'match.test/', method: 'DELETE', answer: b },
  { url: 'match.test/', headers: { 'x-one': '1' }, answer: a },
  { url: 'match.test/', headers: { 'x-one': '1', 'X-Two': 'a, b' }, answer: b },
  { url: 'match.test/', headers: { 'x-id': '12' }, answer: b },
  { url: 'match.test/?x=1&animal=blue%20whale', answer: b },
  { url: 'match.test/?animal=blue', answer: a },
  { url: 'filter.test/strip', answer: { url: '/' } },
  { url: 'filter.test/strip/x?y=1', answer: { url: '/x?y=1' } },
  { url: 'filter.test/old', answer: { url: '/new' } },
  { url: 'filter.test/old/x/', answer: { url: '/new/x/' } },
  { url: 'filter.test/full/x?y', answer: { url: '/page?y', sent: { host: 'inner.test' } } },
  {
    url: 'filter.test/secure?x',
    answer: { status: 301, headers: { location: 'https://filter.test/secure?x' } },
  },
  {
    url: 'filter.test/away/x',
    answer: { status: 302, headers: { location: 'http://other.test:8080/here/x' } },
    ofTraefik: { status: 302, headers: { location: '//other.test:8080/here/x' } },
  },
  {
    url: 'filter.test/in',
    headers: { 'x-set': 'old', 'x-add': 'one', 'x-application': 'x' },
    answer: { sent: { 'x-set': 'new', 'x-add': 'one, two', 'x-application': undefined } },
  },
  {
    url: 'filter.test/out',
    answer: { headers: { 'x-set': 'new', 'x-add': 'two', 'x-application': undefined } },
  },
  { url: 'filter.test/weights', answer: b },
  { url: 'broken.test/', answer: { status: 500 } },
  { url: 'broken.test/fine', answer: a },
];
