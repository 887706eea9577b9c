/** Finds fields of a recipe that are valid individually but contradict each other. Pure. */

import { isDeepStrictEqual } from 'node:util';
import { type Conflict, findConflicts } from '../../../runtime/config/conflicts.ts';
import { duplicates, networkConflicts } from '../../../runtime/config/machine/network-conflicts.ts';
import { configSchema } from '../../../runtime/config/schema.ts';
import { minDataBytes } from '../disk/data-partition.ts';
import { targetOf } from '../targets.ts';
import { moduleSets } from './module-sets.ts';
import { type Recipe, recipeFields } from './schema.ts';
import { witnessConflicts } from './witness.ts';

type Path = Conflict['path'];

/** The complete schema of a recipe: the fields and the rules between them. */
export const recipeSchema = recipeFields.superRefine((recipe, context) => {
  for (const { path, message } of findRecipeConflicts(recipe))
    context.addIssue({ code: 'custom', path: [...path], message });
});

/** The agent's defaults for fields that the recipe leaves out. */
const defaults = {
  peers: configSchema.shape.peers.parse(undefined),
  api: configSchema.shape.api.parse(undefined),
};

function findRecipeConflicts(recipe: Recipe): readonly Conflict[] {
  const { agent, operators } = recipe;
  // A cluster without a token gets a secret, at the latest from the keys.
  const cluster = recipe.cluster && {
    ...(recipe.cluster.token === undefined && { secret: '' }),
    ...recipe.cluster,
  };
  const node = { containers: 'auto', witness: recipe.node?.witness } as const;
  return [
    ...(recipe.target === 'linux' ? packageConflicts(recipe) : targetConflicts(recipe)),
    ...findConflicts({ ...defaults, cluster, operators, node, ...agent }).map(({ path, message }) => {
      return { path: path[0] === 'cluster' ? path : ['agent', ...path], message };
    }),
    ...networkConflicts(recipe.network),
    ...witnessConflicts(recipe),
    ...deviceConflicts(recipe),
    ...installerConflicts(recipe),
    ...shimConflicts(recipe),
    ...fileConflicts(recipe.files, ['files']),
    ...imageConflicts(recipe.images),
  ];
}

function targetConflicts({ target, architecture, network, data, kernel }: Recipe): Conflict[] {
  const { architectures, hasWifi, hasTpm, kernelFlavour } = targetOf(target);
  const found: Conflict[] = [];
  const add = (path: Path, message: string): void => {
    found.push({ path, message });
  };
  if (network.wifi !== undefined && !hasWifi)
    add(['network', 'wifi'], `the target ${target} has no Wi-Fi: use "target: generic"`);
  if (data.encrypt !== undefined && !hasTpm)
    add(['data', 'encrypt'], `the target ${target} has no TPM that could keep the key`);
  if (data.maxSize !== undefined && data.maxSize < minDataBytes)
    add(
      ['data', 'maxSize'],
      `must be at least ${minDataBytes / 2 ** 20}M: a machine needs that much to start`,
    );
  if (kernel.flavour === 'cloud' && kernelFlavour === 'full')
    add(
      ['kernel', 'flavour'],
      `the cloud kernel has no drivers for the target ${target}: use "full", or leave the flavour out`,
    );
  if (kernel.backports === false && targetOf(target).needsBackports)
    add(
      ['kernel', 'backports'],
      `only the kernel of backports supports the target ${target}: leave this field out`,
    );
  if (kernel.backports && targetOf(target).bootChain === 'u-boot')
    add(
      ['kernel', 'backports'],
      `updates do not replace the device trees of the target ${target}, so it needs Debian's stable kernel: leave this field out`,
    );
  for (const [index, name] of kernel.moduleSets.entries())
    if (moduleSets[name].needsFullKernel && (kernel.flavour ?? kernelFlavour) === 'cloud')
      add(
        ['kernel', 'moduleSets', index],
        `the cloud kernel has no drivers for ${name}: set kernel.flavour to "full"`,
      );
  const wrong = architecture.find((name) => !architectures.includes(name));
  if (wrong !== undefined)
    add(
      ['architecture'],
      `the target ${target} does not support ${wrong}, only ${architectures.join(' and ')}`,
    );
  return found;
}

function installerConflicts({ installer, target }: Recipe): Conflict[] {
  if (installer === undefined || target === 'generic') return [];
  return [
    {
      path: ['installer'],
      message: 'needs UEFI and the drivers of PCs: set "target: generic", or remove it',
    },
  ];
}

