/** Runs `trivet flash` as a user does, but writes to files instead of disks. */
import { spawn } from 'node:child_process';
import { openSync, readFileSync, readSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { zstdCompressSync } from 'node:zlib';
import t from 'tap';
import { parse } from 'yaml';
import { Command, type Output } from '../../runtime/testing/command.ts';
import { builderCommand } from '../../runtime/testing/commands.ts';
import { empty } from '../../runtime/testing/empty.ts';
import { checkout } from '../base/checkout.ts';
import { writeSums } from '../builder/disk/sums.ts';
import { runForeign, smallDisk } from '../builder/disk/testing/small-disk.ts';
import { FlashProgress, progressLine } from './flash-progress.ts';

const mebibyte = 2 ** 20;
const program = path.join(checkout, 'image/main.ts');
/** The size of the image (54 MiB) plus the smallest data partition (128 MiB), and some room. */
const cardBytes = 184 * mebibyte;

/** Runs the command in a session of its own, so that it has no terminal to ask questions on. */
function flash(words: string[], input?: Buffer): Output {
  return builderCommand.with({ prefix: ['setsid', '--wait'], input }).runSync(['flash', ...words]);
}

t.test(
  'trivet flash writes an image to a new file, refuses --create for an existing file, and writes from a pipe',
  async (t) => {
    const directory = t.testdir();
    const { raw } = await smallDisk(directory);
    const zst = `${raw}.zst`;
    writeFileSync(zst, zstdCompressSync(readFileSync(raw)));
    await writeSums(directory, [path.basename(raw), path.basename(zst)]);
    const card = path.join(directory, 'card');
    const made = flash([zst, card, '--create', '--yes']);
    t.equal(made.code, 0, made.err);
    t.match(
      made.out,
      /card: [\d.]+ MiB written, [\d.]+ MiB read back from it and found equal, in [\d.]+ s\n/,
    );
    t.match(made.out, 'The image matches its SHA256SUMS and its block map.\n');
    t.match(made.err, /^checking +100 %.*\nwriting +100 %.*\nreading back +100 %.*\n$/);
    runForeign('qemu-img', 'compare', '-f', 'raw', '-F', 'raw', raw, card);
    t.match(flash([zst, card, '--create', '--yes']), {
      code: 1,
      err: /is there already, and --create makes a new file/,
    });

    writeFileSync(card, Buffer.alloc(cardBytes, 0xee));
    const piped = flash(['-', card, '--yes', '--json'], readFileSync(zst));
    t.equal(piped.code, 0, piped.err);
    t.match(JSON.parse(piped.out), {
      device: card,
      checkedBy: empty,
      isReadFromMedium: true,
      config: null,
    });
    t.ok(
      readFileSync(card).subarray(0, readFileSync(raw).length).equals(readFileSync(raw)),
      'an image from a pipe is written unchanged',
    );
  },
);

t.test(
  'trivet flash --config checks a configuration and writes it to the boot partition',
  { timeout: 300_000 },
  async (t) => {
    const directory = t.testdir({
      'good.yaml': 'node:\n  name: kitchen\n',
      'bad.yaml': 'node:\n  nam: kitchen\nclutser: {}\n',
    });
    const { raw } = await smallDisk(directory);
    const at = (name: string): string => path.join(directory, name);
    writeFileSync(at('card'), Buffer.alloc(cardBytes, 0xee));
    const refused = flash([raw, at('card'), '--yes', '--config', at('bad.yaml')]);
    t.equal(refused.code, 1);
    t.match(
      refused.err,
      /The configuration has 2 faults:\n.*bad\.yaml, line 2: node\.nam: there is no such field; did you mean "name"\?\n.*line 3/,
    );
    t.ok(
      readFileSync(at('card')).every((byte) => byte === 0xee),
      'nothing was written',
    );

    for (const input of [undefined, readFileSync(raw)]) {
      writeFileSync(at('card'), Buffer.alloc(cardBytes, 0xee));
      const image = input === undefined ? raw : '-';
      const result = flash([image, at('card'), '--yes', '--config', at('good.yaml')], input);
      t.equal(result.code, 0, result.err);
      t.match(result.out, 'good.yaml was written to the boot partition, as trivet.yaml.\n');
      const card = readFileSync(at('card'));
      writeFileSync(at('esp'), card.subarray(mebibyte, 35 * mebibyte));
      t.match(runForeign('fsck.fat', '-n', at('esp')), /2 files/);
      t.equal(runForeign('mtype', '-i', at('esp'), '::trivet.yaml'), 'node:\n  name: kitchen\n');
      runForeign('mcopy', '-n', '-i', at('esp'), '::KERNEL.EFI', at(`kernel-${image === '-'}`));
      t.ok(
        readFileSync(at(`kernel-${image === '-'}`)).equals(readFileSync(at('kernel'))),
        'the kernel image is still on the boot partition',
      );
      const root = [35 * mebibyte, 38 * mebibyte] as const;
      t.ok(card.subarray(...root).equals(readFileSync(raw).subarray(...root)));
    }
  },
);

t.test(
  "trivet flash refuses a card without room for a machine's data, and makes a new file large enough for the data",
  async (t) => {
    const directory = t.testdir();
    const { raw } = await smallDisk(directory);
    const card = path.join(directory, 'card');
    writeFileSync(card, Buffer.alloc(62 * mebibyte, 0xee));
    const refused = flash([raw, card, '--yes']);
    t.match(refused, {
      code: 1,
      err: /card is too small: .* 128 MiB more for its data.*Nothing was written/,
    });
    t.ok(readFileSync(card).every((byte) => byte === 0xee));
    const made = path.join(directory, 'made');
    t.equal(flash([raw, made, '--yes', '--create']).code, 0);
    t.equal(
      statSync(made).size,
      statSync(raw).size + 4096 * mebibyte,
      'a new file is created with room for containers',
    );
    t.ok(statSync(made).blocks * 512 < cardBytes, 'the file is sparse');
    const sized = (size: string) => flash([raw, `${made}2`, '--yes', '--create', '--size', size]);
    t.match(sized('100M'), { code: 2, err: /needs 182M to start, and 1104M to run containers/ });
    t.match(sized('200M'), { code: 0, err: /warning: A disk of 200M has too little room/ });
    t.equal(statSync(`${made}2`).size, 200 * mebibyte);
  },
);

t.test(
  'trivet flash refuses unsuitable images and targets and says what to do, lists the disks, and prints its help',
  async (t) => {
    const directory = t.testdir();
    const { raw } = await smallDisk(directory);
    const card = path.join(directory, 'card');
    writeFileSync(card, Buffer.alloc(cardBytes));
    for (const [words, code, message] of [
      [[raw, card], 2, /^trivet: There is no terminal to ask on: give --yes\.\n$/],
      [[raw, `${card}2`, '--yes'], 1, /There is no .*card2\. For a new file, give --create\.\n$/],
      [[raw, '/dev/sdzz', '--yes', '--create'], 1, /There is no \/dev\/sdzz\. Plug the disk in/],
      [[raw, raw, '--yes'], 1, /is the image itself\. Name another file\.\n$/],
      [[raw, '/dev/null', '--yes'], 1, /is neither a disk nor a file/],
      [
        [path.join(directory, 'no.raw'), card, '--yes'],
        1,
        /^trivet: The image .*no\.raw cannot be read: there is no such file\.\n$/,
      ],
      [
        [raw, card, '--yes', '--config', 'no.yaml'],
        1,
        /The configuration no\.yaml cannot be read: there is no such file\.\n$/,
      ],
      [[raw, card, '--colour'], 2, /Unknown option `--colour`/],
      [[raw, card, '--size', '8G'], 2, /--size needs --create/],
      [[], 2, /needs IMAGE/],
    ] as const) {
      const result = flash([...words]);
      t.equal(result.code, code, words.join(' '));
      t.match(result.err, message);
    }
    t.ok(
      readFileSync(card).every((byte) => byte === 0),
      'nothing was written',
    );
    const disks = JSON.parse(flash([raw, '--json']).out);
    t.ok(Array.isArray(disks), 'without DEVICE, --json lists the disks');
    const help = flash(['--help']).out;
    for (const word of [
      'IMAGE',
      'DEVICE',
      '--config',
      '--yes',
      '--force',
      '--create',
      '--json',
      'Exit codes',
    ])
      t.match(help, word);
  },
);

t.test(
  'trivet flash stops at Ctrl-C, and reports that the card is incomplete',
  { timeout: 60_000 },
  async (t) => {
    const directory = t.testdir();
    const { raw } = await smallDisk(directory);
    const card = path.join(directory, 'card');
    writeFileSync(card, Buffer.alloc(cardBytes, 0xee));
    const child = spawn(process.execPath, [program, 'flash', '-', card, '--yes'], {
      stdio: ['pipe', 'ignore', 'pipe'],
    });
    let errorOutput = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      errorOutput += text;
    });
    const ended = new Promise((resolve) => child.once('close', resolve));
    child.stdin.on('error', () => {});
    // Send half of the image, so that the command waits for the rest.
    child.stdin.write(readFileSync(raw).subarray(0, 37 * mebibyte));
    const descriptor = openSync(card, 'r');
    const sample = Buffer.alloc(1);
    for (let tries = 0; tries < 300; tries += 1) {
      // This byte lies in the empty start of slot A, which is zero in the image.
      readSync(descriptor, sample, 0, 1, 35 * mebibyte + 5);
      if (sample[0] === 0) break;
      await sleep(100);
    }
    t.equal(sample[0], 0, 'the command has begun to write');
    child.kill('SIGINT');
    t.equal(await ended, 130);
    t.match(errorOutput, /trivet: Stopped\. .*card is incomplete and does not boot: flash it again\.\n$/);
  },
);

