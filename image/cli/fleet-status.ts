/** `trivet fleet status` and `trivet fleet show`. */

import { existsSync, statSync } from 'node:fs';
import { writeFileDurably } from '../../runtime/base/files/durable.ts';
import { messageOf } from '../../runtime/base/message-of.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import {
  formatLabels,
  isLabel,
  type Labels,
  parseLabels,
} from '../../runtime/components/fleet/declaration.ts';
import { nearestWord } from '../../runtime/config/did-you-mean.ts';
import { hasLabels } from '../../runtime/machine/updates/source/choose-update.ts';
import { BuildError } from '../base/build-error.ts';
import { type Readings, readReports } from '../fleet/reports/read-reports.ts';
import { openBucket, readFleet } from '../fleet/sites/fleet-directory.ts';
import { pendingKeysOf } from '../fleet/sites/keys/pending-keys.ts';
import { readRevisionProgress } from '../fleet/sites/waves/stored-rollout.ts';
import { type SiteState, siteStates } from '../fleet/status/assess-site.ts';
import { summarizeFleet } from '../fleet/status/fleet-status.ts';
import { describeImageRollouts } from '../fleet/status/image-rollouts.ts';
import { endsWithName } from '../fleet/status/overview.ts';
import { printableJson, printableLines } from '../fleet/status/printable.ts';
import { formatPage } from '../fleet/status/status-page.ts';
import { formatFleet, formatSite } from '../fleet/status/status-text.ts';

export async function statusCommand(directory: string, input: Input): Promise<void> {
  const [labels, runs, page] = [readLabels(input), input.texts('runs'), input.text('html')];
  const [states, application] = [readStates(input), input.text('application')];
  if (page !== undefined && !/\.html?$/i.test(page))
    throw new BuildError('usage', `--html ${page}: the name must end in .html, such as fleet.html.`);
  const fleet = await readFleet(directory);
  const sites = fleet.sites.filter((site) => hasLabels(site.labels, labels));
  if (sites.length === 0 && fleet.sites.length > 0)
    throw new BuildError(
      'directory',
      `No site in fleet.json has ${formatLabels(labels).join(' and ')}. Check --label.`,
    );
  const readings = await readReports(directory, fleet, { sites });
  const revision = await readRevisionProgress(openBucket(fleet));
  const rollouts = [...readRollouts(input, readings), ...(revision ? [revision.text] : [])];
  const status = summarizeFleet(readings, { runs, states, rollouts, pendingOf: pendingKeysOf(fleet) });
  if (application !== undefined && !status.applications.some(({ name }) => endsWithName(name, application)))
    throw new BuildError(
      'usage',
      `--application ${application}: none of these sites reports such a workload. See: trivet fleet status --all`,
    );
  const showsAll = input.flag('all') || states.length > 0 || application !== undefined;
  if (page !== undefined)
    writePage(page, formatPage(status, [...formatLabels(labels), ...runs, ...states].join(', ')));
  process.stdout.write(
    input.flag('json') ? printableJson(status) : formatFleet(status, { showsAll, application }),
  );
}

export async function showCommand(directory: string, name: string, input: Input): Promise<void> {
  const fleet = await readFleet(directory);
  const site = fleet.sites.find((one) => one.name === name);
  if (site === undefined) {
    const meant = nearestWord(
      name,
      fleet.sites.map((one) => one.name),
    );
    throw new BuildError(
      'directory',
      `fleet.json has no site "${name}". ${meant ? `Did you mean ${meant}?` : 'See: trivet fleet status --all'}`,
    );
  }
  const readings = await readReports(directory, fleet, { sites: [site] });
  const { sites, warnings } = summarizeFleet(readings, { pendingOf: pendingKeysOf(fleet) });
  process.stderr.write(printableLines(warnings));
  process.stdout.write((input.flag('json') ? printableJson : formatSite)(sites[0]!));
}

function readStates(input: Input): readonly SiteState[] {
  return input
    .texts('state')
    .flatMap((text) => text.split(','))
    .map((word) => {
      const state = siteStates.find((one) => one === word.trim().toLowerCase());
      if (state !== undefined) return state;
      throw new BuildError('usage', `--state ${word}: must be one of ${siteStates.join(', ')}.`);
    });
}

/** A fault in the update source must not hide the sites. */
function readRollouts(input: Input, readings: Readings): readonly string[] {
  const source = input.text('source') ?? ['updates'].find(existsSync);
  try {
    return source === undefined ? [] : describeImageRollouts(source, readings);
  } catch (error) {
    return [`Unknown: check --source. ${messageOf(error)}`];
  }
}

/** Reads `--label`, which may be repeated or have commas. */
export function readLabels(input: Input): Labels {
  const labels = [
    ...new Set(input.texts('label').flatMap((text) => text.split(',').map((label) => label.trim()))),
  ];
  const wrong = labels.find((label) => !isLabel(label));
  if (wrong !== undefined)
    throw new BuildError('usage', `--label ${wrong}: must be KEY=VALUE, such as region=north.`);
  const parsed = parseLabels(labels);
  if (Object.keys(parsed).length === labels.length) return parsed;
  throw new BuildError(
    'usage',
    '--label names one key twice, but a site must have all labels. Name each key once.',
  );
}

/** A new page is private, because it shows the decrypted reports. An existing page keeps its mode. */
function writePage(file: string, page: string): void {
  try {
    writeFileDurably(file, page, statSync(file, { throwIfNoEntry: false })?.mode ?? 0o600);
  } catch (cause) {
    throw new BuildError(
      'directory',
      `${file} cannot be written: ${messageOf(cause)}. Name another file with --html.`,
      { cause },
    );
  }
}
