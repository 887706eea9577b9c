/** Runs `trivet fleet image`. Each action returns the lines to print. */

import { alignColumns } from '../../runtime/cli/align-columns.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { megabytes } from '../../runtime/cluster/backup/manifest.ts';
import { canonicalName } from '../../runtime/components/images/store/record.ts';
import { isReference } from '../../runtime/kubernetes/node/registries/reference.ts';
import { BuildError } from '../base/build-error.ts';
import { lockFleet } from '../fleet/sites/change-fleet.ts';
import { readFleet } from '../fleet/sites/fleet-directory.ts';
import { addImages } from '../fleet/sites/images/add-images.ts';
import { readImageList, writeImageList } from '../fleet/sites/images/image-list.ts';
import { pruneImages } from '../fleet/sites/images/prune-images.ts';
import { knownPlatforms } from '../fleet/sites/images/read-source.ts';
import { openAccess } from '../fleet/sites/order-files.ts';
import { printableLines } from '../fleet/status/printable.ts';
import { fleetDirectoryOf, showProgress, warn } from './fleet-operation.ts';
import { explainExpected } from './requests.ts';

type Lines = readonly string[];

const actions = [
  { name: 'add', run: add, needs: 'a file, or NAME:TAG' },
  { name: 'list', run: list, needs: '' },
  { name: 'remove', run: remove, needs: 'the image’s name' },
  { name: 'prune', run: prune, needs: '' },
];

export async function runImageOperation(input: Input, [name, image = '']: Lines): Promise<void> {
  const wrong = (text: string) => new BuildError('usage', `trivet fleet image ${text}.`);
  const action = actions.find((one) => one.name === name);
  if (action === undefined) throw wrong(`has no action "${name}": use add, list, remove or prune`);
  if (action.needs !== '' && image === '') throw wrong(`${name} needs ${action.needs}`);
  if (action.needs === '' && image !== '') throw wrong(`${name} takes no image: leave out "${image}"`);
  process.stdout.write(
    printableLines(await action.run(fleetDirectoryOf(input), input, image).catch(explainExpected)),
  );
}

async function add(directory: string, input: Input, source: string): Promise<Lines> {
  const [name, platforms] = [input.text('name'), input.texts('platform').flatMap((one) => one.split(','))];
  if (name !== undefined && !isReference(name))
    throw new BuildError('usage', '--name must be the name of an image, such as till:2.1.');
  if (platforms.some((one) => !knownPlatforms.includes(one)))
    throw new BuildError('usage', `--platform must be ${knownPlatforms.join(' or ')}.`);
  const options = {
    name,
    platforms,
    force: input.flag('force'),
    onProgress: (bytes: number) => showProgress(`Uploaded ${megabytes(bytes)}`),
  };
  const access = await openAccess(directory, await readFleet(directory));
  showProgress(`Reading ${source}`);
  const { added, uploadedBytes } = await addImages(access, source, options).finally(() => showProgress(''));
  return [
    ...added.map((one) => `The bucket has ${one.name} for ${one.platforms.join(', ')}.`),
    `Uploaded ${megabytes(uploadedBytes)}. Commit images.json with the manifests that name the image, and run: trivet fleet apply`,
  ];
}

async function list(directory: string): Promise<Lines> {
  await readFleet(directory);
  const rows = readImageList(directory).map((one) => [
    one.name,
    one.platforms.join(),
    megabytes(one.sizeBytes),
    one.digest,
  ]);
  return rows.length > 0
    ? alignColumns([['NAME', 'PLATFORMS', 'SIZE', 'DIGEST'], ...rows])
    : ['The fleet has no images: trivet fleet image add FILE'];
}

async function remove(directory: string, _input: Input, image: string): Promise<Lines> {
  using _locked = await lockFleet(directory);
  const [all, name] = [readImageList(directory), canonicalName(image)];
  const others = all.filter((one) => one.name !== name);
  if (others.length === all.length)
    throw new BuildError(
      'usage',
      `The fleet has no image ${image}: "trivet fleet image list" shows the names.`,
    );
  writeImageList(directory, others);
  return [`images.json no longer lists ${name}. To delete its files: trivet fleet image prune`];
}

async function prune(directory: string, input: Input): Promise<Lines> {
  const [isDryRun, force] = [input.flag('dryRun'), input.flag('force')];

  const access = await openAccess(directory, await readFleet(directory));
  const { deleted, recent, needed } = await pruneImages(access, { isDryRun, force, warn });
  return [
    `${isDryRun ? 'This would delete' : 'Deleted'} ${deleted} files. Images need ${needed}.`,
    ...(recent > 0
      ? [`${recent} unused files stay, because they are less than a week old. --force deletes them too.`]
      : []),
  ];
}
