import t from 'tap';
import { findScriptEffects } from './script-effects.ts';

const plain = { files: [], createsAccounts: false };

t.test('findScriptEffects names accounts, links and keys, unless the image has them', async (t) => {
  const script =
    'adduser --system till\nupdate-alternatives --quiet \\\n --install /usr/bin/till till /usr/bin/till2 5\nssh-keygen -A\n';
  t.strictSame(findScriptEffects(script, plain), [
    'create an account',
    'create the link /usr/bin/till',
    'generate keys',
  ]);
  t.strictSame(findScriptEffects(script, { ...plain, files: ['/etc/passwd', '/usr/bin/till'] }), [
    'generate keys',
  ]);
  t.strictSame(findScriptEffects('systemd-sysusers till.conf', plain), ['create an account']);
  t.strictSame(findScriptEffects('systemd-sysusers till.conf', { ...plain, createsAccounts: true }), []);
});

t.test('findScriptEffects ignores comments, services and removals', async (t) => {
  const script =
    '  # adduser is not needed\nsystemctl restart till\nupdate-alternatives --remove till /usr/bin/till1\n';
  t.strictSame(findScriptEffects(script, plain), []);
});
