/** Provides the signed modules of the recipe's `kernel.drivers`. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../../base/build-error.ts';
import type { BuildContext } from '../../context.ts';
import { unpackPackages } from '../../packages/unpack.ts';
import type { RecipeDriver } from '../../recipe/drivers-schema.ts';
import { canonical } from '../../root/module-index.ts';
import { type ExternalModule, kernelFileOf, kernelVersionOf } from '../../root/modules.ts';
import { listTree } from '../../root/select.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { moduleFields } from '../module-fields.ts';
import { compileDriver, type DriverSource } from './compile-driver.ts';

export async function provideExternalModules(context: BuildContext): Promise<readonly ExternalModule[]> {
  const { cache, lock, packageTree, parsed, plan, signer, progress } = context;
  const kernelVersion = await kernelVersionOf(packageTree);
  if (plan.target.bootChain === 'systemd-boot')
    requireFirmwareKeys(
      await readFile(kernelFileOf(packageTree, kernelVersion, 'config'), 'utf8'),
      plan.commandLine,
    );
  const { compiler, kbuild = [] } = lock.hosts[hostArchitecture.name]!;
  const trees = {
    compiler: await unpackPackages(cache, compiler),
    kbuild: await unpackPackages(cache, kbuild),
    headers: await unpackPackages(cache, lock.headers ?? []),
  };
  const build = { ...context, kernelVersion, trees };
  const modules = new Map<string, ExternalModule & { readonly title: string }>();
  for (const driver of parsed.recipe.kernel.drivers)
    for (const source of await findSources(driver, context)) {
      const { title } = source;
      for (const content of await compileDriver(cache, build, source, () =>
        progress.step(`compiling ${title}`),
      )) {
        // DKMS may rename a file, but other modules and the kernel know the module by its own name.
        const name = canonical(moduleFields(content, 'name')[0] ?? '');
        if (!moduleFields(content, 'vermagic')[0]?.startsWith(`${kernelVersion} `))
          throw new BuildError(
            'recipe',
            `kernel.drivers: ${title} has made the module ${name} for another kernel than ${kernelVersion}: let its dkms.conf pass $kernel_source_dir to make.`,
          );
        if (modules.has(name))
          throw new BuildError(
            'recipe',
            `kernel.drivers: both ${modules.get(name)!.title} and ${title} have the module ${name}: remove one.`,
          );
        modules.set(name, { title, name, content, signature: signer.signModule(content) });
      }
    }
  return [...modules.values()];
}

/**
 * Under Secure Boot, the kernel loads only signed modules. Debian's kernel accepts the keys of the firmware
 * and of shim for that, so the key that signs the kernel image can sign the modules too.
 */
export function requireFirmwareKeys(kernelConfig: string, commandLine: string): void {
  const has = (name: string): boolean => kernelConfig.includes(`\nCONFIG_${name}=y\n`);
  const missing = ['INTEGRITY_PLATFORM_KEYRING', 'LOAD_UEFI_KEYS'].find((name) => !has(name));
  const refuse = (reason: string) =>
    new BuildError(
      'recipe',
      `kernel.drivers: under Secure Boot, the kernel would refuse the modules, because ${reason}.`,
    );
  if (!has('MODULE_SIG')) return;
  if (missing !== undefined)
    throw refuse(`it lacks CONFIG_${missing}: change kernel.flavour or kernel.backports`);
  const word = commandLine.match(/(?<!\S)(noefi|efi=\S*runtime\S*)(?!\S)/g)?.at(-1);
  if (word === undefined ? has('EFI_DISABLE_RUNTIME') : /noefi|noruntime/.test(word))
    throw refuse('it would not read the firmware’s keys: end kernel.commandLine with efi=runtime');
}

async function findSources(driver: RecipeDriver, context: BuildContext): Promise<readonly DriverSource[]> {
  const { cache, lock, recipeDirectory } = context;
  if (typeof driver !== 'string')
    return [{ title: driver.source, folder: path.resolve(recipeDirectory, driver.source) }];
  const tree = await unpackPackages(
    cache,
    lock.extra.filter(({ name }) => name === driver),
  );
  const found = (await listTree(tree)).filter((file) => /^usr\/src\/[^/]+\/dkms\.conf$/.test(file));
  if (found.length > 0) return found.map((file) => ({ title: driver, folder: path.join(tree, file, '..') }));
  throw new BuildError(
    'recipe',
    `kernel.drivers: ${driver} has no sources for DKMS: name a package that ends with -dkms, or a folder as { source: FOLDER }.`,
  );
}
