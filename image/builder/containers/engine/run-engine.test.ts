import { copyFileSync, existsSync, readFileSync, rmSync } from 'node:fs';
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

await t.test('Docker gets an ignore file with the keys beside a copy of the Dockerfile', async (t) => {
  const { install, make, options, log, at, write } = await openEngines(t);
  write({ 'app/.dockerignore': '*.log', 'app/k/image.key': '', 'app/k/image.pub': '' });
  install('docker', `build) /bin/cat "\${5#--file=}" "\${5#--file=}.dockerignore" >> '${at('log')}';;`);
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
  install('docker', `build) /bin/cat "\${5#--file=}" >> '${at('log')}';;`);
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
