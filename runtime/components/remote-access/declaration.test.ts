import t from 'tap';
import { addonsSchema } from '../../config/addons/schema.ts';

const key = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBVfVrEnnHqWkTkvTMK1pVPkMoUHHRpCDTZGiYBfFh8a';
const parse = (settings: object) => addonsSchema.safeParse({ 'remote-access': settings });

t.test('hostKeys takes key files and the output of ssh-keyscan', async (t) => {
  for (const text of [key, `${key} root@relay\r\n`, `# relay:443 SSH-2.0\n[relay]:443 ${key}\n`])
    t.strictSame(parse({ hostKeys: text }).data?.['remote-access']?.hostKeys, [key]);
});

t.test('no setting can add a line or an option to the files of ssh', async (t) => {
  const refused = {
    hostKeys: [`${key}\n@cert-authority * ${key}`, 'SHA256:abc', '-----BEGIN OPENSSH PRIVATE KEY-----', ['']],
    user: ['a"\nProxyCommand x', '%h', 'Root', ''],
    relay: ['ada@relay', 'ssh://relay', 'relay:0', 'relay:65536', 'relay\n', '-oProxyCommand', '::1'],
  };
  for (const [field, values] of Object.entries(refused))
    for (const value of values)
      t.strictSame(parse({ [field]: value }).error?.issues[0]?.path, ['remote-access', field], String(value));
  for (const relay of ['relay.example.net', '192.0.2.1:443', '[2001:db8::1]:22'])
    t.ok(parse({ relay }).success);
});
