import { mkdirSync, openSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import type { Output } from '../../runtime/testing/command.ts';
import { builderCommand } from '../../runtime/testing/commands.ts';
import { empty } from '../../runtime/testing/empty.ts';

const recipe = `name: edge
architecture: [x86_64, arm64]
target: generic
cluster: { name: lab, secret: 0123456789abcdef }
`;

/**
 * Runs the command as a user does, in a directory with three recipes: a valid recipe, an extension of it, and
 * an invalid recipe.
 */
function trivet(t: Test, ...words: string[]): Output {
  const bad = 'name: Edge!\narchitecture: vax\ntarget: cloud\n';
  const extending = 'extends: good.yaml\nname: site\narchitecture: arm64\n';
  return builderCommand
    .with({ cwd: t.testdir({ 'good.yaml': recipe, 'bad.yaml': bad, 'site.yaml': extending }) })
    .runSync(words);
}

t.test('trivet recipe check lists the images that a recipe builds', async (t) => {
  const { code, out } = trivet(t, 'recipe', 'check', 'good.yaml');
  t.equal(code, 0);
  t.match(
    out,
    /^good\.yaml is in order; it builds\n {2}trivet-edge-x86_64-\S+\.raw \(generic, x86_64\)\n {2}trivet-edge-arm64-\S+\.raw \(generic, arm64\)\nEach machine needs \d+ MiB of memory: kernel .*\n$/,
  );
  const json = JSON.parse(trivet(t, 'recipe', 'check', 'site.yaml', '--json').out);
  t.match(json, { ok: true, images: [{ architecture: 'arm64', target: 'generic' }], warnings: empty });
  t.match(json.memory, { mebibytes: Number, parts: { update: Number } });
});

t.test(
  'trivet recipe check reports every error with its line, or a missing recipe, and exits with code 1',
  async (t) => {
    const { code, out, err } = trivet(t, 'recipe', 'check', 'bad.yaml');
    t.equal(code, 1);
    t.equal(out, '');
    t.match(
      err,
      /^trivet: The recipe has 2 faults:\nbad\.yaml, line 1: name[^\n]*\nbad\.yaml, line 2: architecture[^\n]*\n$/,
    );
    const absent = trivet(t, 'recipe', 'check', 'absent.yaml');
    t.equal(absent.code, 1);
    t.match(absent.err, /^trivet: The recipe absent\.yaml cannot be read: there is no such file\n$/);
  },
);

t.test(
  'trivet recipe check reads UTF-8 and UTF-16, refuses other encodings and folders, and checks that referenced files exist',
  async (t) => {
    const directory = t.testdir({
      'utf16.yaml': Buffer.from(`\uFEFF${recipe}`, 'utf16le'),
      'ansi.yaml': Buffer.from(`${recipe}files: [{ path: /etc/motd, content: Grüße }]\n`, 'latin1'),
      'source.yaml': `${recipe}files: [{ path: /etc/motd, source: none.txt }]\n`,
      'folder.yaml': {},
    });
    const check = (name: string) =>
      builderCommand.with({ cwd: directory }).runSync(['recipe', 'check', name]);
    t.match(check('utf16.yaml'), { code: 0, out: /^utf16\.yaml is in order/ });
    t.match(check('ansi.yaml'), {
      code: 1,
      err: 'trivet: ansi.yaml, line 5: this file is not UTF-8; save it as UTF-8\n',
    });
    t.match(check('source.yaml'), { code: 1, err: /files: the source of \/etc\/motd cannot be read/ });
    t.match(check('folder.yaml'), {
      code: 1,
      err: /The recipe folder\.yaml cannot be read: it is a folder\n$/,
    });
  },
);

t.test('trivet recipe show prints the recipe merged with those that it extends', async (t) => {
  const shown = JSON.parse(trivet(t, 'recipe', 'show', 'site.yaml', '--json').out);
  t.match(shown, { name: 'site', architecture: 'arm64', target: 'generic', cluster: { name: 'lab' } });
  t.notOk('extends' in shown);
});

t.test('trivet recipe schema prints a JSON schema', async (t) => {
  const schema = JSON.parse(trivet(t, 'recipe', 'schema').out);
  t.ok('target' in schema.properties);
});

t.test('trivet recipe and trivet build refuse wrong usage with one line and exit code 2', async (t) => {
  for (const [words, message] of [
    [
      ['recipe', 'frob'],
      /^trivet: trivet recipe frob: there is no such action; use new NAME, check FILE, check-devices FILE LIST, show FILE, render FILE or schema\.\n$/,
    ],
    [['recipe', 'check'], /^trivet: trivet recipe check needs the file of a recipe\.\n$/],
    [
      ['build', 'site.yaml', '--arch', 'x86_64'],
      /^trivet: --arch x86_64: the recipe site\.yaml is for arm64\.\n$/,
    ],
    [
      ['build', 'good.yaml', '--arch', 'arm64,vax'],
      /^trivet: --arch vax: the recipe good\.yaml is for x86_64 and arm64\.\n$/,
    ],
    [
      ['build', 'good.yaml', '--lock', 'l'],
      /^trivet: --lock works for one image only: add --arch x86_64 or --arch arm64\.\n$/,
    ],
  ] as const) {
    const { code, err } = trivet(t, ...words);
    t.equal(code, 2, words.join(' '));
    t.match(err, message);
  }
});

t.test(
  'trivet recipe new keeps keys and secret outside of the project, and never replaces a file',
  async (t) => {
    const bad = 'name: Edge!\n';
    const base = t.testdir({
      project: { 'good.yaml': recipe, 'bad.yaml': bad, 'site.yaml': 'extends: good.yaml\n' },
    });
    const [cwd, keys] = [path.join(base, 'project'), path.join(base, 'trivet/keys/kitchen')];
    const command = builderCommand.with({ cwd, env: { ...process.env, XDG_CONFIG_HOME: base } });
    const again = (...words: string[]) => command.runSync(['recipe', ...words]);
    t.match(again('new', 'kitchen', '--extends', 'raspberry-pi-4'), {
      code: 0,
      out: /^kitchen\.yaml is ready/,
    });
    t.strictSame(readdirSync(cwd).sort(), ['bad.yaml', 'good.yaml', 'kitchen.yaml', 'site.yaml']);
    const read = () => readFileSync(path.join(cwd, 'kitchen.yaml'), 'utf8');
    const readKey = (name: string) => readFileSync(path.resolve(keys, name), 'utf8').trim();
    mkdirSync(path.join(cwd, 'keys'));
    const { keyFingerprint } = JSON.parse(command.runSync(['keys', 'show', '--json']).out);
    t.match(
      read(),
      new RegExp(`^keyFingerprint: ${keyFingerprint}$`, 'm'),
      'other commands find the keys by the recipe',
    );
    t.match(readKey('secret'), /^[0-9a-f]{32}$/);
    t.notOk(read().includes(readKey('secret')));
    t.match(read(), /^sizes: \{ esp: 512M, slot: 1G \}$/m);
    t.match(again('check', 'kitchen.yaml', 'cloud-arm64'), {
      code: 0,
      out: /trivet-kitchen-\S+\.raw \(raspberry-pi, arm64\)[\s\S]*trivet-cloud-arm64-/,
    });
    t.match(again('new', 'kitchen'), { code: 2, err: /kitchen\.yaml exists already/ });
    t.match(read(), keyFingerprint);
    t.match(again('new', '007', '--extends', 'linux'), { code: 0, out: /^007\.yaml is ready/ });
    t.match(again('check', '007.yaml'), { code: 0 });
    t.not(
      readKey('../007/operator.key'),
      readKey('operator.key'),
      'the keys of one recipe open no site of another',
    );
    t.match(again('new', 'Küche'), { code: 2, err: /lower-case letters/ });
    t.match(again('new', 'x', '--extends', 'factori'), { code: 2, err: /Did you mean factory\?/ });
    const checked = again('check', 'bad.yaml', 'good.yaml');
    t.match(checked, { code: 1, out: /good\.yaml is in order/, err: /bad\.yaml, line 1: name/ });
    const json = again('check', 'good.yaml', 'site.yaml', '--json');
    t.match(JSON.parse(json.out), [
      { recipe: 'good.yaml', ok: true },
      { recipe: 'site.yaml', ok: true },
    ]);
  },
);

t.test(
  'trivet build and trivet publish use the development keys and the example secret only if asked',
  async (t) => {
    const example = 'extends: usb-x86_64\ncluster: { secret: change-me-before-anything-real }\n';
    const { runSync } = builderCommand.with({ cwd: t.testdir({ 'example.yaml': example }) });
    t.match(runSync(['build', 'usb-x86_64']), {
      code: 1,
      err: /names no keys\. .*trivet recipe new.*--development/,
    });
    t.match(runSync(['recipe', 'check', 'example.yaml']), { code: 1, err: /cluster\.secret is the example/ });
    t.match(runSync(['factory', 'batch', 'example.yaml', '--count', '1', '--out', 'b']), {
      code: 1,
      err: /is the example/,
    });
    t.match(runSync(['publish', 'updates', 'out']), { code: 1, err: /--keys\. .*add --development/ });
    t.strictSame(readdirSync(t.testdirName), ['example.yaml']);
  },
);

t.test('trivet recipe check reads standard input, and files without the ending .yaml', async (t) => {
  const cwd = t.testdir({ factory: recipe, 'site.yaml': 'extends: factory\nname: site\n' });
  const check = (name: string) =>
    builderCommand
      .with({ cwd, stdio: [openSync(path.join(cwd, 'factory'), 'r'), 'pipe', 'pipe'] })
      .runSync(['recipe', 'check', name]);
  t.match(check('-'), { code: 0, out: /trivet-edge-x86_64-/ });
  // A local file takes priority over the published recipe with the same name.
  t.match(check('factory'), { code: 0, out: /trivet-edge-x86_64-/ });
  t.match(check('site.yaml'), { code: 0, out: /trivet-site-x86_64-/ });
});

t.test('trivet recipe check --json prints the faults of each recipe with file, line and field', async (t) => {
  const { code, out } = trivet(t, 'recipe', 'check', 'good.yaml', 'bad.yaml', 'absent.yaml', '--json');
  t.equal(code, 1);
  const faults = [
    { file: 'bad.yaml', line: 1, field: 'name', message: String },
    { file: 'bad.yaml', line: 2, field: 'architecture', message: /x86_64/ },
  ];
  t.match(JSON.parse(out), [
    { ok: true },
    { ok: false, recipe: 'bad.yaml', faults },
    { ok: false, faults: [{ file: 'absent.yaml', line: null, message: /no such file/ }] },
  ]);
});

t.test('trivet recipe check looks for the keys, and says what only the build can check', async (t) => {
  const cwd = t.testdir({
    'keys.yaml': `${recipe}keys: none\n`,
    'units.yaml': `${recipe}packages: [chrony]\nenable: [none.service]\n`,
  });
  t.match(builderCommand.with({ cwd }).runSync('recipe check keys.yaml units.yaml'), {
    code: 1,
    err: /keys\.yaml: keys: there is no directory \S+none\. .*trivet keys create/,
    out: /whether Debian has the packages and units for packages, enable\n$/,
  });
});

t.test('trivet recipe check --previous reports what an update deletes', async (t) => {
  const withMap = (name: string): string =>
    `${recipe}manifests: [{ content: "{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} } }" }]`;
  const cwd = t.testdir({ 'a.yaml': withMap('a'), 'b.yaml': withMap('b') });
  const run = (action: string) =>
    builderCommand.with({ cwd }).runSync(['recipe', action, 'b.yaml', '--previous', 'a.yaml']);
  t.match(run('check'), {
    code: 0,
    out: /An update from a\.yaml deletes:\n {2}ConfigMap default\/a\n$/,
  });
  t.match(run('show'), { code: 2, err: /--previous, which is only for "recipe check"/ });
});
