/**
 * Starts the Raspberry Pi's image from an SD card on QEMU's board `raspi3b`. This tests the board's own
 * u-boot, device tree, serial port and SD controller, which QEMU's board `virt` lacks. The Raspberry Pi's
 * proprietary firmware cannot run here. Instead, QEMU loads u-boot and the device tree, which are taken from
 * the card.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { ConsoleLog } from '../../image/local/qemu/machine/console-log.ts';
import { sectorSize } from '../../runtime/base/formats/gpt/layout.ts';
import { buildRecipe } from '../trivet-command.ts';

export const boardRecipe = 'recipes/raspberry-pi-4.yaml';

/**
 * The differences between the tested image and the recipe. The last console is the serial port, because this
 * program cannot read the board's display.
 */
export const boardDifferences =
  'the watchdog driver bcm2835_wdt is switched off (QEMU restarts the board when this driver starts; softdog is used instead), and the last console is the serial port';
const variant = (recipe: string): string => `extends: ${recipe}
console: [tty0, "ttyS1,115200"]
kernel: { commandLine: "initcall_blacklist=bcm2835_wdt_driver_init systemd.show_status=1 loglevel=6" }
`;

/**
 * Each stage is recognised by a line on the console. `boot.scr` prints the path of the kernel image that it
 * starts. The initrd and systemd print messages too.
 */
const stages = [
  { reached: 'u-boot', line: /^MMC: +mmc@/ },
  { reached: 'the slot’s kernel image', line: /Booting \/EFI.Linux.trivet-a\.efi/ },
  { reached: 'Linux', line: /\[ *\d+\.\d{6}\] / },
  { reached: 'systemd on the verified root', line: /Welcome to .*Trivet/ },
  { reached: 'the data partition', line: /Mounted .*var\.mount/ },
  // This driver is found only through the device tree, like the driver for the Raspberry Pi 4's Ethernet.
  { reached: 'the USB controller', line: /dwc2 [0-9a-f]+\.usb: / },
  { reached: 'the agent', line: /node agent started/ },
] as const;

const files = { uBoot: 'u-boot.bin', deviceTree: 'bcm2837-rpi-3-b.dtb' } as const;
/** The size of a card must be a power of two. */
const cardBytes = 2 * 1024 ** 3;
/** The offset of the boot partition. See image/builder/disk/partitions.ts. */
const bootPartitionOffset = 2048 * sectorSize;
/** Long, because the emulated card transfers only one to ten megabytes per second. */
const limitSeconds = 2400;

export interface BoardResult {
  /** The seconds from power-on to each stage. */
  readonly stages: readonly { readonly reached: string; readonly seconds: number }[];
}

/**
 * Builds an image and starts the board with it. If the board fails, the error contains the stages that it
 * reached, and the end of its console output.
 */
export async function startBoard(directory: string): Promise<BoardResult> {
  mkdirSync(directory, { recursive: true });
  const recipe = path.join(directory, 'raspi3b.yaml');
  writeFileSync(recipe, variant(path.relative(directory, path.resolve(boardRecipe))));
  const image = await buildRecipe(recipe, { outputDirectory: path.join(directory, 'out'), quiet: true });
  const card = path.join(directory, 'card.raw');
  runProgram('cp', ['--sparse=always', image, card]);
  runProgram('truncate', ['-s', String(cardBytes), card]);
  for (const name of Object.values(files)) {
    const target = path.join(directory, name);
    rmSync(target, { force: true });
    runProgram('mcopy', ['-n', '-i', `${card}@@${bootPartitionOffset}`, `::${name}`, target]);
  }
  try {
    return await watchBoard(directory, card);
  } finally {
    rmSync(card, { force: true });
  }
}

async function watchBoard(directory: string, card: string): Promise<BoardResult> {
  const log = new ConsoleLog(path.join(directory, 'raspi3b.console'));
  log.powerOn();
  const reached: { reached: string; seconds: number }[] = [];
  const startedAt = performance.now();
  log.onLine((line) => {
    for (const stage of stages)
      if (stage.line.test(line) && !reached.some((one) => one.reached === stage.reached))
        reached.push({ reached: stage.reached, seconds: (performance.now() - startedAt) / 1000 });
  });
  const qemu = [
    '-M',
    'raspi3b',
    '-nodefaults',
    '-display',
    'none',
    '-monitor',
    'none',
    '-kernel',
    path.join(directory, files.uBoot),
    '-dtb',
    path.join(directory, files.deviceTree),
    '-drive',
    `if=sd,format=raw,file=${card}`,
    // The board's first serial port is for Bluetooth, and the console is on the second.
    '-serial',
    'null',
    '-serial',
    'stdio',
  ];
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'qemu-system-aarch64', ...qemu]);
  // A GPS module on the serial pins must not stop the boot.
  child.stdin.on('error', () => {});
  const talking = setInterval(() => child.stdin.write('$GPGLL,,,,,,V,N*64\r\n'), 500);
  let ended = false;
  const end = new Promise<void>((resolve) => {
    child.on('close', () => {
      ended = true;
      resolve();
    });
    child.on('error', () => resolve());
  });
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => log.push(text));
  const report = (): string => `reached: ${reached.map((one) => one.reached).join(', ')}\n${log.tail(40)}`;
  try {
    await waitUntil({ what: 'raspi3b has started the agent', limitSeconds, report }, async () =>
      ended || reached.length === stages.length ? true : null,
    );
    if (ended) throw new Error(`QEMU ended by itself\n${report()}`);
    return { stages: reached };
  } finally {
    clearInterval(talking);
    child.kill('SIGKILL');
    await end;
    log.close();
  }
}

function runProgram(program: string, words: readonly string[]): void {
  const { status, stderr, error } = spawnSync(program, words, { encoding: 'utf8' });
  if (error !== undefined) throw new Error(`${program} cannot be run: ${error.message}`);
  if (status !== 0) throw new Error(`${program} ${words.join(' ')}: ${stderr.trim()}`);
}
