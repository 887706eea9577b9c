import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import t from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { architectureNames, architectureOf } from '../../base/architecture.ts';
import { openCache } from '../../base/cache/cache.ts';
import { buildNative } from './build.ts';
import { cannotCreate, Namespaces } from './testing/namespaces.ts';
import { buildForHost } from './testing/programs.ts';

for (const name of architectureNames) {
  t.test(`buildNative compiles static programs for ${name}, with the same bytes each time`, async (t) => {
    const architecture = architectureOf(name);
    const first = await buildNative({ cache: { directory: t.testdir({}) }, architecture });
    const second = await buildNative({ cache: openCache(), architecture });
    for (const program of ['native', 'pause'] as const) {
      const bytes = readFileSync(first[program]);
      t.ok(bytes.equals(readFileSync(second[program])), `${program} is reproducible`);
      t.equal(bytes.readUInt16LE(18), architecture.elf.machine, `${program} is for ${name}`);
      t.notOk(bytes.includes(import.meta.dirname), `${program} contains no path of this machine`);
      const headers = spawnSync('readelf', ['-lW', first[program]], { encoding: 'utf8' }).stdout;
      t.match(headers, /LOAD/);
      t.notMatch(headers, /INTERP/, `${program} needs no dynamic loader`);
    }
    t.ok(statSync(first.pause).size < 4096, 'pause is smaller than a page');
  });
}

t.test('pause ends with exit code 0 on SIGTERM and SIGINT', async (t) => {
  const programs = await buildForHost();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    const pause = spawn(programs.pause);
    // pause first blocks the other signals, and then ignores SIGCHLD (bit 16 of the mask).
    const status = `/proc/${pause.pid}/status`;
    await until('pause waits for signals', () => /SigIgn:\s0+10000$/m.test(readFileSync(status, 'utf8')), 10);
    pause.kill(signal);
    t.same(await once(pause, 'exit'), [0, null], signal);
  }
});

t.test('a copy of pause starts a program after the first byte, and passes the others on', async (t) => {
  const copy = `${t.testdir()}/pause`;
  t.has(spawnSync((await buildForHost()).pause, ['--copy', copy]), { status: 0 });
  const env = { PATH: '/missing:/usr/bin:/bin', WORD: 'a b' };
  const gate = (input: string, ...words: string[]) =>
    spawnSync(copy, ['--gate', ...words], { input, env, encoding: 'utf8' });
  t.has(gate('\x04rest', 'sh', '-c', 'echo "$WORD"; cat; exit 3'), { status: 3, stdout: 'a b\nrest' });
  t.has(gate('\x04', '/bin/echo', 'path'), { status: 0, stdout: 'path\n' });
  t.has(gate('', 'echo', 'early'), { status: 125, stdout: '' }, 'the client has gone');
  t.match(gate('\x04', 'absent'), { status: 127, stderr: /^absent: the container has no such program/ });
});

t.test(
  'pause reaps exited children when it is the first process of a pod',
  { skip: cannotCreate },
  async (t) => {
    const programs = await buildForHost();
    await using machine = await Namespaces.create();
    // The subshell ends and leaves `sleep` as an orphan. `exec` turns the outer shell into pause.
    const script = `(sleep 0.5 & echo started); exec ${programs.pause}`;
    const unshare = machine.start(['unshare', '--pid', '--fork', '--kill-child', 'sh', '-c', script]);
    const ended = once(unshare, 'exit');
    await once(unshare.stdout ?? unshare, 'data');
    const [pause = 0] = childrenOf(unshare.pid);
    await until('pause has adopted the orphan', () => childrenOf(pause).length === 1, 10);
    await until('the kernel has removed the orphan', () => childrenOf(pause).length === 0, 10);
    process.kill(pause, 'SIGTERM');
    t.same(await ended, [0, null]);
  },
);

t.test('native lists its jobs if it is started under another name', async (t) => {
  const programs = await buildForHost();
  t.match(spawnSync(programs.native, { encoding: 'utf8' }), { status: 2, stderr: /trivet or loopback/ });
});

/**
 * Finds the children by reading the parent id of every process, because some kernels have no list of
 * children.
 */
function childrenOf(parent: number | undefined): number[] {
  const processes = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return processes.filter((pid) => parentOf(pid) === parent);
}

function parentOf(pid: number): number | null {
  try {
    return Number(/^PPid:\t(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  } catch {
    // The process has ended in the meantime.
    return null;
  }
}
