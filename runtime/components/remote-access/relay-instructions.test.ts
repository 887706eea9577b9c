/** Runs the commands at the top of the relay's configuration, with mock programs and a folder for `/etc`. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { formatServerConfig } from './relay-config.ts';

function install(t: Test, changed: Readonly<Record<string, string>>) {
  const cwd = t.testdir();
  const config = formatServerConfig('relay');
  mkdirSync(`${cwd}/etc/ssh/sshd_config.d`, { recursive: true });
  writeFileSync(`${cwd}/trivet.conf`, config);
  const programs = Object.entries({ useradd: 'true', sshd: 'true', systemctl: 'echo $2', ...changed });
  const commands = config.match(/(?<=^# {3}).*/gm)!.map((line) => line.replaceAll(' /etc/', ' etc/'));
  const script = [...programs.map(([name, body]) => `${name}() { ${body}; }`), ...commands].join('\n');
  const { stdout } = spawnSync('sh', ['-c', script], { cwd, encoding: 'utf8' });
  return { isInstalled: existsSync(`${cwd}/etc/ssh/sshd_config.d/trivet.conf`), reloaded: stdout.trim() };
}

for (const unit of ['ssh', 'sshd'])
  t.test(`the commands reload the unit ${unit}`, async (t) => {
    t.strictSame(install(t, { systemctl: `test $2 = ${unit} && echo $2` }), {
      isInstalled: true,
      reloaded: unit,
    });
  });

for (const program of ['useradd', 'sshd'])
  t.test(`the commands leave sshd’s configuration as it was if ${program} fails`, async (t) => {
    t.equal(install(t, { [program]: 'false' }).isInstalled, false);
  });

t.test('the relay gets port 443 from a socket of its own, and sshd keeps its port', async (t) => {
  const manual = readFileSync(new URL('../../../docs/remote-access.md', import.meta.url), 'utf8');
  t.match(manual, /^ListenStream=443$/m);
  t.notMatch(`${manual}\n${formatServerConfig('relay')}`, /^\s*Port\s|add\W+Port 443/im);
});
