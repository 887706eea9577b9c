/** Simulates a machine with files in place of its partitions, and makes updates for it. */

import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { encodeEnvironment } from '../boot-environment.ts';
import { formatsLine } from '../data-formats.ts';
import type { Device, DevicePaths, ImageFacts, Slot } from '../device.ts';
import { encodeHead, encodeManifest, frameBytes, type UpdateManifest, type UpdatePart } from '../format.ts';
import { buildTree, hashBlockBytes, hashBlocks } from '../hash-tree.ts';

const keys = generateKeyPairSync('ed25519');
const slotBytes = 4 * 1024 * 1024;
const verityBytes = 256 * 1024;

export interface FileDeviceOptions {
  readonly bootChain?: ImageFacts['bootChain'];
  readonly version?: string;
  readonly slot?: Slot;
}

/** A device whose partitions are files in `directory`. It runs a complete version that is not on trial. */
export function makeDevice({
  bootChain = 'systemd-boot',
  version = '1.0',
  slot = 'a',
}: FileDeviceOptions = {}): {
  readonly device: Device;
  readonly directory: string;
  readonly remounts: string[];
} {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-update-'));
  const at = (name: string): string => path.join(directory, name);
  for (const name of [
    'efi/EFI/Linux',
    'efi/trivet',
    'partitions',
    'efivars',
    'net/lo',
    'net/eth0',
    'notes',
  ]) {
    mkdirSync(at(name), { recursive: true });
  }
  for (const name of ['a', 'b']) {
    writeFileSync(at(`partitions/root-${name}`), Buffer.alloc(slotBytes));
    writeFileSync(at(`partitions/verity-${name}`), Buffer.alloc(verityBytes));
  }
  const running = makeContent(version);
  writeStart(at(`partitions/root-${slot}`), running.root);
  writeStart(at(`partitions/verity-${slot}`), running.verity);
  writeFileSync(at(`efi/EFI/Linux/trivet-${slot}.efi`), running.kernel);
  for (const [name, data] of Object.entries(running.files)) {
    const file = at(`efi/trivet/${slot}/${name}`);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, data);
  }
  if (bootChain === 'u-boot') {
    writeFileSync(at('efi/trivet/slots.env'), encodeEnvironment({ good: slot, trial: '', id: '' }));
  }
  const paths: DevicePaths = {
    imageFacts: at('image.json'),
    slot: at('slot'),
    kernelCommandLine: at('cmdline'),
    bootPartition: at('efi'),
    partitions: at('partitions'),
    efiVariables: at('efivars'),
    bootCount: at('boot-count'),
    networkDevices: at('net'),
    notes: at('notes'),
    hasQuotas: at('has-quotas'),
    factoryReset: at('.factory-reset'),
    powerRequests: { reboot: at('reboot'), shutdown: at('shutdown') },
    siteShutdown: at('site-shutdown'),
    lastOutcome: at('outcome.json'),
    bootLoader: at('boot-loader'),
    bootLoaderOutcome: at('boot-loader.json'),
  };
  const image = factsOf(version, bootChain);
  writeFileSync(paths.imageFacts, JSON.stringify(image));
  writeFileSync(paths.slot, `${slot}\n`);
  writeFileSync(paths.kernelCommandLine, `quiet roothash=${sha256(running.root)} console=tty0\n`);
  const remounts: string[] = [];
  const actions = { remountBootPartition: (mode: string) => void remounts.push(mode), dropCaches: () => {} };
  return { device: { image, slot, paths, actions }, directory, remounts };
}

function factsOf(version: string, bootChain: ImageFacts['bootChain']): ImageFacts {
  return {
    name: 'edge',
    version,
    architecture: 'x86_64',
    target: 'cloud',
    bootChain,
    keys: 'development',
    publicKey: keys.publicKey.export({ format: 'pem', type: 'spki' }).toString(),
    health: { seconds: 60 },
  };
}

export interface Content {
  readonly root: Buffer;
  readonly verity: Buffer;
  /** Contains the hash of `root`, as the command line in a real kernel image does. */
  readonly kernel: Buffer;
  readonly files: Readonly<Record<string, Buffer>>;
}

/** The parts of a version. Most of their blocks differ between versions. */
export function makeContent(version: string, moreLines = formatsLine): Content {
  const root = rootOf(version);
  return {
    root,
    verity: makeHashTree(root, version),
    kernel: makeKernelImage(version, sha256(root), moreLines),
    files: { 'board/one.dtb': Buffer.from(`tree of ${version}`), 'two.dtb': Buffer.alloc(5000, version) },
  };
}

