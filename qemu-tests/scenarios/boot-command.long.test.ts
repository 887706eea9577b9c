/** Runs `trivet boot` like a user, and ends it with Ctrl-C. */
import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { waitUntil } from '../../image/qemu/lab/wait.ts';
import { stageImage } from './testing/stage.ts';

t.setTimeout(300_000);
const limitSeconds = 120;

t.test('trivet boot shows its machines and leaves nothing behind after Ctrl-C', async (t) => {
  const image = await stageImage();
  const child = spawn(process.execPath, ['image/main.ts', 'boot', image.file, '--nodes', '2', '--direct'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.teardown(() => child.kill('SIGKILL'));
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  await waitUntil(
    { what: 'trivet boot shows both machines', limitSeconds, report: () => output },
    async () => (/n1 {2}booting\n.*n2 {2}booting/.test(output) ? true : null),
  );
  const socket = /n1 {2}console .* socket (\S+)/.exec(output)?.[1] ?? '';
  t.ok(existsSync(socket), 'trivet boot prints the path of an existing socket for requests');
  t.equal(machineProcesses(path.dirname(socket)).length, 2);
  child.kill('SIGINT');
  t.equal(await ended, 0);
  t.match(output, /All machines are off\.\n$/);
  t.strictSame(machineProcesses(path.dirname(socket)), []);
  t.notOk(existsSync(path.dirname(socket)), 'the directory with the files of the machines is removed');
});

/** Returns the QEMU processes that have a disk in the directory. */
function machineProcesses(directory: string): string[] {
  return readdirSync('/proc').filter((name) => {
    if (!/^\d+$/.test(name)) return false;
    try {
      const command = readFileSync(`/proc/${name}/cmdline`, 'utf8');
      return command.startsWith('qemu-system') && command.includes(`${directory}/n`);
    } catch {
      return false;
    }
  });
}
