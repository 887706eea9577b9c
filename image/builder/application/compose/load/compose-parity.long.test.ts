/**
 * Compares the loader with `docker-compose config`, which needs no engine. `TRIVET_COMPOSE_FILES` names a
 * folder with further projects: each file below it with one of Compose's default names is compared.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { findComposeFiles } from './load-project.ts';
import { acceptedCases } from './testing/accepted-cases.ts';
import { loadBoth } from './testing/compare-with-compose.ts';
import { refusedCases } from './testing/refused-cases.ts';
import { composeFilesOf, openProjects } from './testing/write-project.ts';

t.setTimeout(0);
const skip =
  spawnSync('sh', ['-c', 'command -v docker-compose']).status !== 0 && 'needs docker-compose on the PATH';
const options = { skip, timeout: 1_800_000 };
const projects = process.env.TRIVET_COMPOSE_FILES ?? '';

await t.test('loadProject gives the same projects as Compose', options, async (t) => {
  const write = openProjects(t);
  for (const [name, { files, ...rest }] of Object.entries(acceptedCases)) {
    const directory = write(files);
    const paths = composeFilesOf(files).map((file) => path.join(directory, file));
    const { ours, theirs } = await loadBoth({ ...rest, files: paths });
    t.strictSame(ours, theirs, name);
  }
});

await t.test('Compose refuses the projects that loadProject refuses', options, async (t) => {
  const write = openProjects(t);
  for (const [files, message] of refusedCases) {
    const { theirs } = await loadBoth({ files: [path.join(write(files), 'compose.yaml')] });
    t.ok('refusal' in theirs, message);
  }
});

await t.test('findComposeFiles chooses the files that Compose chooses', options, async (t) => {
  const write = openProjects(t);
  const namesOf = (kind: string) =>
    ['compose', 'docker-compose'].flatMap((stem) => [`${stem}${kind}.yaml`, `${stem}${kind}.yml`]);
  for (const skipped of [0, 1, 2, 3]) {
    const names = [...namesOf('').slice(skipped), ...namesOf('.override').slice(skipped)];
    const cwd = write(Object.fromEntries(names.map((name) => [name, `services: { ${name}: { image: a } }`])));
    const env = { PATH: process.env.PATH, HOME: cwd };
    const { stdout } = spawnSync('docker-compose', ['config', '--services'], { cwd, env, encoding: 'utf8' });
    const found = (await findComposeFiles(cwd)).map((file) => path.basename(file));
    t.strictSame(found.sort(), stdout.trim().split('\n').sort());
  }
});

if (projects !== '')
  await t.test('loadProject agrees with Compose on each further project', options, async (t) => {
    const files = readdirSync(projects, { recursive: true, encoding: 'utf8' });
    const folders = files.filter((file) => /(^|\/)(docker-)?compose\.ya?ml$/.test(file)).map(path.dirname);
    t.not(folders.length, 0, 'the folder has projects');
    for (const folder of new Set(folders.sort())) {
      const { ours, theirs } = await loadBoth({
        files: await findComposeFiles(path.resolve(projects, folder)),
      });
      if ('refusal' in ours && 'refusal' in theirs) t.pass(`${folder} is refused by both`);
      else t.strictSame(ours, theirs, folder);
    }
  });
