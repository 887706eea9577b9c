import { chmodSync, copyFileSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { architectureOf } from '../../../base/architecture.ts';
import { run } from '../../../base/process/run.ts';
import { elfFor, openImages, recipeFor } from '../testing/own-images.ts';
import { addImage, tarOf, writeIndex } from '../testing/write-layout.ts';

const secret = 'very-secret';
const recipe = `${recipeFor('arm64')}images:
  - name: web
    build: { context: app, target: final, args: { TOKEN: ${secret}, HTTP_PROXY: other-secret } }`;

/** The PATH has only the mock programs, so that no real engine can be called. */
async function openEngines(t: Test) {
  const images = await openImages(t);
  const { at, write } = images;
  const layer = { tar: tarOf([{ name: 'web', content: elfFor('arm64') }]) };
  const config = { architecture: 'arm64', config: { Cmd: ['/web'] }, history: [{ created_by: secret }] };
  writeIndex(at('built'), [addImage(at('built'), [layer], config)]);
  await run('tar', ['-C', at('built'), '-cf', at('built.tar'), '.']);
  write({ 'app/Dockerfile': 'FROM scratch' });
  const install = (program: string, failure = '') =>
    write({
      [`bin/${program}`]: `#!/bin/sh
echo "${program} $* TOKEN=$TOKEN" >> '${at('log')}'
for word; do case $word in --iidfile=*) /usr/bin/sha256sum <'${at('built.tar')}' >"\${word#*=}";; esac; done
case $1 in
  ${failure}
  save) /bin/cp '${at('built.tar')}' "$3";;
  push) /bin/cp '${at('built.tar')}' "\${3#docker-archive:}";;
esac`,
    });
  const options = { environment: { PATH: at('bin') }, architecture: architectureOf('arm64') };
  return { ...images, install, options, log: () => readFileSync(at('log'), 'utf8') };
}

for (const program of ['docker', 'podman', 'buildah'])
  await t.test(`"build" calls ${program}, and keeps the arguments secret`, async (t) => {
    const { install, make, options, log, at } = await openEngines(t);
    install(program);
    const { settings, written, recipe: resolved, description, warnings } = await make(recipe, options);
    t.strictSame([settings, warnings], [{ Cmd: ['/web'] }, []]);
    t.match(
      log(),
      / build .*--platform=linux\/arm64 .*app\/Dockerfile --target=final --build-arg=TOKEN --build-arg=HTTP_PROXY=other-secret \S+\/app TOKEN=very-secret/,
    );
    const archive = resolved.images[0]!.archive!;
    t.notMatch(JSON.stringify([written, resolved]) + readFileSync(archive, 'latin1'), /(very|other)-secret/);
    copyFileSync(archive, at(path.basename(archive)));
    rmSync(at('bin'), { recursive: true });
    const beside = `${recipeFor('arm64')}images: ${JSON.stringify(written.images)}`;
    t.equal((await make(beside, options)).description, description, 'a rebuild needs no engine');
  });

for (const program of ['docker', 'podman', 'buildah'])
  await t.test(
    `the output of ${program} is shown while it builds, and its error has the cause`,
    async (t) => {
      const { install, make, options, write, at } = await openEngines(t);
      // The step fails only after its first line has been shown.
      const wait = `for _ in $(/usr/bin/seq 300); do [ -e '${at('shown')}' ] && break; /bin/sleep 0.1; done`;
      const fail = `[ -e '${at('shown')}' ] && echo a.c:1: no such type; echo exit status 2 >&2; exit 2`;
      install(program, `build) echo "STEP 1: $TOKEN"; ${wait}; ${fail};;`);
      const lines: string[] = [];
      const onStep = (line: string): void => {
        lines.push(line);
        if (line.includes('STEP')) write({ shown: '' });
      };
      const { message } = await make(recipe, { ...options, onStep }).catch((error) => error);
      t.strictSame(lines.slice(1).sort(), [
        'web | STEP 1: ***',
        'web | a.c:1: no such type',
        'web | exit status 2',
      ]);
      for (const cause of ['a.c:1: no such type', 'exit status 2']) t.match(message, cause);
    },
  );

await t.test('a result for another platform is refused, also if the cache has it', async (t) => {
  const { install, make, options } = await openEngines(t);
  install('podman');
  await make(recipe, options);
  await t.rejects(make(recipe, { ...options, architecture: architectureOf('x86_64') }), {
    message: /is for linux\/arm64, not for linux\/amd64/,
  });
});

await t.test('a build is repeated without the cache if it has the layers of another platform', async (t) => {
  const { install, make, options, at, log } = await openEngines(t);
  const layer = { tar: tarOf([{ name: 'web', content: elfFor('x86_64') }]) };
  writeIndex(at('fresh'), [addImage(at('fresh'), [layer], { config: { Cmd: ['/web', 'fresh'] } })]);
  await run('tar', ['-C', at('fresh'), '-cf', at('fresh.tar'), '.']);
  install(
    'buildah',
    `build) case $* in *--no-cache*) /bin/cp '${at('fresh.tar')}' '${at('built.tar')}'; esac;;`,
  );
  await make(recipe, options);
  t.notMatch(log(), '--no-cache');
  const { settings } = await make(recipe, { ...options, architecture: architectureOf('x86_64') });
  t.strictSame(settings.Cmd, ['/web', 'fresh']);
});

await t.test('two equal builds are named, with the way to share one image', async (t) => {
  const { install, make, options, write, log } = await openEngines(t);
  install('docker');
  const warningsOf = async (keys: string) => {
    write({ log: '', 'compose.yaml': `services: { web: { ${keys} }, worker: { ${keys} } }` });
    return (await make(`${recipeFor('arm64')}compose: compose.yaml`, options)).warnings;
  };
  t.match(await warningsOf('build: app'), [/worker has the same content as web.* the same "image"/]);
  t.strictSame(await warningsOf('build: app, image: shop'), []);
  t.equal(log().match(/^docker build /gm)?.length, 1);
});

const asRoot = { skip: process.geteuid?.() !== 0 && 'needs root' };

await t.test(
  'with sudo, the engine gets the user’s logins for the Dockerfile’s images',
  asRoot,
  async (t) => {
    const { install, make, options, write, at } = await openEngines(t);
    const auths = {
      'a.test': { auth: 'YTpi' },
      'b.test': { registrytoken: 'b' },
      'unused.test': { auth: 'YTpi' },
    };
    write({
      'app/Dockerfile':
        'ARG HOST=a.test\nFROM --platform=x $HOST/base:1\nCOPY --from=b.test/a:1 / /\nFROM c.test/a',
      'ann/.docker/config.json': JSON.stringify({ auths, credHelpers: { 'c.test': 'absent' } }),
      'admin/.docker/config.json': '{"currentContext":"own"}',
      'admin/.docker/contexts/own': '',
    });
    // The user may be unable to enter the checkout.
    const home = mkdtempSync(path.join(tmpdir(), 'trivet-sudo-'));
    t.teardown(() => rmSync(home, { recursive: true }));
    cpSync(at('ann'), home, { recursive: true });
    chmodSync(home, 0o755);
    install('docker', `build) /bin/cp -rL "$DOCKER_CONFIG" '${at('seen')}';;`);
    const sudo = { HOME: at('admin'), SUDO_HOME: home, SUDO_UID: '65534', SUDO_GID: '65534' };
    const lines: string[] = [];
    const onStep = (line: string): void => void lines.push(line);
    await make(recipe, { ...options, onStep, environment: { ...options.environment, ...sudo } });
    t.strictSame(JSON.parse(readFileSync(at('seen/config.json'), 'utf8')), {
      currentContext: 'own',
      auths: { 'a.test': auths['a.test'], 'b.test': auths['b.test'] },
    });
    t.ok(existsSync(at('seen/contexts/own')));
    t.match(lines.join(), /No login for c.test: the program docker-credential-absent/);
  },
);

await t.test('Docker gets an ignore file with the keys beside a copy of the Dockerfile', async (t) => {
  const { install, make, options, log, at, write } = await openEngines(t);
  write({ 'app/.dockerignore': '*.log', 'app/k/image.key': '', 'app/k/image.pub': '' });
  install('docker', `build) /bin/cat "\${6#--file=}" "\${6#--file=}.dockerignore" >> '${at('log')}';;`);
  await make(recipe, options);
  t.match(log(), 'FROM scratch*.log\nk\n');
  t.equal(readFileSync(at('app/.dockerignore'), 'utf8'), '*.log');
});

await t.test('"build" says what to do without a working engine', async (t) => {
  const { install, make, options } = await openEngines(t);
  await t.rejects(make(recipe, options), { message: /none is on the PATH.*"node".*"from".*"archive"/ });
  install('docker', 'info) echo no daemon >&2; exit 1;;');
  await t.rejects(make(recipe, options), {
    message: /"docker info" fails:\n {2}no daemon\nStart the engine/,
  });
  install('podman', 'build) echo "$TOKEN $*: exec format error" >&2; exit 1;;');
  const { message, cause } = await make(recipe, options).catch((error) => error);
  t.match(message, /podman could not build .*\n {2}\*\*\* build .*\n.*qemu-user-static/);
  t.notMatch(message, /-secret/);
  t.notOk(cause);
});

await t.test('the check of a recipe looks for the Dockerfile, and starts no engine', async (t) => {
  const { install, resolve, make, options, at, log } = await openEngines(t);
  const check = (text: string) => resolve(text, { ...options, architecture: null });
  t.match((await check(recipe)).warnings, [/none is on the PATH/]);
  install('docker', `build) /bin/cat "\${6#--file=}" >> '${at('log')}';;`);
  t.notMatch(JSON.stringify((await check(recipe)).written), /-secret/);
  t.notOk(existsSync(at('log')));
  await t.rejects(check('images: [{ name: a, build: none }]'), { message: /there is no folder/ });
  await t.rejects(check('images: [{ name: a, build: bin }]'), { message: /has no Dockerfile/ });
  await make(
    `${recipeFor('arm64')}images: [{ name: a, build: { context: bin, dockerfileInline: FROM inline } }]`,
    options,
  );
  t.match(log(), 'FROM inline');
});

await t.test('"build" does not save an image again that the engine has found unchanged', async (t) => {
  const { install, make, options, log } = await openEngines(t);
  install('buildah');
  const [first, second] = [await make(recipe, options), await make(recipe, options)];
  t.equal(second.description, first.description);
  t.same(
    [/^buildah build/gm, /^buildah push/gm].map((call) => log().match(call)?.length),
    [2, 1],
  );
});
