/**
 * Tests that a machine enrols the operator's keys, and then starts only programs that are signed with these
 * keys.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { openCache } from '../../../image/base/cache/cache.ts';
import { splitSignature } from '../../../image/base/formats/pe/signature.ts';
import { toolsFor } from '../../../image/builder/tools/provide-tools.ts';
import { runTool } from '../../../image/builder/tools/tools.ts';
import { askInfo } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { buildRecipe, trivet } from '../../trivet-command.ts';
import { recipe, stageImage, waitForConsole } from '../testing/stage.ts';

t.setTimeout(3_600_000);
/**
 * Long enough to run the firmware twice and to boot the system once. The firmware is slow, because it checks
 * every byte of the programs that it starts.
 */
const enrolLimitSeconds = 900;
const refusalLimitSeconds = 200;

const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
t.teardown(() => rmSync(directory, { recursive: true, force: true }));
const at = (name: string): string => path.join(directory, name);

/**
 * Builds the published recipe with three changes. The kernel logs the state of Secure Boot. The image is
 * signed with new keys. And the agent runs with V8's compiler, as on a device. In the other scenarios the
 * compiler is off, because the agent is faster without it on an emulated processor.
 */
async function buildSigned(): Promise<string> {
  await trivet(['keys', 'create', '--dir', at('own-keys')]);
  const text = `${readFileSync(recipe, 'utf8')}\nkeys: own-keys\nkernel: { commandLine: loglevel=6 trivet.jit }\n`;
  writeFileSync(at('own.yaml'), text);
  return buildRecipe(at('own.yaml'), { outputDirectory: at('own'), quiet: true });
}

async function start(
  t: Test,
  name: string,
  imageFile: string,
  variablesFile: string | null,
): Promise<Machine> {
  mkdirSync(at(`machine-${name}`), { recursive: true });
  const machine = await Machine.create({
    name,
    directory: at(`machine-${name}`),
    image: openImage(imageFile),
    memoryMebibytes: 512,
    diskBytes: 2 ** 30,
    direct: false,
    networkSocket: null,
    macAddress: '52:54:00:00:00:01',
    secureBoot: { variablesFile },
  });
  t.teardown(() => machine.close());
  await machine.powerOn();
  return machine;
}

/** The offset of the boot partition. It is the first partition of every image and begins at one mebibyte. */
const espOffset = 2 ** 20;

/** Copies the image and replaces its kernel image by an unsigned one. */
async function withUnsignedKernel(image: string): Promise<string> {
  const copy = at('unsigned.raw');
  execFileSync('cp', ['--sparse=always', image, copy]);
  const esp = ['-i', `${copy}@@${espOffset}`];
  const tools = await toolsFor(openCache(), null);
  await runTool(tools, 'mcopy', [...esp, '::EFI/Linux/trivet-a.efi', at('signed.efi')]);
  writeFileSync(at('unsigned.efi'), splitSignature(readFileSync(at('signed.efi'))).unsigned);
  await runTool(tools, 'mcopy', ['-o', ...esp, at('unsigned.efi'), '::EFI/Linux/trivet-a.efi']);
  return copy;
}

const own = await buildSigned();
const enrolledVariables = at('enrolled.vars');

await t.test('a machine in setup mode enrols the keys, and starts with Secure Boot on', async (t) => {
  const machine = await start(t, 'own', own, null);
  await waitForConsole(machine, /Enrolling secure boot keys from directory/, refusalLimitSeconds);
  await waitForConsole(machine, /Kernel is locked down from EFI Secure Boot/, enrolLimitSeconds);
  const { id } = await waitUntil(
    { what: 'the agent answers', limitSeconds: enrolLimitSeconds, report: () => machine.report() },
    () => askInfo(machine),
  );
  t.match(id, /^[0-9a-f]+$/, 'the kernel in lockdown loads the modules that the agent needs');
  const hasPrinted = (pattern: RegExp): boolean => machine.console.lines.some((line) => pattern.test(line));
  t.ok(hasPrinted(/keys successfully enrolled/), 'the firmware has enrolled the keys');
  t.notOk(hasPrinted(/development keys/), "the enrolled keys are the operator's, not the development keys");
  await machine.cutPower();
  copyFileSync(machine.firmwareVariablesFile, enrolledVariables);
});

await t.test('the firmware refuses an unsigned kernel image', async (t) => {
  const machine = await start(t, 'unsigned', await withUnsignedKernel(own), enrolledVariables);
  await waitForConsole(machine, /(Error|Failed).*(Access denied|Security violation)/i, refusalLimitSeconds);
  t.notOk(
    machine.console.lines.some((line) => /Linux version/.test(line)),
    'no kernel has started',
  );
});

await t.test('the firmware refuses an image that is signed with other keys', async (t) => {
  // The other scenarios' image is signed with the development keys.
  const machine = await start(t, 'foreign', (await stageImage()).file, enrolledVariables);
  await waitForConsole(machine, /BdsDxe: .*Access Denied/i, refusalLimitSeconds);
  t.notOk(
    machine.console.lines.some((line) => /systemd-boot|Linux version/.test(line)),
    'neither the boot loader nor a kernel has started',
  );
});
