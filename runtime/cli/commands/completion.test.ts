import { spawnSync } from 'node:child_process';
import t from 'tap';
import { runtimeCommand } from '../../testing/commands.ts';
import { writeCompletion } from '../words/completion.ts';
import { deviceCommands } from './device-commands.ts';

/** Returns the words that bash offers. The last word is the incomplete one. */
function complete(...words: readonly string[]): readonly string[] {
  const script = `${writeCompletion('bash', deviceCommands)}
COMP_WORDS=(trivet ${words.map((word) => `'${word}'`).join(' ')}); COMP_CWORD=${words.length}
_trivet; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout, stderr } = spawnSync('bash', ['-c', script], { encoding: 'utf8' });
  if (stderr !== '') throw new Error(stderr);
  return stdout.split('\n').filter((word) => word !== '');
}

t.test('bash completes commands, operations and options', async (t) => {
  t.same(complete('re'), [
    'remove-node',
    'restart',
    'remote-access',
    'reboot',
    'reset',
    'restore',
    'recover',
    'recovery-key',
  ]);
  t.same(complete('token', ''), ['create', 'list', 'revoke']);
  t.same(complete('token', 'create', '--t'), ['--ttl']);
  t.same(complete('backup', ''), [], 'files are completed by bash itself');
  t.notOk(complete('').includes('agent'), 'commands for systemd are not offered');
});

t.test('zsh and fish accept their scripts', async (t) => {
  for (const shell of ['zsh', 'fish'] as const) {
    const { error, status, stderr } = spawnSync(shell, ['--no-execute'], {
      input: writeCompletion(shell, deviceCommands),
      encoding: 'utf8',
    });
    if (error === undefined) t.equal(status, 0, stderr);
    else t.comment(`${shell} is not installed`);
  }
});

t.test('trivet completion refuses an unknown shell', async (t) => {
  const { code, err } = runtimeCommand.runSync('completion tcsh');
  t.match({ code, err }, { code: 2, err: 'trivet: completion tcsh: use bash, zsh, fish.\n' });
});
