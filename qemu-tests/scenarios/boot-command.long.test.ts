/** Runs `trivet boot` like a user, and ends it with Ctrl-C. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { builderCommand } from '../../runtime/testing/commands.ts';
import { stageImage } from './testing/stage.ts';

t.setTimeout(3_600_000);
const limitSeconds = 360;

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

t.test('trivet boot outlives its machines, and starts those of a directory again', async (t) => {
  const { file } = await stageImage();
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const env = { ...process.env, XDG_STATE_HOME: directory, KUBECONFIG: path.join(directory, 'own') };
  const command = builderCommand.with({ env });
  const trivet = command.output;
  const words = ['boot', file, '--direct', '--json', '--dir', directory];
  const boot = async (...more: string[]) => {
    const { child, ended } = command.start([...words, ...more]);
    const running = ended.then(({ code, err }) => code === 0 || Promise.reject(new Error(err)));
    t.teardown(() => void child.kill('SIGKILL'));
    await Promise.race([once(child.stdout!, 'data'), running]);
    return () => child.kill('SIGINT') && running;
  };
  const endFirst = await boot('--nodes', '1');
  await trivet('kv put soup tomato');
  await t.rejects(trivet(words), /its machines are running/);
  await trivet('shutdown --force');
  await waitUntil({ what: 'n1 is off', limitSeconds, pauseMilliseconds: 3_000 }, async () =>
    /n1 +off/.exec(await trivet('machines')),
  );
  await t.rejects(trivet('status'), /is off. Switch it on: trivet machines on n1/);
  await endFirst();
  const endSecond = await boot();
  t.match(await trivet('kv get soup'), 'tomato');
  await endSecond();
  await t.rejects(trivet('machines'), /No cluster runs/);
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
