import t from 'tap';
import { type BootContext, decideCopy, findObstacle, type Loader } from './decide.ts';

const programOf = (version: string, signer = 'our key'): Buffer =>
  Buffer.from(`MZ #### LoaderInfo: systemd-boot ${version} #### ${signer}`);
const copyOf = (content: Buffer | null) => ({ path: 'EFI/BOOT/BOOTX64.EFI', content });

const loader: Loader = {
  program: programOf('257.13-1~deb13u1'),
  version: '257.13-1~deb13u1',
  copies: ['EFI/BOOT/BOOTX64.EFI'],
  certificate: Buffer.from('our key').toString('base64'),
  digest: '00',
  encryptsData: false,
};
const fine: BootContext = { secureBoot: 'accepted', damage: [], freeBytes: 2 ** 20 };
const obstacleIn = (change: Partial<BootContext>): string | null =>
  findObstacle(loader, [copyOf(programOf('256'))], { ...fine, ...change });

t.test('decideCopy replaces only an older or damaged systemd-boot', async (t) => {
  const cases = [
    [loader.program, 'current'],
    [programOf('257.9-1~deb13u1'), 'outdated'],
    [programOf(loader.version, 'another key'), 'outdated'],
    [Buffer.alloc(0), 'outdated'],
    [Buffer.alloc(512), 'outdated'],
    [programOf('257.13-1~deb13u2'), 'newer'],
    [programOf('258'), 'newer'],
    [Buffer.from('MZ shim'), 'foreign'],
    [null, 'missing'],
  ] as const;
  for (const [content, state] of cases) t.equal(decideCopy(copyOf(content), loader), state);
});

t.test('findObstacle refuses a boot loader that the firmware would not start', async (t) => {
  t.equal(obstacleIn({}), null);
  t.equal(obstacleIn({ secureBoot: 'off' }), null);
  t.match(obstacleIn({ secureBoot: 'untrusted' }), /Add the image's db\.crt/);
  t.match(obstacleIn({ secureBoot: 'revoked' }), /list dbx/);
  t.match(obstacleIn({ secureBoot: 'unknown' }), /cannot be read/);
});

t.test('findObstacle refuses another signer if the TPM protects encrypted data', async (t) => {
  const encrypting = { ...loader, encryptsData: true };
  const otherSigner = [copyOf(programOf('256', 'another key'))];
  t.match(findObstacle(encrypting, otherSigner, fine), /TPM would no longer open/);
  t.equal(findObstacle(encrypting, [copyOf(programOf('256'))], fine), null);
  t.equal(findObstacle(encrypting, otherSigner, { ...fine, secureBoot: 'off' }), null);
  t.equal(findObstacle(loader, otherSigner, fine), null);
});

t.test('findObstacle accepts no damage except a broken temporary file', async (t) => {
  t.equal(obstacleIn({ damage: [{ path: 'EFI/BOOT/LOADER.NEW', kind: 'broken' }] }), null);
  t.match(obstacleIn({ damage: [{ path: 'EFI/BOOT/LOADER.NEW', kind: 'shared' }] }), /fsck\.fat/);
  t.match(obstacleIn({ damage: [{ path: 'trivet.yaml', kind: 'broken' }] }), /damaged at \/trivet\.yaml/);
  t.match(obstacleIn({ damage: null }), /not FAT32/);
});

t.test('findObstacle requires room for the new file beside the old one', async (t) => {
  t.match(obstacleIn({ freeBytes: 2048 }), /has 2 KiB free, but 65 KiB are needed/);
});
