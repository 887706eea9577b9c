import t from 'tap';
import { parse } from 'yaml';
import { readUserData } from './collect/user-data.ts';
import { decodeYaml } from './decode-yaml.ts';
import { withoutSecrets } from './without-secrets.ts';

const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');

function readCloudConfig(text: string): unknown {
  const data = readUserData(bytesOf(`#cloud-config\n${text}`));
  return data.kind === 'configuration' ? parse(data.text) : data;
}

t.test('decodeYaml accepts another encoding only in comments', async (t) => {
  t.match(decodeYaml(bytesOf('# Caf\xe9\na: b # K\xfcche\r\n')), { kind: 'text' });
  for (const value of ['\n Caf\xe9', '"x\n # \xe9"', '|\n # \xe9', '\n b#\xe9'])
    t.match(decodeYaml(bytesOf(`# \xe9\na: ${value}\n`)), { kind: 'undecodable', line: 3 }, value);
});

t.test('withoutSecrets removes the secret from a file with such a comment', async (t) => {
  for (const mark of ['', '\xef\xbb\xbf'])
    t.equal(withoutSecrets(bytesOf(`${mark}cluster: { name: a, secret: abcdef } # \xe9\n`)).kind, 'taken');
});

t.test('readUserData accepts another encoding outside of the values for Trivet', async (t) => {
  t.same(readCloudConfig('motd: Caf\xe9\ntrivet:\n  # \xe9\n  a: 1\n'), { a: 1 });
  t.match(readCloudConfig('motd: Caf\xe9\ntrivet:\n  a: \xe9\n'), { problem: /^line 4: .*not UTF-8/ });
});

t.test('readUserData resolves anchors from the whole #cloud-config', async (t) => {
  const anchors = 'x-n: &n shop\nx-c: &c\n  name: *n\nx-all: &all { cluster: *c }\n';
  for (const part of ['{cluster: {name: *n}}', '\n  cluster: *c # c\n', '*all', '\n  cluster:\n    <<: *c\n'])
    t.same(readCloudConfig(`${anchors}trivet: ${part}`), { cluster: { name: 'shop' } }, part);
  t.match(readCloudConfig('x: &x [*x]\ntrivet: { a: *x }'), { kind: 'broken' });
});
