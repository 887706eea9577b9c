/** Tests the command line as a separate process: its output and its exit codes. */
import path from 'node:path';
import t from 'tap';
import { version } from './base/version.ts';
import { trivetFrom } from './testing/commands.ts';

const mainFile = path.join(import.meta.dirname, 'main.ts');

const run = (...words: string[]) => trivetFrom(mainFile).runSync(words);

t.test('trivet --version and --help print to standard output and exit with 0', async (t) => {
  const { code, out } = run('--version');
  t.equal(code, 0);
  const parts = ['trivet', 'commit', 'Node', 'SQLite', 'program'];
  t.same(
    out
      .trimEnd()
      .split('\n')
      .map((line) => line.trim().split(' ')[0]),
    parts,
  );
  t.match(out, new RegExp(`^trivet ${version}\\n`));
  const json = JSON.parse(run('--version', '--json').out);
  t.match(json, {
    version,
    commit: /^([0-9a-f]{12}\+?|unknown)$/,
    node: process.versions.node,
    linkage: 'dynamic',
  });
  t.match(json.sqlite, /^3\.\d+\.\d+$/);
  const help = run('--help');
  t.equal(help.code, 0);
  for (const command of ['agent', 'status', 'kv']) t.match(help.out, command);
});

t.test('trivet exits with 2 on wrong usage, and explains it without a stack trace', async (t) => {
  const cases: [string[], RegExp][] = [
    [['statsu'], /There is no command "statsu"/],
    [['status', '--bogus'], /Unknown option `--bogus`/],
    [['--help-me'], /^trivet: Unknown option `--help-me`\. See: trivet --help\n$/],
    [
      ['status', '--wait-ha', '--timeout', 'soon'],
      /--timeout must be a whole number of at least 1, not "soon"/,
    ],
    [['kv', 'put', 'only-a-key'], /Usage: trivet kv put KEY VALUE/],
    [['kv', 'burn', 'key'], /kv has no operation "burn": use get, put, del or watch/],
    [['kv', 'watch', 'key', '--revision', 'now'], /--revision must be a whole number/],
  ];
  for (const [args, expected] of cases) {
    const { code, err } = run(...args);
    t.equal(code, 2, args.join(' '));
    t.match(err, expected);
    t.notMatch(err, /\n {4}at /);
  }
});

t.test('trivet accepts the commands `help`, `version` and `restore`, as other tools do', async (t) => {
  const help = run('help', 'token');
  t.match(help, { code: 0, out: /^Manage one-time tokens.*trivet token create.*Examples:/s });
  t.equal(run('token', '--help').out, help.out);
  t.match(run('version').out, `trivet ${version}`);
  t.match(run('restore', 'missing', '--check'), { code: 1, err: 'missing: there is no such file' });
});

t.test('trivet exits with 1 if the agent is unreachable, and says what to check', async (t) => {
  const { code, err } = run('status', '--socket', '/nowhere/trivet.sock');
  t.equal(code, 1);
  t.match(err, /No agent answers at \/nowhere\/trivet\.sock: is it running/);
});

t.test(
  'trivet licenses explains that a checkout has no licence file, and refuses NAME together with --all',
  async (t) => {
    const { code, err } = run('licenses');
    t.equal(code, 1);
    t.match(err, /collected when the executable is built\. Run "trivet binary"/);
    t.match(run('licenses', 'zlib', '--all'), { code: 2, err: /--all cannot be combined with NAME/ });
  },
);

t.test('trivet agent exits with 1 without a configuration file, and names the option --config', async (t) => {
  const { code, out, err } = run('agent', '--config', '/nowhere/config.yaml');
  t.equal(code, 1);
  t.match(out + err, /config\.yaml: the configuration cannot be read: it does not exist.*--config FILE/);
});
