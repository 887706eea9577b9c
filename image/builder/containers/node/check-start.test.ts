import t from 'tap';
import { newDirectory, ownedByRoot, place } from '../../../base/file-tree/file-tree.ts';
import type { ImageUse } from '../../recipe/images-schema.ts';
import { placeFile } from '../debian-image.ts';
import { elfFor, openImages } from '../testing/own-images.ts';
import { checkStart } from './check-start.ts';

t.setTimeout(300_000);

const others = {
  'app/package.json': '{"name":"shop"}',
  'app/node_modules/red/index.js': 'require("absent")',
  'app/lib/index.js': '',
  'app/broken.js': 'require("absent")',
  'app/packages/built/package.json': '{"main":"dist/main"}',
  'app/packages/built/dist/main.js': '',
  'app/packages/unbuilt/package.json': '{"main":"dist/main.js"}',
  'usr/share/nodejs/debian/index.js': '',
};

/** Returns the faults of a project whose `main.js` has this source. */
async function faultsOf(source: string, command = 'node main.js', use: Partial<ImageUse> = {}) {
  const root = newDirectory();
  for (const [name, text] of Object.entries({ ...others, 'app/main.js': source }))
    placeFile(root, name, Buffer.from(text), 0o644);
  for (const name of ['built', 'unbuilt']) {
    const target = `../packages/${name}`;
    place(root, `app/node_modules/${name}`, { kind: 'link', ownership: ownedByRoot(0o777), target });
  }
  const settings = { Entrypoint: command.split(' '), WorkingDir: '/app' };
  const findings = await checkStart({ root, settings }, [{ command: [], args: [], mounts: [], ...use }]);
  return findings.map(({ text }) => text).join();
}

await t.test('checkStart finds an import that must fail', async (t) => {
  for (const [source, message] of [
    [
      'import a from "absent"',
      /^\/app\/main.js loads "absent", but .* no such package: add it to "dependencies"/,
    ],
    ['export {\na,\nb } from "@a/b/c"', /loads "@a\/b\/c"/],
    ['import "./broken"', /no file \/app\/broken: write the file’s whole name/],
    ['import "./lib"', /no file \/app\/lib:/],
    ['const { a } = require("./broken")', /^\/app\/broken.js loads "absent"/],
    ['const f = () => { return 1 }; const a = f(require("./dist"))', /no file \/app\/dist: compile/],
    ['require("unbuilt")', /no file \/app\/packages\/unbuilt\/dist\/main.js/],
    ['import "absent"; fs.writeFileSync("a", "")', /loads "absent"/],
  ] as const)
    t.match(await faultsOf(source), message, source);
  t.match(await faultsOf('', 'node --enable-source-maps dist/a.js'), /starts \/app\/dist\/a.js/);
  t.match(await faultsOf('', 'node --env-file .env main.js'), /reads \/app\/.env/);
  t.match(await faultsOf('', 'sleep', { command: ['sh', '-c', 'exec node broken'] }), /loads "absent"/);
});

await t.test('checkStart accepts each program that may start', async (t) => {
  for (const source of [
    'require("red"); require("red/any"); require("fs"); require("node:new"); require("debian")',
    'require("./lib"); require("./main"); require("./package"); require("built"); require("shop/a")',
    'import "#a"; import "./lib/index.js?v=1"; import "built"',
    'try { require("absent") } catch {}',
    'if (process.env.DEBUG) require("absent"); else\nrequire("absent")',
    'const a = process.env.DEBUG && require("absent"), b = () => require("absent")',
    'function later() {\nrequire("absent")\n}\nawait import("absent").catch(later)',
    'if (!process.env.DEBUG) return;\nrequire("absent")',
    'const page = `\nimport "absent"\nrequire("absent")\n`\n/*!\nrequire("absent")\n*/',
    'export const text = \'a from "absent"\'',
    'require("child_process").execSync("make"); require("./dist")',
    'require("module").registerHooks(hooks); require("@/absent")',
    'this is no JavaScript',
  ])
    t.equal(await faultsOf(source), '', source);
  for (const command of [
    'node --env-file-if-exists=.env lib --env-file=.env',
    'node --import tsx broken.js',
    'node -r red broken.js',
    'node -e broken.js',
    'tsx broken.js',
  ])
    t.equal(await faultsOf('', command), '', command);
  t.equal(await faultsOf('require("./settings")', undefined, { mounts: ['/app/settings.json'] }), '');
});

await t.test('a build stops if a service cannot start, and knows its mounts and its command', async (t) => {
  const { make, write, push } = await openImages(t);
  const from = push('1', [{ name: 'usr/bin/node', content: elfFor('x86_64') }]);
  const images = `images: [{ name: a, node: app, from: "${from}" }]`;
  write({
    'app/package.json': '{"scripts":{"start":"node --env-file=.env a.js"}}',
    'app/.env': 'A=1',
    'app/a.js': '',
    'app/b.js': 'require("absent")',
  });
  const build = (keys: string, fields = '') => {
    write({ 'compose.yaml': `services: { a: { build: app, ${keys} } }` });
    return make(`compose: compose.yaml\n${images}\n${fields}`);
  };
  const message = /image a: the command reads \/app\/.env, which is not in the image: .*"ship"/;
  await t.rejects(build(''), { message });
  await t.resolves(build('', 'ship: [app/.env]'));
  await t.resolves(build('volumes: [./app/.env:/app/.env:ro]'));
  await t.resolves(build('command: node a.js'));
  await t.rejects(build('command: node b.js'), { message: /b.js loads "absent"/ });
  await t.resolves(build('command: node b.js, environment: { NODE_PATH: /opt }'));
  t.match((await make(images)).warnings.at(-1), message, 'a pod from elsewhere may mount the file');
});
