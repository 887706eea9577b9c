import t from 'tap';
import { closure, parseDependencies, parseSoftDependencies } from './module-index.ts';

const dependencies = parseDependencies(
  [
    'kernel/a.ko.xz: kernel/b.ko.xz kernel/c-d.ko.xz',
    'kernel/b.ko.xz: kernel/c-d.ko.xz',
    'kernel/c-d.ko.xz:',
    '',
  ].join('\n'),
);

t.test('parseDependencies returns the dependencies of a module in loading order', async (t) => {
  t.same(dependencies.get('kernel/a.ko.xz'), ['kernel/c-d.ko.xz', 'kernel/b.ko.xz']);
  t.same(dependencies.get('kernel/c-d.ko.xz'), []);
});

t.test('closure follows dependencies and soft dependencies', async (t) => {
  t.same(closure(dependencies, new Map(), ['b'], ''), ['kernel/b.ko.xz', 'kernel/c-d.ko.xz']);
  t.same(closure(dependencies, new Map([['c_d', ['b']]]), ['c_d'], ''), [
    'kernel/b.ko.xz',
    'kernel/c-d.ko.xz',
  ]);
});

t.test('closure treats - and _ in names as equal, and returns no files for built-in modules', async (t) => {
  t.same(closure(dependencies, new Map(), ['c_d', 'virtio-pci'], 'kernel/virtio_pci.ko\n'), [
    'kernel/c-d.ko.xz',
  ]);
});

t.test('closure refuses a module that the kernel does not have, and names it in the error', async (t) => {
  t.throws(() => closure(dependencies, new Map(), ['gone'], ''), {
    code: 'packages',
    message: /no module "gone"/,
  });
});

t.test('parseSoftDependencies collects all lines of a module', async (t) => {
  const text =
    'softdep btrfs pre: crc32c\nsoftdep btrfs pre: xxhash64 blake2b post: later\nsoftdep ext4 post: a\n';
  t.same(
    [...parseSoftDependencies(text)],
    [
      ['btrfs', ['crc32c', 'xxhash64', 'blake2b']],
      ['ext4', []],
    ],
  );
});
