import t from 'tap';
import { parse } from 'yaml';
import { readUserData } from './collect/user-data.ts';
import { withoutSecrets } from './without-secrets.ts';

const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');

function readCloudConfig(text: string): unknown {
  const data = readUserData(bytesOf(`#cloud-config\n${text}`));
  return data.kind === 'configuration' ? parse(data.text) : data;
}

t.test('withoutSecrets reports a secret in a file that is not UTF-8', async (t) => {
  t.equal(withoutSecrets(bytesOf('cluster: { name: a, secret: abcdef } # \xe9\n')).kind, 'unable');
});

t.test('readUserData refuses data for Trivet that is not UTF-8, and names the line', async (t) => {
  t.match(readCloudConfig('trivet:\n  a: \xe9\n'), { kind: 'broken', problem: /^line 3: .*not UTF-8/ });
});

t.test('readUserData resolves anchors from the whole #cloud-config', async (t) => {
  const anchors = 'x-n: &n shop\nx-c: &c\n  name: *n\nx-all: &all { cluster: *c }\n';
  for (const part of ['{cluster: {name: *n}}', '\n  cluster: *c # c\n', '*all', '\n  cluster:\n    <<: *c\n'])
    t.same(readCloudConfig(`${anchors}trivet: ${part}`), { cluster: { name: 'shop' } }, part);
  t.match(readCloudConfig('x: &x [*x]\ntrivet: { a: *x }'), { kind: 'broken' });
});
