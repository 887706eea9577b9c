import t, { type Test } from 'tap';
import type { Output } from '../runtime/testing/command.ts';
import { builderCommand } from '../runtime/testing/commands.ts';
import { version } from './base/checkout.ts';

/** Runs the command like a user, in a directory that contains only `bad.yaml`. */
function trivet(t: Test, ...words: string[]): Output {
  return builderCommand.with({ cwd: t.testdir({ 'bad.yaml': 'name: edge\ncolour: red\n' }) }).runSync(words);
}

t.test('trivet prints its version and its commands', async (t) => {
  t.match(trivet(t, '--version').out, new RegExp(`^trivet ${version}\\n +commit `));
  const help = trivet(t, '--help').out;
  for (const command of ['build', 'binary', 'inspect', 'verify', 'keys']) t.match(help, command);
});

t.test('trivet answers a wrong command line with one line and exit code 2', async (t) => {
  for (const [words, message] of [
    [['frobnicate'], /^trivet: There is no command "frobnicate"\. See: trivet --help\n$/],
    [
      ['keys', 'lose'],
      /^trivet: trivet keys lose: there is no such action; use create, complete, show or replace\.\n$/,
    ],
    [
      ['verify', 'a.raw', '--keys', 'k', '--public-key', 'p'],
      /^trivet: --public-key cannot be combined with --keys/,
    ],
    [['biuld'], /^trivet: There is no command "biuld"\. Did you mean build\? See: trivet --help\n$/],
    [['statsu'], /Did you mean status\?/],
    [['build'], /^trivet: trivet build needs RECIPE\. See: trivet build --help\n$/],
    [['build', 'a.yaml', 'b.yaml'], /^trivet: trivet build has too many arguments: "b\.yaml"\./],
    [['build', 'cloud-x8664'], /is not a recipe: name a file .*usb-x86_64\. Did you mean cloud-x86_64\?\n$/],
    [['build', '.'], /^trivet: "\." is a folder: name a recipe in it/],
    [['build', 'recipe.txt'], /^trivet: "recipe\.txt" is not a recipe/],
    [['build', 'bad.yaml', '--colour'], /^trivet: Unknown option `--colour`\. See: trivet build --help\n$/],
    [
      ['build', 'bad.yaml', '--fromat', 'vmdk'],
      /^trivet: Unknown option `--fromat`\. Did you mean --format\?/,
    ],
    [
      ['build', 'bad.yaml', '--format', 'raw,vdi'],
      /^trivet: --format raw,vdi: there is no format "vdi"; name one or more of these, with commas: raw, qcow2, vmdk, vhd, vhdx, ova, gce, img\n$/,
    ],
    [
      ['binary', '--arch', 'vax'],
      /^trivet: --arch vax: there is no architecture "vax"; name one or more of these, with commas: x86_64, arm64\n$/,
    ],
  ] as const) {
    const result = trivet(t, ...words);
    t.equal(result.code, 2, words.join(' '));
    t.match(result.err, message);
  }
});

t.test('trivet build reports the faults of a recipe with exit code 1', async (t) => {
  const result = trivet(t, 'build', 'bad.yaml');
  t.equal(result.code, 1);
  t.match(result.err, /^trivet: The recipe has 3 faults:\n(bad\.yaml, line \d: .*\n){3}$/);
});

t.test(
  'trivet keys makes keys, shows the development keys, and says what to do if there are no keys',
  async (t) => {
    const made = trivet(t, 'keys', 'create', '--dir', 'mine');
    t.equal(made.code, 0);
    t.match(
      made.out,
      /PK\.key, PK\.crt[\s\S]*Back up the whole directory[\s\S]* {2}image {2}[0-9A-F:]{95}\n {2}index {2}[0-9A-F:]{95}\n {2}root {3}[0-9A-F:]{95}\n\nThis line .*\n {2}keyFingerprint: SHA256:[0-9a-f]{64}\n\nThe operator's key, SHA256:[0-9a-f]{64}, .*:\n {2}MFkw\S{120}\n$/,
    );
    const development = trivet(t, 'keys', 'show', '--development', '--json');
    t.match(JSON.parse(development.out), {
      kind: 'development',
      keys: [{ name: 'PK' }, Object, Object, { name: 'image' }, { name: 'index' }, { name: 'root' }],
    });
    const absent = trivet(t, 'keys', 'show');
    t.equal(absent.code, 1);
    t.match(
      absent.err,
      /^trivet: This folder has neither a directory "keys", nor a recipe .* with --dir\.\n$/,
    );
  },
);

t.test('trivet verify answers a file that is not an image with one line and exit code 1', async (t) => {
  const result = trivet(t, 'verify', 'absent.raw');
  t.equal(result.code, 1);
  t.match(result.err, /^trivet: absent\.raw is not an image: there is no such file\.\n$/);
});

t.test('trivet passes the commands for devices to the runtime', async (t) => {
  const result = trivet(t, 'status', '--socket', '/nonexistent.sock');
  t.equal(result.code, 1);
  t.match(result.err, /^trivet: No agent answers at \/nonexistent\.sock/);
});
