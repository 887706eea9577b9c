/** `trivet recipe check-devices`: says whether a recipe's image has the drivers for a list of devices. */
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { version as builderVersion } from '../base/checkout.ts';
import { describeFindings, type Finding, isFault, recipeLines } from '../builder/drivers/check/advise.ts';
import { checkDevice, driversOfPlan } from '../builder/drivers/check/check-device.ts';
import { type Device, parseDeviceList } from '../builder/drivers/check/device-list.ts';
import { openKernel } from '../builder/drivers/check/open-kernel.ts';
import { type ImagePlan, planImage } from '../builder/plan/plan.ts';
import { readRecipe } from '../builder/recipe/parse.ts';
import { readInput } from '../builder/recipe/read-input.ts';
import type { Recipe } from '../builder/recipe/schema.ts';

type KernelChange = Pick<Recipe['kernel'], 'flavour' | 'backports'>;

const remedy = 'use the output of "lspci -nn", of "lsusb", or of "cat /sys/bus/*/devices/*/modalias".';

/** @throws BuildError if a device for disks, network, watchdog or frequency scaling lacks something. */
export async function checkDevices(
  recipeFile: string,
  listFile: string,
  options: { readonly architecture: string | undefined; readonly json: boolean },
): Promise<void> {
  const parsed = await readRecipe(recipeFile);
  const { recipe } = parsed;
  const [architecture, ...others] = recipe.architecture.filter(
    (one) => one === (options.architecture ?? one),
  );
  if (architecture === undefined || others.length > 0)
    throw new BuildError(
      'usage',
      `Name one of the recipe's architectures: --arch ${recipe.architecture.join(' or --arch ')}`,
    );
  const planWith = (change: KernelChange): ImagePlan =>
    planImage(
      { ...parsed, recipe: { ...recipe, kernel: { ...recipe.kernel, ...change } } },
      builderVersion,
      architecture,
    );
  const findings = await checkWithKernels(await readDevices(listFile), planWith);
  const faults = findings.filter(isFault);
  const report = { ok: faults.length === 0, devices: findings, recipeLines: recipeLines(faults) };
  process.stdout.write(options.json ? `${JSON.stringify(report, null, 2)}\n` : describeFindings(findings));
  if (report.ok) return;
  throw new BuildError(
    'packages',
    `The image lacks a driver or firmware for ${faults.map(({ device }) => device).join(', ')}: ${report.recipeLines.length > 0 ? 'add the lines above to the recipe' : 'use other hardware for that purpose'}.`,
  );
}

async function readDevices(file: string): Promise<readonly Device[]> {
  const { devices, linesWithoutIds } = parseDeviceList(
    await readInput(file, { what: 'The list of devices', code: 'usage' }),
  );
  if (linesWithoutIds.length > 0)
    throw new BuildError('usage', `${file}, line ${linesWithoutIds[0]}: this device has no IDs: ${remedy}`);
  if (devices.length === 0) throw new BuildError('usage', `${file} names no device: ${remedy}`);
  return devices;
}

/** Fetches a further kernel only while a device that the machine needs has no driver. */
async function checkWithKernels(
  devices: readonly Device[],
  planWith: (change: KernelChange) => ImagePlan,
): Promise<readonly Finding[]> {
  const { kernelFlavour, target } = planWith({});
  const full: KernelChange = kernelFlavour === 'cloud' ? { flavour: 'full' } : {};
  const changes: KernelChange[] = kernelFlavour === 'cloud' ? [{}, full] : [{}];
  if (!target.needsBackports && target.bootChain !== 'u-boot') changes.push({ ...full, backports: true });
  const findings = new Map<Device, Finding>();
  let open = devices;
  for (const change of changes) {
    if (open.length === 0) break;
    const plan = planWith(change);
    const kernel = await openKernel(openCache(), plan, (text) => process.stderr.write(`warning: ${text}\n`));
    process.stderr.write(`Checking with Linux ${kernel.version}\n`);
    const image = await driversOfPlan(plan, kernel.index);
    const kernelFields = Object.entries(change).map(([field, value]) => `${field}: ${value}`);
    for (const device of open) {
      const verdict = await checkDevice(kernel, image, device);
      const needsChange = kernelFields.length > 0 && verdict.state !== 'unknown';
      findings.set(device, needsChange ? { ...verdict, kernelFields } : verdict);
    }
    open = open.filter(
      (device) => findings.get(device)!.state === 'unknown' && isFault(findings.get(device)!),
    );
  }
  return [...findings.values()];
}