t.test('trivet flash stops reading from a pipe if the image does not fit', { timeout: 60_000 }, async (t) => {
  const directory = t.testdir({ card: 'small' });
  const { raw } = await smallDisk(directory);
  const child = spawn(process.execPath, [program, 'flash', '-', path.join(directory, 'card'), '--yes'], {
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  let errorOutput = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    errorOutput += text;
  });
  child.stdin.on('error', () => {});
  // Leave the pipe open: the command must end nevertheless.
  child.stdin.write(readFileSync(raw).subarray(0, 8 * mebibyte));
  t.equal(await new Promise((resolve) => child.once('close', resolve)), 1);
  t.match(errorOutput, /is too small: it has 0 MiB and the image needs 54 MiB\. Nothing was written/);
});

t.test(
  'trivet flash asks at the terminal, and writes only if the answer is yes',
  { timeout: 60_000 },
  async (t) => {
    const directory = t.testdir();
    const { raw } = await smallDisk(directory);
    const card = path.join(directory, 'card');
    writeFileSync(card, Buffer.alloc(cardBytes, 0xee));
    // util-linux's `script` runs the command in a terminal, passes on the input, and returns the exit code.
    const answer = (typed: string): Output => {
      const command = [process.execPath, program, 'flash', raw, card].join(' ');
      const words = ['--quiet', '--return', '--command', command, '/dev/null'];
      return new Command('script', ['script'], { input: typed }).runSync(words);
    };
    const no = answer('n\ny\n');
    t.equal(no.code, 130);
    t.match(
      no.out,
      /Write .*disk\.raw \(54 MiB\) to the file .*card\? All data on it will be lost\. Type yes: /,
    );
    t.match(no.out, 'The answer was not yes. Nothing was written.');
    t.ok(readFileSync(card).every((byte) => byte === 0xee));
    const yes = answer('\nyes\n');
    t.equal(yes.code, 0, yes.out);
    t.match(yes.out, /\rwriting +100 %/, 'on a terminal, the progress line is redrawn');
    t.match(yes.out, 'found equal');
  },
);

