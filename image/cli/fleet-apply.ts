/** Runs the operations of `apply-operations.ts`. Each returns the lines to print. */

import type { Input } from '../../runtime/cli/words/command.ts';
import { megabytes } from '../../runtime/cluster/backup/manifest.ts';
import { configurationSchema } from '../../runtime/components/fleet/format/orders.ts';
import { BuildError } from '../base/build-error.ts';
import { readInput } from '../builder/recipe/read-input.ts';
import { findSite, lockFleet, writeFleet } from '../fleet/sites/change-fleet.ts';
import { readFleet } from '../fleet/sites/fleet-directory.ts';
import { importSites } from '../fleet/sites/import-sites.ts';
import { openAccess, readOrder, requireRight } from '../fleet/sites/order-files.ts';
import { formatConfiguration } from '../fleet/sites/publish/format-configuration.ts';
import { groupChanges } from '../fleet/sites/publish/group-changes.ts';
import { nameSites } from '../fleet/sites/publish/guards.ts';
import { type Published, publishConfiguration } from '../fleet/sites/publish-configuration.ts';
import { readSites } from '../fleet/sites/read-sites.ts';
import { openRenderer } from '../fleet/sites/render/site-renderer.ts';
import { pauseRevision } from '../fleet/sites/waves/pause-revision.ts';
import { printable } from '../fleet/status/printable.ts';
import { describeRollout, formatRollout } from '../fleet/waves/describe-rollout.ts';
import { fleetDirectoryOf, showProgress, warn } from './fleet-operation.ts';
import { readRules } from './fleet-rollout.ts';
import { explainFailure } from './sites.ts';

type Words = readonly string[];

const operations = { apply, render, published, importTable };
export type ApplyOperation = keyof typeof operations;

export async function runApplyOperation(name: ApplyOperation, input: Input, args: Words): Promise<void> {
  const lines = await operations[name](fleetDirectoryOf(input), input, args).catch(explainFailure);
  process.stdout.write(`${lines.join('\n')}\n`);
}

async function apply(directory: string, input: Input): Promise<Words> {
  const [{ action, rules }, isDryRun] = [readWaves(input), input.flag('dryRun')];
  if (action === 'pause') {
    const revision = await pauseRevision(await openAccess(directory, await readFleet(directory)), warn);
    return [`The rollout of revision ${revision} is paused until --resume.`];
  }
  const { revision, changed, unchanged, skipped, step, commit, uploadedBytes } = await publishConfiguration(
    directory,
    {
      isDryRun,
      force: input.flag('force'),
      overwrite: input.flag('overwrite'),
      isUrgent: input.flag('now'),
      allowRemoval: input.flag('allowRemoval'),
      waves: { action, rules },
      warn,
      updatesImages: input.flag('updateImages'),
      onStep,
      onProgress: (bytes) => showProgress(`Uploaded ${megabytes(bytes)}`),
    },
  ).finally(() => showProgress(''));
  if (step.stored?.rollout.state === 'paused' || skipped.length > 0) process.exitCode = 1;
  const left = skipped.length > 0 ? [`Not published, until they are updated: ${nameSites(skipped)}`] : [];
  const uploads = uploadedBytes > 0 ? [`Uploaded ${megabytes(uploadedBytes)} of images.`] : [];
  const notes = [...uploads, ...describeStep(step), ...left];
  if (changed.length === 0) return notes.length > 0 ? notes : ['No site has changes.'];
  const share = `${changed.length} of ${changed.length + unchanged + skipped.length} sites`;
  return [
    ...listChanges(changed),
    isDryRun
      ? `This would change ${share}. Nothing was published.`
      : `Published revision ${revision} for ${share}.`,
    ...(isDryRun || commit ? [] : ['Colleagues need fleet.json together with your changes: commit both.']),
    ...notes,
  ];
}

function onStep(text: string): void {
  process.stderr.write(`${printable(text)}\n`);
}

function readWaves(input: Input) {
  const rules = readRules(input);
  const [action = 'step'] = (['pause', 'resume', 'restart', 'allAtOnce'] as const).filter((name) =>
    input.flag(name),
  );
  if (rules.waves && rules.waves.at(-1) !== 100)
    throw new BuildError(
      'usage',
      '--waves must end with 100. To change only some sites, use the folder of a label.',
    );
  return { action, rules } as const;
}

function describeStep({ stored, observation }: Published['step']): Words {
  if (stored === null) return [];
  if (observation === null) return [`This ends the rollout of revision ${stored.revision}.`];
  const { rollout } = stored;
  return [
    ...formatRollout(describeRollout({ rollout, observation, isChanged: true })),
    ...(rollout.state === 'running'
      ? ['For the next step, run "trivet fleet apply" again with the same files.']
      : []),
  ];
}

async function render(directory: string, input: Input, [name = '']: Words): Promise<Words> {
  const fleet = await readFleet(directory);
  const site = findSite(fleet, name);
  const fault = (text: string): void => {
    process.stderr.write(`${text}\n`);
    process.exitCode = 1;
  };
  const context = { directory, environment: process.env, warn, fault, onStep };
  using renderer = await openRenderer(fleet, { ...context, access: () => openAccess(directory, fleet) }, [
    site,
  ]);
  return [formatConfiguration(await renderer.contentOf(site), input.flag('secrets')).slice(0, -1)];
}

async function published(directory: string, input: Input, [name = '']: Words): Promise<Words> {
  const fleet = await readFleet(directory);
  const [site, access] = [findSite(fleet, name), await openAccess(directory, fleet)];
  requireRight(access, 'publish');
  const found = await readOrder(access, 'configuration', site, configurationSchema);
  if (found === null)
    throw new BuildError(
      'publish',
      `The bucket has no configuration for ${name} that you can open. To publish one: trivet fleet apply`,
    );
  const { author, commit } = found.source ?? {};
  return [
    printable(
      `# Revision ${found.revision}${author ? `, by ${author}` : ''}${commit ? `, from commit ${commit}` : ''}`,
    ),
    formatConfiguration(found, input.flag('secrets')).slice(0, -1),
  ];
}

async function importTable(directory: string, input: Input, [file = '']: Words): Promise<Words> {
  const table = readSites(
    await readInput(file, { what: 'The table of sites', code: 'factory', from: '.' }),
    file,
    false,
  );
  if (table.ignored.length > 0) warn(`These columns are not read: ${printable(table.ignored.join(', '))}`);
  using locked = await lockFleet(directory);
  const { fleet, changed } = importSites(locked.fleet, table);
  if (changed.length === 0) return ['No site has changes.'];
  if (input.flag('dryRun')) return [...listChanges(changed), 'fleet.json is unchanged.'];
  writeFleet(directory, fleet);
  return [...listChanges(changed), 'fleet.json has these changes now. To publish them: trivet fleet apply'];
}

function listChanges(changed: Published['changed']): Words {
  return groupChanges(changed).flatMap(({ sites, changes }) => [
    nameSites(sites),
    ...changes.map((change) => `  ${printable(change)}`),
  ]);
}
