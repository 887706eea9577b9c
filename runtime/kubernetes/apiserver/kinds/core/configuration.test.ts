import t from 'tap';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { created, describeErrors, errorsOfNew, withDefaults } from '../testing/strategy-steps.ts';
import { configMaps } from './config-maps.ts';
import { secrets } from './secrets.ts';
import { serviceAccounts } from './service-accounts.ts';

const base = { apiVersion: 'v1', metadata: { name: 'a', namespace: 'd' } };
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const fixed = 'Forbidden: field is immutable when `immutable` is set';

t.test('invalid config maps are refused with the messages of kube-apiserver', async (t) => {
  const kind = 'ConfigMap';
  for (const [map, expected] of [
    [{ data: { 'a.conf': 'x' }, binaryData: { b: 'AA==' } }, []],
    [
      { data: { a: 'x' }, binaryData: { a: 'AA==' } },
      ['data[a]: Invalid value: "a": duplicate of key present in binaryData'],
    ],
    [{ data: { '..': 'x' } }, ['data[..]: Invalid value: "..": must not be \'..\'']],
    [{ data: { a: 'x'.repeat(1024 * 1024) } }, []],
    [{ data: { a: 'x'.repeat(1024 * 1024), b: 'x' } }, ['[]: Too long: may not be more than 1048576 bytes']],
    [
      { binaryData: { a: Buffer.alloc(1024 * 1024 + 1).toString('base64') } },
      ['[]: Too long: may not be more than 1048576 bytes'],
    ],
  ] as const) {
    t.same(errorsOfNew(configMaps, { ...base, kind, ...map }), expected);
  }
});

t.test('updates can change the labels of an immutable config map, but not data or `immutable`', async (t) => {
  const old = { ...base, kind: 'ConfigMap', data: { a: 'x' }, immutable: true } as ApiObject;
  const update = (next: object) =>
    describeErrors(configMaps.checkUpdate?.({ ...old, ...next } as ApiObject, old));
  t.same(update({ metadata: { name: 'a', labels: { l: '1' } } }), []);
  t.same(update({ data: { a: 'y' } }), [`data: ${fixed}`]);
  t.same(update({ binaryData: { b: 'AA==' } }), [`binaryData: ${fixed}`]);
  t.same(update({ immutable: false, data: {} }), [`immutable: ${fixed}`, `data: ${fixed}`]);
});

t.test('a secret gets the type Opaque, and its stringData becomes data', async (t) => {
  const secret = withDefaults(secrets, {
    ...base,
    kind: 'Secret',
    data: { a: 'AA==' },
    stringData: { b: 'hi' },
  });
  t.match(secret, { type: 'Opaque', data: { a: 'AA==', b: base64('hi') }, stringData: undefined });
});

t.test('a secret must have the data and annotations that its type requires', async (t) => {
  for (const [type, data, expected] of [
    ['kubernetes.io/tls', {}, ['data[tls.crt]: Required value', 'data[tls.key]: Required value']],
    ['kubernetes.io/tls', { 'tls.crt': 'AA==', 'tls.key': 'AA==' }, []],
    ['kubernetes.io/basic-auth', { password: 'AA==' }, []],
    ['kubernetes.io/basic-auth', {}, ['data[username]: Required value', 'data[password]: Required value']],
    ['kubernetes.io/ssh-auth', {}, ['data[ssh-privatekey]: Required value']],
    ['kubernetes.io/dockerconfigjson', {}, ['data[.dockerconfigjson]: Required value']],
    ['kubernetes.io/dockerconfigjson', { '.dockerconfigjson': base64('{"auths":{}}') }, []],
    [
      'kubernetes.io/dockerconfigjson',
      { '.dockerconfigjson': base64('bad') },
      [
        'data[.dockerconfigjson]: Invalid value: "<secret contents redacted>": invalid character \'b\' looking for beginning of value',
      ],
    ],
    [
      'kubernetes.io/service-account-token',
      {},
      ['metadata.annotations[kubernetes.io/service-account.name]: Required value'],
    ],
    ['example.com/own', {}, []],
  ] as const) {
    t.same(errorsOfNew(secrets, { ...base, kind: 'Secret', type, data }), expected, type);
  }
});

t.test('a TLS secret without a certificate or key gets a warning', async (t) => {
  const pem = base64('-----BEGIN X-----\nAA==\n-----END X-----\n');
  const warn = (data: object) =>
    secrets.warn?.(created(secrets, { ...base, kind: 'Secret', type: 'kubernetes.io/tls', data }), null);
  t.same(warn({ 'tls.crt': pem, 'tls.key': pem }), []);
  t.same(warn({ 'tls.crt': '', 'tls.key': pem }), ['tls: failed to find any PEM data in certificate input']);
  t.same(warn({ 'tls.crt': pem }), ['tls: failed to find any PEM data in key input']);
});

t.test('a key whose value is null counts as empty data', async (t) => {
  const data = { '.dockercfg': null, a: null };
  t.same(errorsOfNew(secrets, { ...base, kind: 'Secret', type: 'kubernetes.io/dockercfg', data }), [
    'data[.dockercfg]: Invalid value: "<secret contents redacted>": unexpected end of JSON input',
  ]);
});

t.test('the error for invalid JSON in a secret names the wrong character and its place', async (t) => {
  for (const [text, why] of [
    ['{"a":}', "invalid character '}' looking for beginning of value"],
    ['{"a":1,}', "invalid character '}' looking for beginning of object key string"],
    ['{a:1}', "invalid character 'a' looking for beginning of object key string"],
    ['{"a" 1}', "invalid character '1' after object key"],
    ['{"a":1 "b":2}', "invalid character '\"' after object key:value pair"],
    ['{"a":[1 2]}', "invalid character '2' after array element"],
    ['{"a":1}}', "invalid character '}' after top-level value"],
    ['{"a":"\t"}', "invalid character '\t' in string literal"],
    ['{"a":1.}', "invalid character '}' in numeric literal"],
    ['{"a":1', 'unexpected end of JSON input'],
    ['{"a":"b', 'unexpected end of JSON input'],
    ['[]', 'json: cannot unmarshal array into Go value of type map[string]interface {}'],
  ] as const) {
    const data = { '.dockercfg': base64(text) };
    t.same(
      errorsOfNew(secrets, { ...base, kind: 'Secret', type: 'kubernetes.io/dockercfg', data }),
      [`data[.dockercfg]: Invalid value: "<secret contents redacted>": ${why}`],
      text,
    );
  }
});

t.test('updates cannot change the type of a secret', async (t) => {
  const old = { ...base, kind: 'Secret', type: 'Opaque' } as ApiObject;
  t.same(describeErrors(secrets.checkUpdate?.({ ...old, type: 'x' }, old)), [
    'type: Invalid value: "x": field is immutable',
  ]);
});

t.test('a service account keeps only the names of its secrets', async (t) => {
  const account = { ...base, kind: 'ServiceAccount', secrets: [{ name: 's', namespace: 'other' }] };
  t.same(created(serviceAccounts, account).secrets, [{ name: 's' }]);
});