/** Runs the command in a terminal, and types each answer when its question appears. */
async function answerOneByOne(
  words: string[],
  answers: readonly (readonly [RegExp, string])[],
): Promise<string> {
  const command = [process.execPath, program, 'flash', ...words].join(' ');
  const child = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null']);
  const left = [...answers];
  let output = '';
  let seen = 0;
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    const [question, answer] = left[0] ?? [];
    if (!question?.test(output.slice(seen))) return;
    seen = output.length;
    left.shift();
    child.stdin.write(`${answer}\n`);
  });
  const status = await new Promise((resolve) => child.once('close', resolve));
  t.equal(status, 0, output);
  t.same(left, [], output);
  return output;
}

t.test(
  'trivet flash asks for the settings of the machine, checks each answer, and shows no password',
  { timeout: 300_000 },
  async (t) => {
    const directory = t.testdir();
    const { raw } = await smallDisk(directory);
    const at = (name: string): string => path.join(directory, name);
    writeFileSync(at('card'), Buffer.alloc(cardBytes));
    const output = await answerOneByOne(
      [raw, at('card')],
      [
        [/Settings for this machine\? \[y\/N\] $/, 'y'],
        [/Name, .*: $/, 'kitchen-1'],
        [/Wi-Fi network: $/, 'shop'],
        [/Password of the Wi-Fi network: $/, 'geheim'],
        [/This must be 8 to 63 .*\s+Password of the Wi-Fi network: $/, 'geheim-und-lang'],
        [/Fixed address, .*: $/, '192.0.2.11'],
        [/This must be an address with a prefix length.*\s+Fixed address, .*: $/, '192.0.2.11/24'],
        [/Gateway: $/, '192.0.2.1'],
        [/Name servers: $/, ''],
        [/Time servers: $/, ''],
        [/HTTP proxy, .*: $/, ''],
        [/Name of its cluster: $/, 'edge'],
        [/Secret of the cluster: $/, 'geheim-0123456789'],
        [/Type yes: $/, 'yes'],
      ],
    );
    t.notMatch(output, 'geheim');
    t.match(output, /as trivet\.yaml\.\s+.*as machine\.yaml\./);
    writeFileSync(at('esp'), readFileSync(at('card')).subarray(mebibyte, 35 * mebibyte));
    t.same(parse(runForeign('mtype', '-i', at('esp'), '::trivet.yaml')), {
      cluster: { name: 'edge', secret: 'geheim-0123456789' },
    });
    t.same(parse(runForeign('mtype', '-i', at('esp'), '::machine.yaml')), {
      hostname: 'kitchen-1',
      network: {
        interfaces: [{ name: 'wlan0', dhcp: false, addresses: ['192.0.2.11/24'], gateway: '192.0.2.1' }],
        wifi: { networks: [{ ssid: 'shop', password: 'geheim-und-lang' }] },
      },
    });
  },
);

