import { spawnSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { createLog } from '../base/logging/log.ts';
import { loadConfig } from '../config/load.ts';
import { forgetIn, forgetKeptSecrets, forgetSecrets } from './forget-secrets.ts';

const secret = '0123456789abcdef';
const over = `cluster:\n  secret: ${secret}\n  name: edge\n`;

/** Creates the files of a machine: its image's configuration, its boot partition and its data directory. */
function makeMachine(t: Test, { isMember = true, boot = over } = {}) {
  const directory = t.testdir({
    'image.yaml': '',
    efi: { 'trivet.yaml': boot },
    data: {
      'trivet.yaml': boot,
      'platform-config.yaml': 'a: [',
      ...(isMember ? { 'member.json': '{}' } : {}),
    },
  });
  const at = (name: string): string => path.join(directory, name);
  writeFileSync(at('image.yaml'), `dataDirectory: ${at('data')}\n`);
  const lines: string[] = [];
  const load = () =>
    loadConfig({
      image: at('image.yaml'),
      bootPartition: at('efi/trivet.yaml'),
      collected: null,
      credentials: null,
    });
  return { at, lines, load, log: createLog((line) => lines.push(line)) };
}

const read = (file: string): string => readFileSync(file, 'utf8');

t.test(
  'forgetSecrets overwrites a member’s secret on the boot partition and in the saved copies',
  async (t) => {
    const { at, load, log } = makeMachine(t);
    const loaded = load();
    const [source, copy] = [at('efi/trivet.yaml'), at('data/trivet.yaml')];
    const { ino } = statSync(source);
    const before = openSync(copy, 'r');
    t.teardown(() => closeSync(before));
    forgetSecrets(loaded, source, log);
    for (const file of [source, copy])
      t.equal(read(file), `cluster:\n  # taken out by trivet   \n  name: edge\n`);
    t.equal(statSync(source).ino, ino, 'the source is overwritten, not replaced');
    t.match(readFileSync(before, 'utf8'), /^\0+$/, 'the old copy is overwritten with zeros');
    t.notOk(existsSync(`${copy}.old`));
    t.equal(read(at('data/platform-config.yaml')), 'a: [');
    t.has(load(), { state: 'complete', config: { cluster: { name: 'edge' } } });
    t.same(
      load().layers.map(({ problem }) => problem),
      [null, null],
    );
  },
);

t.test('forgetKeptSecrets completes its work after a power cut', async (t) => {
  const { at, load, log } = makeMachine(t);
  const loaded = load();
  linkSync(at('data/trivet.yaml'), at('data/trivet.yaml.old'));
  forgetKeptSecrets(loaded, log);
  t.match(
    read(at('data/trivet.yaml')),
    /name: edge/,
    'the other settings stay if the power fails before the copy is replaced',
  );
  writeFileSync(at('data/trivet.yaml.old'), over);
  forgetKeptSecrets(loaded, log);
  t.notOk(existsSync(at('data/trivet.yaml.old')));
  t.notMatch(read(at('data/trivet.yaml')), secret);
});

t.test('forgetSecrets and forgetKeptSecrets change nothing on a machine that is not a member', async (t) => {
  const { at, load, log } = makeMachine(t, { isMember: false });
  const loaded = load();
  t.match(loaded, { state: /^complete$/, toKeep: [{ file: at('data/trivet.yaml'), text: over }] });
  forgetKeptSecrets(loaded, log);
  forgetSecrets(loaded, at('efi/trivet.yaml'), log);
  for (const file of [at('efi/trivet.yaml'), at('data/trivet.yaml')]) t.equal(read(file), over);
});

t.test('after forgetSecrets and a factory reset, a machine waits for a new secret', async (t) => {
  const { at, load, log } = makeMachine(t);
  forgetSecrets(load(), at('efi/trivet.yaml'), log);
  rmSync(at('data'), { recursive: true });
  const { state, layers } = load();
  t.equal(state, 'waiting');
  t.match(layers[1]!.problem, /trivet\.yaml, line 1: cluster\.secret: is missing/);
});

t.test('on a member, loadConfig removes the secret from the texts to save', async (t) => {
  const { at, load } = makeMachine(t);
  t.match(load(), { config: { cluster: { secret } } }, 'the secret is still in force');
  const { toKeep } = load();
  t.equal(toKeep.length, 1);
  t.equal(toKeep[0]!.file, at('data/trivet.yaml'));
  t.notMatch(toKeep[0]!.text, secret);
});

t.test(
  'forgetSecrets reports a file from which it cannot remove the secret, and deletes the saved copy',
  async (t) => {
    const boot = `node: { name: &s ${secret} }\ncluster: { name: edge, secret: *s }\n`;
    const { at, lines, load, log } = makeMachine(t, { boot });
    forgetSecrets(load(), at('efi/trivet.yaml'), log);
    t.equal(read(at('efi/trivet.yaml')), boot);
    t.notOk(existsSync(at('data/trivet.yaml')));
    t.match(
      lines.join(),
      /cannot be taken out of .*trivet\.yaml automatically, because of the way it is written there/,
    );
  },
);

t.test('forgetSecrets asks a service to remove the secret if the boot partition is read-only', async (t) => {
  const { at, load } = makeMachine(t);
  const loaded = load();
  const source = path.join(import.meta.dirname, 'forget-secrets.ts');
  const script = path.join(import.meta.dirname, '../base/logging/log.ts');
  const program = `
    const { forgetSecrets } = await import(${JSON.stringify(source)});
    const { createLog } = await import(${JSON.stringify(script)});
    const loaded = ${JSON.stringify({ home: loaded.home, config: {}, keptFiles: loaded.keptFiles })};
    forgetSecrets(loaded, ${JSON.stringify(at('efi/trivet.yaml'))}, createLog((line) => console.error(line)));`;
  const mounted =
    'mount --bind "$1" "$1" && mount -o remount,bind,ro "$1" && exec "$2" --input-type=module -e "$3"';
  const parameters = ['sh', at('efi'), process.execPath, program];
  const run = spawnSync('unshare', ['-rm', 'sh', '-c', mounted, ...parameters], { encoding: 'utf8' });
  t.equal(run.status, 0, run.stderr);
  t.equal(read(at('efi/trivet.yaml')), over);
  t.ok(existsSync(at('data/forget-secret')));
  t.equal(
    forgetIn(at('efi/trivet.yaml')),
    'taken',
    'trivet-forget.service removes the secret with this function',
  );
  t.equal(forgetIn(at('efi/trivet.yaml')), 'nothing');
  mkdirSync(at('none'));
  t.equal(forgetIn(at('none/trivet.yaml')), 'nothing');
});

t.test('forgetSecrets removes the site key only after it is saved in the data directory', async (t) => {
  const { at, load, log } = makeMachine(t, { boot: `${over}  siteKey: s1.sesame\n` });
  mkdirSync(at('data/site-key'));
  forgetSecrets(load(), at('efi/trivet.yaml'), log);
  t.match(read(at('efi/trivet.yaml')), 'sesame');
  rmSync(at('data/site-key'), { recursive: true });
  forgetSecrets(load(), at('efi/trivet.yaml'), log);
  t.notMatch(read(at('efi/trivet.yaml')), 'sesame');
  t.equal(read(at('data/site-key')), 's1.sesame');
});
