import path from 'node:path';
import t from 'tap';
import { readRecipe } from './parse.ts';
import { relocate } from './relocate.ts';

t.test('relocate changes the paths of keys, certificates and file sources', async (t) => {
  const written = {
    name: 'edge',
    keys: '../keys',
    certificates: ['ca.pem', '/etc/ssl/site.pem'],
    files: [
      { path: '/etc/a', source: 'a.txt' },
      { path: '/etc/b', content: 'b' },
    ],
    images: [{ archive: 'shop.tar' }, { files: [{ source: 'a.txt' }] }],
  };
  t.same(relocate(written, '/work/base', '/work/sites/one'), {
    name: 'edge',
    keys: '../../keys',
    certificates: ['../../base/ca.pem', '/etc/ssl/site.pem'],
    files: [
      { path: '/etc/a', source: '../../base/a.txt' },
      { path: '/etc/b', content: 'b' },
    ],
    images: [{ archive: '../../base/shop.tar' }, { files: [{ source: '../../base/a.txt' }] }],
  });
});

t.test(
  'relocate also accepts a single certificate, and keeps values that are not paths, such as PEM text',
  async (t) => {
    const pem = '-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n';
    const written = { certificates: [pem], keys: 7, files: ['not a map', null] };
    t.same(relocate(written, '/a', '/b'), written);
    t.same(relocate({ certificates: 'one.pem' }, '/a', '/b'), { certificates: '../a/one.pem' });
  },
);

t.test('readRecipe finds the files of a recipe that is extended from another directory', async (t) => {
  const directory = t.testdir({
    base: {
      'base.yaml':
        'name: base\narchitecture: x86_64\ntarget: cloud\nfiles: [{ path: /etc/a, source: a.txt }]\n',
      'a.txt': 'text',
    },
    sites: { 'one.yaml': 'extends: ../base/base.yaml\nname: one\n' },
  });
  const { recipe } = await readRecipe(path.join(directory, 'sites/one.yaml'));
  t.equal(recipe.name, 'one');
  t.equal(recipe.files[0]?.source, '../base/a.txt');
});

t.test('relocate moves the folders of Node projects and of Dockerfiles', async (t) => {
  const imagesIn = (at: string) => [
    { node: `${at}a` },
    { node: { source: `${at}a`, exclude: ['b'] } },
    { build: `${at}a` },
    { build: { context: `${at}a`, dockerfile: 'b' } },
  ];
  t.strictSame(relocate({ images: imagesIn('') }, '/r/base', '/r').images, imagesIn('base/'));
});