t.test(
  'trivet flash takes the settings of the machine from options, a file, and the folder of a batch',
  { timeout: 300_000 },
  async (t) => {
    const directory = t.testdir({
      'site.yaml': 'hostname: site\nnetwork: { dns: [192.0.2.53] }\n',
      bundle: { 'trivet.yaml': 'node: { containers: off }\n', 'machine.yaml': 'hostname: shop-1\n' },
    });
    const { raw } = await smallDisk(directory);
    const at = (name: string): string => path.join(directory, name);
    const written = (words: string[], name: string, input?: string): unknown => {
      writeFileSync(at('card'), Buffer.alloc(cardBytes));
      const result = flash(
        [raw, at('card'), '--yes', ...words],
        input === undefined ? undefined : Buffer.from(input),
      );
      t.equal(result.code, 0, result.err);
      writeFileSync(at('esp'), readFileSync(at('card')).subarray(mebibyte, 35 * mebibyte));
      return parse(runForeign('mtype', '-i', at('esp'), `::${name}`));
    };
    t.same(
      written(['--machine', at('site.yaml'), '--name', 'kitchen-1', '--ntp', '192.0.2.123'], 'machine.yaml'),
      {
        hostname: 'kitchen-1',
        network: { dns: ['192.0.2.53'] },
        time: { servers: ['192.0.2.123'] },
      },
    );
    t.same(written(['--wifi', 'shop', '--wifi-password', '-'], 'machine.yaml', '0012345678\n'), {
      network: { wifi: { networks: [{ ssid: 'shop', password: '0012345678' }] } },
    });
    t.same(written(['--config', at('bundle')], 'machine.yaml'), { hostname: 'shop-1' });
    const forgotten = flash([raw, at('card'), '--yes', '--config', at('bundle/trivet.yaml')]);
    t.match(forgotten.err, /warning: .*machine\.yaml is not written.*--config .*bundle\n/);
  },
);

