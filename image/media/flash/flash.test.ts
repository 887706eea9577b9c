/**
 * Tests writing to files, with and without a block map, from compressed, damaged and piped images. Also tests
 * devices that fail.
 */
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import path from 'node:path';
import { constants, zstdCompressSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { makeSiteKey } from '../../../runtime/components/fleet/format/site-key.ts';
import { protocolLine } from '../../../runtime/machine/updates/require-compatible.ts';
import { publicKeyOf } from '../../../runtime/machine/updates/source/signed-document.ts';
import { openCache } from '../../base/cache/cache.ts';
import { smallDisk } from '../../builder/disk/testing/small-disk.ts';
import { readBootFiles } from './boot-files.ts';
import { checkImage } from './check-image.ts';
import { type FlashOptions, type FlashResult, flashImage } from './flash.ts';
import { type ImageSource, openImage } from './image-source.ts';
import { makeTarget, openTarget, type TargetHandle } from './target.ts';

const mebibyte = 2 ** 20;
const never = new AbortController().signal;

interface Setting {
  readonly raw: string;
  readonly map: string;
  /** A file of 80 MiB, filled with old data. */
  readonly card: string;
  readonly image: Buffer;
}

const cardBytes = 80 * mebibyte;

async function setting(t: Test, osRelease = ''): Promise<Setting> {
  const directory = t.testdir();
  const { raw, map } = await smallDisk(directory, osRelease);
  const card = path.join(directory, 'card');
  writeFileSync(card, Buffer.alloc(cardBytes, 0xee));
  return { raw, map, card, image: readFileSync(raw) };
}

/** Flashes as the command does, without its questions. */
async function flash(
  image: string | ImageSource,
  card: string,
  more: Partial<FlashOptions> = {},
): Promise<FlashResult> {
  const source = typeof image === 'string' ? await openImage(image) : image;
  const checked = source.file === null ? null : await checkImage(source, source.file, never, () => {});
  return flashImage({
    source,
    map: checked?.map ?? null,
    config: null,
    targetPath: card,
    signal: never,
    roomBytes: 0,
    openTarget: () => openTarget({ path: card, diskBytes: null, createBytes: null }),
    onProgress: () => {},
    ...more,
  });
}

/**
 * Checks the space after the image: zeros where programs could find old signatures, and unchanged data
 * elsewhere.
 */
function checkRest(t: Test, card: Buffer, imageBytes: number): void {
  t.ok(
    card.subarray(imageBytes, imageBytes + 16 * mebibyte).equals(Buffer.alloc(16 * mebibyte)),
    'the start of the space after the image is zero',
  );
  t.ok(
    card.subarray(-mebibyte).equals(Buffer.alloc(mebibyte)),
    'the old backup partition table is overwritten with zeros',
  );
  const between = card.subarray(imageBytes + 16 * mebibyte, -mebibyte);
  t.ok(
    between.length > 0 && between.every((byte) => byte === 0xee),
    'the space between these two places is unchanged',
  );
}

t.test('flashImage without a block map makes the card equal to the image', async (t) => {
  const { raw, map, card, image } = await setting(t);
  writeFileSync(`${raw}.zst`, zstdCompressSync(image));
  truncateSync(map, 0);
  for (const file of [raw, `${raw}.zst`]) {
    writeFileSync(card, Buffer.alloc(cardBytes, 0xee));
    const result = await flash({ ...(await openImage(file)), file: null }, card);
    t.equal(result.comparedBytes, image.length + 17 * mebibyte);
    t.ok(result.isReadFromMedium);
    const written = readFileSync(card);
    t.ok(written.subarray(0, image.length).equals(image), path.basename(file));
    checkRest(t, written, image.length);
  }
  const again = await flash({ ...(await openImage(raw)), file: null }, card);
  t.ok(again.writtenBytes < 2 * mebibyte, 'zeros that are already on the card are not written again');
});

t.test('flashImage with a block map writes only the mapped ranges', async (t) => {
  const { raw, card, image } = await setting(t);
  const result = await flash(raw, card);
  t.ok(result.comparedBytes < 9 * mebibyte + 17 * mebibyte, 'only a part of the image is written');
  const written = readFileSync(card);
  t.ok(
    written.subarray(35 * mebibyte, 38 * mebibyte).equals(image.subarray(35 * mebibyte, 38 * mebibyte)),
    'the root file system is written',
  );
  t.ok(
    written.subarray(38 * mebibyte, 43 * mebibyte).every((byte) => byte === 0xee),
    "the unused rest of the root's slot is unchanged",
  );
  checkRest(t, written, image.length);
});

t.test('checkImage refuses damaged images, other formats, and wrong checksums or block maps', async (t) => {
  const { raw, map, image } = await setting(t);
  const refused = async (content: Uint8Array, message: RegExp, name = 'bad.raw'): Promise<void> => {
    const file = path.join(path.dirname(raw), name);
    writeFileSync(file, content);
    const source = await openImage(file);
    await t.rejects(
      checkImage(source, file, never, () => {}),
      { message },
      String(message),
    );
  };
  // Include zstd's checksums, as the builder does.
  const compressed = zstdCompressSync(image, { params: { [constants.ZSTD_c_checksumFlag]: 1 } });
  await refused(image.subarray(0, 20 * mebibyte), /was cut short: it has 20971520 of \d+ bytes/);
  await refused(Buffer.concat([image, Buffer.alloc(512)]), /trivet build did not make this file/);
  await refused(
    compressed.subarray(0, compressed.length - 1000),
    /is damaged or was cut short/,
    'bad.raw.zst',
  );
  const broken = Buffer.from(compressed);
  broken[broken.length >> 1]! ^= 0x55;
  await refused(broken, /damaged|does not match/, 'bad.raw.zst');
  await refused(Buffer.alloc(0), /not a disk image: it is too short/);
  await refused(Buffer.alloc(mebibyte), /no GUID partition table/);
  await refused(Buffer.from('1f8b0800', 'hex'), /is a gzip file.*gunzip/);
  const changed = Buffer.from(image);
  changed[36 * mebibyte]! ^= 1;
  writeFileSync(path.join(path.dirname(raw), 'bad.raw.bmap'), readFileSync(map));
  await refused(changed, /does not match its block map between bytes 36700160 and/);
  writeFileSync(path.join(path.dirname(raw), 'bad.raw.bmap'), 'rubbish');
  await refused(image, /block map .* cannot be used: it is not a block map/);
  writeFileSync(path.join(path.dirname(raw), 'SHA256SUMS'), `${'00'.repeat(32)}  bad.raw\n`);
  await refused(image, /does not match SHA256SUMS beside it/);
});

t.test(
  'flashImage reports that an image from a pipe was cut short, and leaves no partition table on the card',
  async (t) => {
    const { raw, card, image } = await setting(t);
    const half = path.join(path.dirname(raw), 'half');
    writeFileSync(half, image.subarray(0, 40 * mebibyte));
    const source = { ...(await openImage(half)), file: null };
    await t.rejects(flash(source, card), {
      code: 'damaged-input',
      message: /cut short[\s\S]*incomplete and does not boot/,
    });
    t.ok(
      readFileSync(card).subarray(0, mebibyte).equals(Buffer.alloc(mebibyte)),
      'the card has no partition table, so it does not boot',
    );
  },
);

t.test('flashImage writes nothing to a device that is too small', async (t) => {
  const { raw, card, image } = await setting(t);
  truncateSync(card, image.length - 512);
  const before = readFileSync(card);
  await t.rejects(flash(raw, card), {
    code: 'device',
    message: /is too small: it has \d+ MiB and the image needs \d+ MiB\. Nothing was written/,
  });
  t.ok(readFileSync(card).equals(before));
});

t.test("flashImage requires space for the machine's data", async (t) => {
  const { raw, card, image } = await setting(t);
  const roomBytes = cardBytes - image.length;
  await t.rejects(flash(raw, card, { roomBytes: roomBytes + 1 }), {
    code: 'device',
    message: /has 80 MiB and the image needs 54 MiB, and a machine needs 27 MiB more for its data\. Nothing/,
  });
  t.ok(readFileSync(card).every((byte) => byte === 0xee));
  t.equal((await flash(raw, card, { roomBytes })).imageBytes, image.length);
});

/** Opens a target whose operations fail as specified by `fail`. */
async function failing(
  card: string,
  fail: Partial<Record<'read' | 'write' | 'datasync', (call: number) => Error | null>>,
): Promise<Partial<FlashOptions>> {
  const handle: FileHandle = await open(card, 'r+');
  const calls = { read: 0, write: 0, datasync: 0 };
  const guard = (name: keyof typeof calls): void => {
    calls[name] += 1;
    const error = fail[name]?.(calls[name]);
    if (error) throw error;
  };
  const broken = {
    read: async (buffer: Uint8Array, ...rest: [number, number, number]) => {
      guard('read');
      return handle.read(buffer, ...rest);
    },
    write: async (buffer: Uint8Array, ...rest: [number, number, number]) => {
      guard('write');
      return handle.write(buffer, ...rest);
    },
    datasync: async () => {
      guard('datasync');
      return handle.datasync();
    },
    close: () => handle.close(),
  } as unknown as TargetHandle;
  return {
    openTarget: async () =>
      makeTarget(broken, { path: card, sizeBytes: statSync(card).size, isBlank: false }),
  };
}

function systemError(code: string): Error {
  return Object.assign(new Error(`${code}: as the kernel says it`), { code });
}

t.test('flashImage explains the failure or removal of a device', async (t) => {
  const { raw, card } = await setting(t);
  const atCall = (wanted: number, code: string) => (call: number) =>
    call === wanted ? systemError(code) : null;
  for (const [fail, message] of [
    [{ write: atCall(30, 'ENODEV') }, /card has gone while writing at [\d.]+ MiB: it was pulled out/],
    [{ write: atCall(30, 'EIO') }, /card failed while writing at [\d.]+ MiB \(EIO\)/],
    [
      { datasync: atCall(2, 'EIO') },
      /failed while writing \(EIO\): it was pulled out, has a bad contact, or is worn/,
    ],
    [{ read: atCall(5, 'ENXIO') }, /has gone while reading at/],
    [{ write: atCall(2, 'ENOSPC') }, /no room for/],
  ] as const) {
    const error = await flash(raw, card, await failing(card, fail)).catch((reason: Error) => reason);
    t.match(error, { code: 'device', message });
    t.match(error, { message: /\n.*card is incomplete and does not boot: flash it again\.$/ });
  }
});

t.test('flashImage detects a card that loses written data', async (t) => {
  const { raw, card, image } = await setting(t);
  const handle = await open(card, 'r+');
  // A fake card: it drops the part of the image above 36 MiB, but reports that it was written.
  const fake = {
    read: (buffer: Uint8Array, offset: number, length: number, at: number) =>
      handle.read(buffer, offset, length, at),
    write: async (buffer: Uint8Array, offset: number, length: number, at: number) => {
      if (at < 36 * mebibyte || at >= image.length) return handle.write(buffer, offset, length, at);
      return { bytesWritten: length, buffer };
    },
    datasync: () => handle.datasync(),
    close: () => handle.close(),
  } as unknown as TargetHandle;
  await t.rejects(
    flash(raw, card, {
      openTarget: async () => makeTarget(fake, { path: card, sizeBytes: cardBytes, isBlank: false }),
    }),
    { code: 'device', message: /does not return the data that was written between 3\d\.\d and 3\d\.\d MiB/ },
  );
});

t.test('flashImage stops when aborted, and reports the state of the card', async (t) => {
  const { raw, card, image } = await setting(t);
  const stop = new AbortController();
  const onProgress: FlashOptions['onProgress'] = (_, done) =>
    done > 20 * mebibyte ? stop.abort() : undefined;
  await t.rejects(flash(raw, card, { signal: stop.signal, onProgress }), {
    code: 'interrupted',
    exitCode: 130,
    message: /^Stopped\. .*card is incomplete and does not boot/,
  });
  t.notOk(
    readFileSync(card).subarray(0, 4096).equals(image.subarray(0, 4096)),
    'the partition table is not written yet',
  );
  const stopped = new AbortController();
  stopped.abort();
  const before = readFileSync(card);
  await t.rejects(flash(raw, card, { signal: stopped.signal }), {
    message: /^Stopped\. Nothing was written/,
  });
  t.ok(readFileSync(card).equals(before));
});

t.test(
  'flashImage creates a new file for the image, refuses an existing file, and deletes an incomplete file',
  async (t) => {
    const { raw, card, image } = await setting(t);
    const fresh = path.join(path.dirname(card), 'fresh');
    const create: Partial<FlashOptions> = {
      targetPath: fresh,
      openTarget: (size) => openTarget({ path: fresh, diskBytes: null, createBytes: size }),
    };
    const result = await flash({ ...(await openImage(raw)), file: null }, fresh, create);
    t.ok(readFileSync(fresh).equals(image));
    t.ok(result.writtenBytes < 2 * mebibyte, 'zeros are not written into a new file');
    await t.rejects(flash(raw, fresh, create), { message: /There is a file .*fresh already/ });
    const half = path.join(path.dirname(raw), 'half');
    writeFileSync(half, image.subarray(0, 40 * mebibyte));
    const other = path.join(path.dirname(card), 'other');
    const source = { ...(await openImage(half)), file: null };
    await t.rejects(
      flash(source, other, {
        ...create,
        openTarget: (size) => openTarget({ path: other, diskBytes: null, createBytes: size }),
      }),
      { message: /was removed\.$/ },
    );
    t.throws(() => statSync(other), { code: 'ENOENT' });
    const impossible = openTarget({ path: other, diskBytes: null, createBytes: 2 ** 62 });
    await t.rejects(impossible, { code: 'device', message: /other/ });
    t.throws(() => statSync(other), { code: 'ENOENT' }, 'the empty file is deleted');
  },
);

t.test('openImage explains why a name is not a usable image', async (t) => {
  await t.rejects(openImage('/nonexistent/image.raw'), { message: /there is no such file/ });
  await t.rejects(openImage(t.testdir()), { message: /is not a file/ });
});

t.test('the bundle of a replacement is written only with an image that restores the site', async (t) => {
  const flashBundle = async (t: Test, osRelease: string, isReplacement: boolean) => {
    const { raw, card } = await setting(t, osRelease);
    const { text: siteKey } = makeSiteKey({
      name: 'oslo',
      seed: Buffer.alloc(32).toString('base64'),
      fleetKey: publicKeyOf(generateKeyPairSync('ed25519').privateKey),
      bucket: { address: 's3:https://s3.test/shops', region: 'eu-west-1', ca: '' },
      credential: { id: 'oslo', secret: 'sesame' },
      labels: {},
      readers: [],
      ...(isReplacement && { awaits: { backup: null } }),
    });
    const config = path.join(path.dirname(card), 'trivet.yaml');
    writeFileSync(config, JSON.stringify({ cluster: { name: 'oslo', siteKey } }));
    const { files } = await readBootFiles({ config, machine: undefined, values: {}, cluster: null }, raw);
    return await flash(raw, card, { config: { files, cache: openCache() } });
  };
  await t.test('an earlier version', (t) =>
    t.rejects(flashBundle(t, '', true), /without the site’s data.*does not boot/s),
  );
  await t.test('this version', (t) => t.resolves(flashBundle(t, protocolLine, true)));
  await t.test('a new site with an earlier version', (t) => t.resolves(flashBundle(t, '', false)));
});