function shimConflicts({ secureBoot, target, data }: Recipe): Conflict[] {
  const path = ['secureBoot'];
  if (secureBoot !== undefined && targetOf(target).bootChain !== 'systemd-boot')
    return [{ path, message: `the target ${target} has no Secure Boot: remove it` }];
  if (secureBoot !== 'shim' || data.encrypt === undefined) return [];
  const message =
    'shim also starts Debian’s kernels, which could then get the key of data.encrypt from the TPM: use "own-keys"';
  return [{ path, message }];
}

function imageConflicts(images: Recipe['images']): Conflict[] {
  // A faulty image has not got its default name.
  const names = images.flatMap(({ name }, index) =>
    name === undefined ? [] : [[name, ['images', index, 'name']] as const],
  );
  // Images with the same name usually have the same reference too. Report that only once.
  const references = images.flatMap(({ name, reference }, index) =>
    reference !== undefined && images.findIndex((other) => other.name === name) === index
      ? [[reference, ['images', index, 'reference']] as const]
      : [],
  );
  return [
    ...duplicates(names, (name) => `another image has the name ${name} already`),
    ...duplicates(references, (reference) => `another image has the reference ${reference} already`),
    ...images.flatMap(({ files }, index) => fileConflicts(files ?? [], ['images', index, 'files'])),
  ];
}

/** @param field the list's place in the recipe. */
function fileConflicts(files: Recipe['files'], field: Path): Conflict[] {
  const paths = files.map(({ path }) => path);
  const below = files.flatMap(({ path }, index) => {
    const parent = paths.find((other) => path.startsWith(`${other}/`));
    const message = `lies in ${parent}, which is a file of this recipe`;
    return parent === undefined ? [] : [{ path: [...field, index, 'path'], message }];
  });
  return [
    ...below,
    ...duplicates(
      paths.map((path, index) => [path, [...field, index, 'path']] as const),
      (path) => `${path} is listed twice`,
    ),
  ];
}

/** Finds settings for HATs, radios and modems that a recipe cannot have. */
function deviceConflicts({ target, board, kernel, network }: Recipe): readonly Conflict[] {
  const found: Conflict[] = [];
  const add = (field: string, message: string): void => void found.push({ path: field.split('.'), message });
  if (board !== undefined && !target.startsWith('raspberry-pi'))
    add('board', 'is only for a Raspberry Pi: remove it');
  if (board?.buses.includes('spi') && target === 'raspberry-pi-5')
    add('board.buses', 'Debian’s kernel has no driver for the SPI of a Raspberry Pi 5: remove "spi"');
  if (kernel.wifiDrivers !== undefined && network.wifi === undefined)
    add('kernel.wifiDrivers', 'has no effect without Wi-Fi: add "network: { wifi: {} }"');
  if (network.secondUplink !== undefined && target === 'cloud')
    add('network.secondUplink', 'needs the drivers of PCs: set "target: generic", or remove it');
  if (network.secondUplink?.link?.startsWith('wlan') && network.wifi === undefined)
    add('network.secondUplink.link', 'needs Wi-Fi: add network.wifi');
  for (const field of ['pin', 'password'] as const)
    if (network.secondUplink?.modem?.[field] !== undefined)
      add(
        `network.secondUplink.modem.${field}`,
        'would be readable in the image: give it to each machine, in machine.yaml',
      );
  return found;
}

const hostFields = [
  'packages',
  'enable',
  'files',
  'kernel',
  'console',
  'board',
  'hostname',
  'network',
  'time',
  'proxy',
  'certificates',
  'data',
  'formats',
  'guestAgents',
  'secureBoot',
] as const;

/** Finds the fields that a package cannot honour, because they belong to the host. */
function packageConflicts(recipe: Recipe): Conflict[] {
  const message = 'the target linux leaves this to the machine’s own system: remove it';
  const paths = [
    ...hostFields
      .filter((field) => !isDeepStrictEqual(recipe[field], recipeFields.shape[field].parse(undefined)))
      .map((field) => [field]),
    ...(['esp', 'slot', 'disk'] as const).filter((size) => recipe.sizes[size]).map((size) => ['sizes', size]),
    ...(recipe.agent.admin?.consoles?.length ? [['agent', 'admin', 'consoles']] : []),
  ];
  return paths.map((path) => ({ path, message }));
}
