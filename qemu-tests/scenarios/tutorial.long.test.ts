/**
 * Types the commands of docs/tutorial.md into a shell, each one once. All but the builds run in a network
 * without a way out. So the test adds two lines to the recipe, which put its registry in Docker Hub's place.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import root, { type Test } from 'tap';
import { checkout } from '../../image/base/checkout.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { withNodes } from '../../image/local/up/testing/up-cluster.ts';
import { referenceProgram } from '../../runtime/testing/reference-program.ts';
import { openClosedNetwork } from './testing/closed-network.ts';
import { serveNginx } from './testing/nginx-registry.ts';
import { readSteps } from './testing/tutorial-steps.ts';

const timeout = 14_400_000;
root.setTimeout(timeout);

root.test('the tutorial works as it is written', { ...withNodes, timeout }, async (t) => {
  const home = mkdtempSync(path.join(tmpdir(), 'trivet-tutorial-'));
  const type = openShell(t, home);
  const inside = await openClosedNetwork(t);
  const registry = await serveNginx(t, path.join(home, 'registry'), inside);
  let boot: ReturnType<typeof type> | undefined;
  t.teardown(() => boot?.interrupt());
  /** The additions and checks that follow a step, by a word of its title. */
  const afterwards: Readonly<Record<string, (t: Test) => Promise<unknown>>> = {
    Describe: async (t) => {
      const mirror = `registries: [{ host: docker.io, mirrors: ["${registry.url}"], fallback: false }]`;
      appendFileSync(
        path.join(home, 'kitchen/kitchen.yaml'),
        `${mirror}\ncertificates: [${registry.authority}]\n`,
      );
      const filling = type('trivet up kitchen.yaml --offline && trivet down');
      t.equal(await filling.ended, 0, 'the cache has the packages for "up"', { output: filling.output() });
    },
    Boot: async (t) => {
      t.match(
        registry.log(),
        /"GET \/v2\/library\/nginx\/blobs\/.* 200 .*"containerd/,
        'the machine has pulled the layers',
      );
      t.equal(await boot?.interrupt(), 0, 'Ctrl-C ends boot');
      t.notMatch(readFileSync(path.join(home, 'kubeconfig'), 'utf8'), 'kitchen', 'its context is gone');
    },
  };
  const steps = readSteps(readFileSync(path.join(checkout, 'docs/tutorial.md'), 'utf8'));
  t.strictSame(
    Object.keys(afterwards).filter((word) => !steps.some(({ title }) => title.includes(word))),
    [],
  );
  for (const { title, commands } of steps) {
    if (!t.passing()) break;
    await t.test(title, { timeout }, async (t) => {
      for (const { text, prints } of commands) {
        if (text.startsWith('trivet boot')) {
          boot = type(`exec ${text}`, inside);
          const { output, hasEnded } = boot;
          const waiting = { what: 'boot reports its cluster', limitSeconds: 1_200, report: output };
          await waitUntil(
            waiting,
            async () => hasEnded() || output().includes('The cluster is reachable') || null,
          );
          if (!t.notOk(hasEnded(), text, { output: output() })) return;
          continue;
        }
        const { ended, output } = type(text, text.startsWith('trivet build') ? [] : inside);
        const [name = ''] = text.split(/ +#|\n/);
        t.equal(await ended, 0, name, { output: output(), boot: boot?.output() });
        if (prints !== undefined) t.match(output(), prints, `prints ${prints}`);
        if (!t.passing()) return;
      }
      for (const [word, act] of Object.entries(afterwards)) if (title.includes(word)) await act(t);
    });
  }
});

/** Each command gets its own process, and the directory and the functions that the previous one has left. */
function openShell(t: Test, home: string) {
  const at = (name: string): string => path.join(home, name);
  const { bin } = JSON.parse(readFileSync(path.join(checkout, 'package.json'), 'utf8'));
  mkdirSync(at('bin'));
  symlinkSync(path.join(checkout, bin.trivet), at('bin/trivet'));
  symlinkSync(referenceProgram('kubectl'), at('bin/kubectl'));
  writeFileSync(at('shell'), 'sudo() { "$@"; }\n');
  const { NODE_OPTIONS: _, SUDO_UID: _user, TRIVET_SERVER: _server, ...inherited } = process.env;
  const own = {
    XDG_CONFIG_HOME: at('config'),
    XDG_STATE_HOME: at('state'),
    KUBECONFIG: at('kubeconfig'),
    KUBECACHEDIR: at('kubectl'),
  };
  const env = { ...inherited, ...own, PATH: `${at('bin')}:${process.env.PATH}` };
  const type = (text: string, prefix: readonly string[] = []) => {
    const script = `. "$0"\n${text}\ncode=$?; { declare -f; printf 'cd %q\\n' "$PWD"; } >"$0"; exit $code`;
    const child = spawn('setpriv', ['--pdeathsig', 'TERM', ...prefix, 'bash', '-c', script, at('shell')], {
      // With a terminal, the launcher would leave Ctrl-C to it.
      detached: true,
      cwd: home,
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    appendFileSync(at('transcript'), `${new Date().toISOString()} $ ${text}\n`);
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (piece) => {
        output += piece;
        appendFileSync(at('transcript'), piece);
      });
    const ended = once(child, 'close').then(([code]) => code as number | null);
    const interrupt = () => {
      child.kill('SIGINT');
      return ended;
    };
    return { ended, interrupt, output: () => output, hasEnded: () => child.exitCode !== null };
  };
  t.comment(`The output of all commands is in ${at('transcript')}`);
  t.teardown(async () => {
    await type('trivet down').ended;
    if (t.passing()) rmSync(home, { recursive: true });
  });
  return type;
}
