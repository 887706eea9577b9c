/** Writes the filters that restrict access as lines of a backend. Pure. */
import type {
  AccessFilter,
  ClientCertificateFilter,
  ExternalAuthFilter,
  PasswordFilter,
  UrlVariable,
} from '../routes/access.ts';
import { maxAuthCookies } from './auth-script.ts';
import { answer, type Definitions, digestOf, hostSample, literal, regex, section, word } from './words.ts';

const variableSamples: Readonly<Record<UrlVariable, string>> = {
  host: hostSample,
  http_host: 'req.fhdr(host)',
  best_http_host: 'req.fhdr(host)',
  scheme: 'var(txn.scheme)',
  pass_access_scheme: 'var(txn.scheme)',
  request_method: 'method',
  request_uri: 'pathq',
  escaped_request_uri: 'pathq,url_enc',
};

const verdict = (status: number) => `{ var(req.verdict) -m int ${status} }`;
const unlessAdmitted = [
  `${answer(503, 'The login cannot be checked.')} unless ${verdict(200)}`,
  'http-request unset-var(req.verdict)',
];

export function accessLines(filter: AccessFilter, define: Definitions): readonly string[] {
  switch (filter.kind) {
    case 'allow':
    case 'deny':
      return [
        ...rangeLines(filter.kind, filter.ranges),
        `${answer(403, 'Your address has no access.')} ${filter.kind === 'allow' ? 'unless allow' : 'if deny'}`,
      ];
    case 'password':
      return [...rangeLines('exempt', filter.exempt), ...passwordLines(filter, define)];
    case 'externalAuth':
      return [...rangeLines('exempt', filter.exempt), ...externalLines(filter, define)];
    case 'clientCertificate':
      return certificateLines(filter);
  }
}

export function rangeLines(name: string, ranges: readonly string[]): readonly string[] {
  if (ranges.length === 0) return [`acl ${name} always_false`];
  return ranges.map((range) => `acl ${name} src -n -- ${word(range)}`);
}

function passwordLines({ users, realm }: PasswordFilter, define: Definitions): readonly string[] {
  const entries = users.map(([name, hash]) => `${Buffer.from(name).toString('hex')} ${hash}\n`).join('');
  const list = `users_${digestOf(entries)}`;
  const forCrypt = users.filter(([, hash]) => !/^(\$apr1\$|\{SHA\})/.test(hash));
  define.section(
    section(
      `userlist ${list}`,
      forCrypt.map(([name, hash]) => `user ${word(name)} password ${word(hash)}`),
    ),
  );
  const challenge = literal(`Basic realm="${realm.replace(/["\\]/g, '\\$&')}"`);
  return [
    `http-request set-var(req.hash) http_auth_user,hex,lower,map(${define.file('map', entries)})`,
    'http-request set-var(req.verdict) int(200) if exempt',
    `http-request lua.password ${list} unless exempt`,
    `${answer(401, 'Sign in.')} hdr www-authenticate ${challenge} if ${verdict(401)}`,
    `${answer(429, 'Too many wrong passwords. Try again.')} hdr retry-after 1 if ${verdict(429)}`,
    ...unlessAdmitted,
    'http-request del-header authorization',
  ];
}

function externalLines(filter: ExternalAuthFilter, define: Definitions): readonly string[] {
  const { upstream, method, authority, path, signIn, headers } = filter;
  if (upstream === undefined) return unlessAdmitted;
  const backend = define.backend({ weight: 1, filters: [], upstream });
  const add = (name: string, variable: string) =>
    `http-after-response add-header ${name} %[var(${variable})] if { var(${variable}) -m found }`;
  return [
    // The service would take `shop.example:@open.example` for another host than the route does.
    `${answer(400, 'The host is invalid.')} unless { req.fhdr(host) -m reg ${regex('^([\\w.-]*\\w|\\[[\\w:.]+\\])(:\\d+)?$')} }`,
    `http-request set-var-fmt(req.auth_line) ${method}\\x20${expand(path)}`,
    `http-request set-var-fmt(req.auth_host) ${expand(authority)}`,
    `http-request set-var-fmt(req.auth_headers) ${literal(`:${headers.join(':')}`)}`,
    'http-request lua.anonymous if exempt',
    `http-request lua.ask ${define.socket('auth')} ${backend} unless exempt`,
    ...(signIn ? [`http-request redirect code 302 location ${expand(signIn)} if ${verdict(401)}`] : []),
    `${answer(401, 'Sign in.')} if ${verdict(401)}`,
    `${answer(403, 'You have no access.')} if ${verdict(403)}`,
    ...unlessAdmitted,
    add('www-authenticate', 'txn.challenge'),
    ...Array.from({ length: maxAuthCookies }, (_, index) => add('set-cookie', `txn.cookie${index}`)),
  ];
}

function expand(template: string): string {
  return template
    .split(/\$(\w+)/)
    .map((part, index) => (index % 2 ? `%[${variableSamples[part as UrlVariable]}]` : part && literal(part)))
    .join('');
}

/** The handshake has checked the certificate with the CA of the name in SNI, so that must be this host. */
function certificateLines(filter: ClientCertificateFilter): readonly string[] {
  const { host, isOptional, subject, errorPage, isPassedOn } = filter;
  const set = (name: string, value: string) =>
    `http-request set-header ssl-client-${name} ${value} if { ssl_c_used }`;
  const refusal = errorPage
    ? `http-request redirect code 302 location ${literal(errorPage)}`
    : answer(403, 'This host needs a client certificate.');
  const lines = word(`%[ssl_c_der,base64,regsub('(.{1,64})','\\1_',g),url_enc,regsub(_,%0A,g)]`);
  const pem = `-----BEGIN%%20CERTIFICATE-----%%0A${lines}-----END%%20CERTIFICATE-----%%0A`;
  return [
    `acl own_name ssl_fc_sni -i -m str -- ${word(host)}`,
    `${answer(421, 'Open a new connection for this host.')} if { fe_name https } !own_name || { ssl_fc_is_resumed }`,
    ...(isOptional ? [] : [`${refusal} unless { ssl_c_used } { ssl_c_verify 0 }`]),
    ...(subject
      ? [
          `acl subject ssl_c_s_dn(,0,rfc2253) -m reg -- ${regex(subject)}`,
          `${answer(403, 'Your certificate has no access.')} unless subject`,
        ]
      : []),
    'http-request set-header ssl-client-verify %[ssl_c_used,iif(SUCCESS,NONE)] if { ssl_fc }',
    set('subject-dn', '%[ssl_c_s_dn(,0,rfc2253)]'),
    set('issuer-dn', '%[ssl_c_i_dn(,0,rfc2253)]'),
    ...(isPassedOn ? [set('cert', pem)] : []),
  ];
}