export interface UpdateFileOptions {
  readonly version: string;
  readonly content?: Content;
  readonly change?: (manifest: UpdateManifest) => UpdateManifest;
  /** Sign with a key that the device does not accept. */
  readonly stranger?: boolean;
}

/** The bytes of an update file. */
export function makeUpdate({ version, content, change, stranger = false }: UpdateFileOptions): Buffer {
  const { root, verity, kernel, files } = content ?? makeContent(version);
  const pieces: Buffer[] = [];
  const part = (data: Buffer): Omit<UpdatePart, 'kind' | 'path'> => {
    // Split into several frames, as the builder does.
    const size = Math.min(frameBytes, Math.ceil(data.length / 2));
    const frames: Buffer[] = [];
    for (let at = 0; at < data.length; at += size) {
      frames.push(zstdCompressSync(data.subarray(at, at + size)));
    }
    const stored = Buffer.concat(frames);
    pieces.push(stored);
    return {
      sizeBytes: data.length,
      sha256: sha256(data),
      frames: frames.map((frame) => frame.length),
      storedSha256: sha256(stored),
    };
  };
  const manifest: UpdateManifest = {
    format: 'trivet-update-1',
    name: 'edge',
    version,
    architecture: 'x86_64',
    target: 'cloud',
    rootHash: sha256(root),
    parts: [
      { kind: 'root', ...part(root) },
      { kind: 'verity', ...part(verity) },
      { kind: 'kernel', ...part(kernel) },
      ...Object.entries(files).map(([name, data]) => ({ kind: 'file' as const, path: name, ...part(data) })),
    ],
  };
  const bytes = encodeManifest(change ? change(manifest) : manifest);
  const key = stranger ? generateKeyPairSync('ed25519').privateKey : keys.privateKey;
  return Buffer.concat([encodeHead(bytes, sign(null, bytes, key)), bytes, ...pieces]);
}

function rootOf(version: string): Buffer {
  return Buffer.alloc(3 * 1024 * 1024 + 4096, `root of ${version} `);
}

/** The options with which dm-verity would accept the root of `makeContent`. */
export function commandLineOf(version: string): string {
  const [root, salt] = [rootOf(version), Buffer.from(version, 'latin1')];
  const top = makeHashTree(root, version).subarray(hashBlockBytes, 2 * hashBlockBytes);
  return `roothash=${hashBlocks(top, salt).toString('hex')} trivet.verity=${root.length / hashBlockBytes},${salt.toString('hex')}`;
}

/** The hash tree of dm-verity, with the version as salt. */
function makeHashTree(root: Buffer, version: string): Buffer {
  const superblock = Buffer.alloc(hashBlockBytes);
  superblock.write('verity\0\0', 'latin1');
  superblock.writeBigUInt64LE(BigInt(root.length / hashBlockBytes), 72);
  superblock.writeUInt16LE(version.length, 80);
  superblock.write(version, 88, 'latin1');
  const salt = Buffer.from(version, 'latin1');
  return Buffer.concat([superblock, buildTree(hashBlocks(root, salt), salt)]);
}

/** A small PE file with the sections `.osrel` and `.cmdline`, and between them the SHA-256 of the root. */
export function makeKernelImage(version: string, rootHash: string, moreLines = ''): Buffer {
  const image = Buffer.alloc(4096);
  image.write('MZ', 'latin1');
  image.writeUInt32LE(64, 0x3c);
  image.write('PE\0\0', 64, 'latin1');
  image.writeUInt16LE(2, 64 + 6);
  image.write('.cmdline', 128, 'latin1');
  image.writeUInt32LE(image.write(commandLineOf(version), 3072, 'latin1'), 128 + 8);
  image.writeUInt32LE(512, 128 + 16);
  image.writeUInt32LE(3072, 128 + 20);
  image.write('.osrel', 88, 'latin1');
  const text = Buffer.from(`ID=trivet\nIMAGE_VERSION=${version}\n${moreLines}`);
  image.writeUInt32LE(text.length, 88 + 8);
  image.writeUInt32LE(512, 88 + 16);
  image.writeUInt32LE(1024, 88 + 20);
  text.copy(image, 1024);
  image.write(`roothash=${rootHash}`, 2048, 'latin1');
  return image;
}

/** Reads a kernel image from a file, and returns the hash of the root that the image names, or `none`. */
export function rootHashOf(kernelImage: string): string {
  return /roothash=([0-9a-f]{64})/.exec(readFileSync(kernelImage, 'latin1'))?.[1] ?? 'none';
}

function writeStart(file: string, data: Buffer): void {
  const whole = readFileSync(file);
  data.copy(whole);
  writeFileSync(file, whole);
}

export function sha256(data: Uint8Array): string {
  return createHash('sha256').update(data).digest('hex');
}
