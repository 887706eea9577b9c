import t from 'tap';
import { architectureOf } from '../../base/architecture.ts';
import { targetNames, targetOf } from '../targets.ts';
import { readModuleList, selectModuleNames } from './module-list.ts';

const rootText = `# comment
all: loop
cloud: ena
generic: e1000
arm64: crc32c_generic
cloud/arm64: sbsa_gwdt
`;
const initrdText = `always x86_64: crc32c-intel
always: dm-verity
watchdog cloud/arm64: sbsa_gwdt
watchdog: softdog
disks cloud: virtio_scsi
`;
const placeOf = (target: 'cloud' | 'generic' | 'raspberry-pi', architecture: 'x86_64' | 'arm64') => ({
  target: { name: target },
  architecture: { name: architecture },
});

t.test(
  'selectModuleNames combines the lines for all, TARGET, ARCHITECTURE and TARGET/ARCHITECTURE',
  async (t) => {
    const cloud = selectModuleNames(placeOf('cloud', 'arm64'), rootText, initrdText, []);
    t.same(cloud.names, [
      'crc32c_generic',
      'dm-verity',
      'ena',
      'loop',
      'sbsa_gwdt',
      'softdog',
      'virtio_scsi',
    ]);
    t.same(cloud.stages, {
      rescue: [],
      always: ['dm-verity'],
      watchdog: ['sbsa_gwdt', 'softdog'],
      disks: ['virtio_scsi'],
    });
    const generic = selectModuleNames(placeOf('generic', 'x86_64'), rootText, initrdText, []);
    t.same(generic.names, ['crc32c-intel', 'dm-verity', 'e1000', 'loop', 'softdog']);
    t.same(generic.stages.disks, []);
  },
);

t.test(
  'selectModuleNames keeps the order of modules in a stage, and adds the recipe’s modules only to the root',
  async (t) => {
    const list = selectModuleNames(placeOf('cloud', 'x86_64'), rootText, initrdText, ['zram', 'loop']);
    t.same(list.stages.always, ['crc32c-intel', 'dm-verity']);
    t.ok(list.names.includes('zram'));
    t.equal(list.names.filter((name) => name === 'loop').length, 1, 'each name only once');
    t.notOk(Object.values(list.stages).flat().includes('zram'));
  },
);

t.test(
  'readModuleList includes modules for the root, disks, watchdog and network of every target',
  async (t) => {
    // A package runs on the kernel of its host.
    for (const target of targetNames.filter((name) => name !== 'linux').map(targetOf)) {
      for (const architecture of target.architectures.map(architectureOf)) {
        const where = `${target.name}/${architecture.name}`;
        const { names, stages } = await readModuleList({ target, architecture }, []);
        for (const name of ['dm-verity', 'erofs', 'ext4'])
          t.ok(stages.always.includes(name), `${where}: ${name}`);
        t.ok(stages.always.indexOf('erofs') > 0, `${where}: checksum modules are loaded before erofs`);
        t.equal(stages.watchdog.at(-1), 'softdog', `${where}: the software watchdog comes last`);
        t.ok(stages.watchdog.length > 1, `${where}: there is a hardware watchdog`);
        t.ok(stages.disks.length > 0, `${where}: there are modules for disks`);
        for (const name of ['vfat', 'virtio_net']) t.ok(names.includes(name), `${where}: ${name}`);
        for (const name of Object.values(stages).flat())
          t.ok(names.includes(name), `${where}: ${name} of the initrd is also in the root`);
        t.same(names, [...new Set(names)].sort());
      }
    }
  },
);

t.test('readModuleList includes drivers for the disks and cards that docs/install.md names', async (t) => {
  const place = { target: targetOf('cloud'), architecture: architectureOf('x86_64') };
  const { names, stages } = await readModuleList(place, []);
  for (const disk of ['vmw_pvscsi', 'nvme', 'virtio_scsi']) t.ok(stages.disks.includes(disk), disk);
  for (const card of ['vmxnet3', 'virtio_net']) t.ok(names.includes(card), card);
  const generic = await readModuleList({ ...place, target: targetOf('generic') }, []);
  for (const disk of ['mptspi', 'mptsas', 'sym53c8xx']) t.ok(generic.stages.disks.includes(disk), disk);
  for (const card of ['e1000', 'e1000e']) t.ok(generic.names.includes(card), card);
});

t.test('readModuleList includes the drivers that clouds need', async (t) => {
  for (const name of ['x86_64', 'arm64'] as const) {
    const place = { target: targetOf('cloud'), architecture: architectureOf(name) };
    const { names } = await readModuleList(place, []);
    for (const driver of ['ena', 'gve', 'nvme', 'virtio_scsi', 'hv_netvsc', 'hv_storvsc', 'mana'])
      t.ok(names.includes(driver), `${name}: ${driver}`);
  }
});

t.test('readModuleList has TPM and cipher modules in the first stage only for encrypted data', async (t) => {
  for (const target of targetNames.map(targetOf).filter(({ hasTpm }) => hasTpm)) {
    for (const architecture of target.architectures.map(architectureOf)) {
      const plain = await readModuleList({ target, architecture }, []);
      const list = await readModuleList({ target, architecture, dataEncryption: 'tpm2' }, []);
      for (const name of ['tpm_crb', 'dm-crypt', 'xts']) {
        t.ok(list.stages.always.includes(name), `${target.name}/${architecture.name}: ${name}`);
        t.notOk(plain.names.includes(name));
      }
      t.ok(list.stages.always.some((name) => name.startsWith('tpm_tis')));
      t.notOk(plain.names.some((name) => name.startsWith('tpm_')));
    }
  }
});

t.test('readModuleList chooses the TPM’s driver by the kernel, not by the target', async (t) => {
  const place = {
    target: targetOf('cloud'),
    architecture: { name: 'arm64' },
    dataEncryption: 'tpm2',
  } as const;
  const { names } = await readModuleList({ ...place, kernelFlavour: 'full' }, []);
  t.strictSame(
    names.filter((name) => name.startsWith('tpm_tis')),
    ['tpm_tis_spi'],
  );
});