t.test('trivet flash refuses settings with faults before it writes', async (t) => {
  const directory = t.testdir({ 'old.yaml': 'hostname: Küche\n' });
  const { raw } = await smallDisk(directory);
  const card = path.join(directory, 'card');
  writeFileSync(card, Buffer.alloc(cardBytes, 0xee));
  // The build writes the recipe beside the image.
  writeFileSync(
    raw.replace(/\.raw$/, '.recipe.yaml'),
    'name: shop\ncluster: { name: edge, secret: 0123456789abcdef }\n',
  );
  const token = `t1-00000000-${'0'.repeat(32)}-${'0'.repeat(32)}`;
  for (const [words, code, message] of [
    [['--address', '192.0.2.11'], 2, /^trivet: --address: must be an address with a prefix length/],
    [['--gateway', '192.0.2.1'], 2, /--gateway: is only for a machine with a fixed address/],
    [['--machine', path.join(directory, 'old.yaml')], 1, /old\.yaml, line 1: hostname: must be lower-case/],
    [['--wifi', 'shop'], 2, /--wifi needs --wifi-password/],
    [['--wifi', 'shop', '--wifi-password', ''], 1, /no driver and no program for Wi-Fi.* "shop"/],
    [['--wifi', 'shop', '--wifi-password', '-', '--cluster', 'edge', '--secret', '-'], 2, /Only one value/],
    [['--cluster', 'edge'], 2, /--cluster needs --secret or --token/],
    [['--secret', '0123456789abcdef'], 2, /--secret needs --cluster/],
    [['--cluster', 'edge', '--secret', 'short'], 1, /cluster\.secret: must be at least 16 characters/],
    [['--cluster', 'edge', '--token', token], 1, /The image has the secret of a cluster/],
    [
      ['--cluster', 'edge', '--token', token, '--config', 'a.yaml'],
      2,
      /--cluster cannot be combined with --config/,
    ],
  ] as const) {
    const result = flash([raw, card, '--yes', ...words]);
    t.equal(result.code, code, words.join(' '));
    t.match(result.err, message);
  }
  t.ok(
    readFileSync(card).every((byte) => byte === 0xee),
    'nothing was written',
  );
});

t.test('progressLine shows percentage, speed and remaining time', async (t) => {
  t.equal(
    progressLine('writing', 210 * mebibyte, 466 * mebibyte, 10),
    'writing       45 %   210 MiB of 466 MiB   22.0 MB/s   0:13 left',
  );
  t.equal(progressLine('reading back', 2 ** 31, 2 ** 31, 0), 'reading back 100 %   2.0 GiB of 2.0 GiB');
  t.match(progressLine('writing', mebibyte, 1000 * mebibyte, 1), /16:39 left$/);
});

t.test('FlashProgress redraws a line on a terminal and keeps the last line of each phase', async (t) => {
  const record = (isTTY: boolean): string => {
    let text = '';
    let now = 0;
    const progress = new FlashProgress({ isTTY, write: (words) => (text += words) }, () => now);
    for (const [time, done] of [
      [0, 0],
      [100, 1],
      [1000, 2],
      [1010, 3],
      [2000, 4],
    ] as const) {
      now = time;
      progress.show('writing', done * mebibyte, 4 * mebibyte);
    }
    progress.show('reading back', mebibyte, mebibyte);
    progress.end();
    progress.end();
    return text;
  };
  t.equal(
    record(false),
    'writing      100 %   4.0 MiB of 4.0 MiB   2.1 MB/s\nreading back 100 %   1.0 MiB of 1.0 MiB\n',
  );
  const lines = record(true).split('\n');
  t.equal(lines.length, 3);
  t.equal(lines[0]?.split('\r').length, 1 + 3 + 1, 'the line is not redrawn for each call of show');
});

t.test('trivet flash does not take a second version of an image for the disk', async (t) => {
  const directory = t.testdir({ '2.raw': 'new', '2.raw.bmap': '', '2.raw.zst': 'new' });
  const { raw } = await smallDisk(directory);
  for (const others of [['2.raw'], ['2.raw.zst'], ['2.raw', '3.raw']]) {
    const files = others.map((name) => path.join(directory, name));
    t.match(flash([raw, ...files, '--yes']), { code: 2, err: /several versions, name one of them/ });
    t.equal(readFileSync(files[0]!, 'utf8'), 'new');
  }
});
