import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { parseReference } from '../../../runtime/kubernetes/node/registries/reference.ts';
import { openHelm } from '../../builder/application/render/helm.ts';
import { readMirrorSettings } from '../../builder/packages/mirrors/settings.ts';
import { findLogin } from '../../builder/registry/logins.ts';

const skip = process.geteuid?.() !== 0 && 'needs root';

t.test('a command with sudo has the logins, the mirror and the charts of its user', { skip }, async (t) => {
  // The user may be unable to enter the checkout.
  const top = mkdtempSync(path.join(tmpdir(), 'trivet-sudo-'));
  t.teardown(() => rmSync(top, { recursive: true }));
  chmodSync(top, 0o755);
  const auths = (registrytoken: string, ...hosts: string[]) =>
    Object.fromEntries(hosts.map((host) => [host, { registrytoken }]));
  for (const [name, text] of Object.entries({
    'ann/.docker/config.json': JSON.stringify({
      auths: auths('ann', 'a.test'),
      credHelpers: { 'c.test': 'ring' },
    }),
    'ann/.config/trivet/mirror': 'https://mirror.test/debian\n',
    'ann/.config/helm/repositories.yaml': '',
    'admin/.docker/config.json': JSON.stringify({ auths: auths('admin', 'a.test', 'b.test') }),
    'bin/docker-credential-ring': `#!/bin/sh\nprintf '{"Username":"<token>","Secret":"%s"}' "$(id -u) $HOME"`,
    'bin/helm': '#!/bin/sh\necho v3.17.0 $HELM_REPOSITORY_CONFIG $HOME',
  })) {
    mkdirSync(path.dirname(`${top}/${name}`), { recursive: true });
    writeFileSync(`${top}/${name}`, text, { mode: 0o755 });
  }
  const environment = {
    PATH: `${top}/bin:${process.env.PATH}`,
    HOME: `${top}/admin`,
    SUDO_HOME: `${top}/ann`,
    SUDO_UID: '65534',
    SUDO_GID: '65534',
  };
  const loginFor = (host: string) => findLogin(parseReference(`${host}/shop:1`), environment);
  t.has(await loginFor('a.test'), { token: 'ann' });
  t.has(await loginFor('b.test'), { token: 'admin' }, 'sudo docker login still counts');
  t.has(await loginFor('c.test'), { token: `65534 ${top}/ann` }, 'a helper runs as the user');
  t.equal(readMirrorSettings(environment, top).candidates[0]?.url, 'https://mirror.test/debian');
  const helm = await openHelm(top, environment);
  t.equal(await helm.run([]), `v3.17.0 ${top}/ann/.config/helm/repositories.yaml ${top}/admin\n`);
});
