import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import t from 'tap';
import { copyIntoRoot } from './copy-into-root.ts';

t.test('copyIntoRoot resolves the links of a container inside its root', async (t) => {
  const folder = t.testdir({ root: {}, outside: { file: 'own' }, source: 'new' });
  const [root, source] = [`${folder}/root`, `${folder}/source`];
  mkdirSync(`${root}${folder}/outside`, { recursive: true });
  symlinkSync(`${folder}/outside`, `${root}/absolute`);
  symlinkSync('../outside', `${root}/relative`);
  symlinkSync(`${folder}/outside/file`, `${root}/last`);
  for (const target of ['/absolute/file', '/relative/deep/file', '/last'])
    copyIntoRoot(root, { source, target });
  const read = (file: string) => readFileSync(file, 'utf8');
  t.same([`${root}${folder}/outside/file`, `${root}/outside/deep/file`, `${root}/last`].map(read), [
    'new',
    'new',
    'new',
  ]);
  copyIntoRoot(root, { source: `${folder}/removed`, target: '/absolute/file' });
  t.notOk(existsSync(`${root}${folder}/outside/file`));
  t.same([readdirSync(`${folder}/outside`), read(`${folder}/outside/file`)], [['file'], 'own']);
});

t.test('copyIntoRoot changes nothing in another mount', async (t) => {
  const folder = t.testdir({ source: 'new', empty: {} });
  // /dev stands for a container's root, and its mount /dev/shm for a volume.
  const volume = mkdtempSync('/dev/shm/trivet-');
  t.teardown(() => rmSync(volume, { recursive: true }));
  writeFileSync(`${volume}/orders`, 'data');
  const inside = volume.slice('/dev'.length);
  const copies = [
    ['source', `${inside}/orders`],
    ['source', `${inside}/more/file`],
    ['empty', `${inside}/more`],
    ['removed', `${inside}/orders`],
    ['removed', '/shm'],
  ];
  for (const [source, target = ''] of copies)
    t.throws(() => copyIntoRoot('/dev', { source: `${folder}/${source}`, target }), { name: 'VolumeError' });
  t.same([readdirSync(volume), readFileSync(`${volume}/orders`, 'utf8')], [['orders'], 'data']);
});
