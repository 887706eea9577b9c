/** Runs the operations of `request-operations.ts`. Each returns the text to print. */

import { existsSync, writeFileSync } from 'node:fs';
import { timeOf } from '../../runtime/base/clock.ts';
import { alignColumns } from '../../runtime/cli/align-columns.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { DownloadError } from '../../runtime/components/downloads/download-error.ts';
import { isReading } from '../../runtime/components/fleet/format/requests.ts';
import { mayDo } from '../../runtime/components/fleet/format/roles.ts';
import { FleetError } from '../../runtime/machine/updates/source/fleet-error.ts';
import { BuildError } from '../base/build-error.ts';
import { findSite } from '../fleet/sites/change-fleet.ts';
import { readFleet } from '../fleet/sites/fleet-directory.ts';
import { openAccess } from '../fleet/sites/order-files.ts';
import { awaitAnswer, type WaitOptions } from '../fleet/sites/requests/await-answer.ts';
import { fetchBundle } from '../fleet/sites/requests/fetch-bundle.ts';
import { openRequestOf, outcomesIn, titleOf } from '../fleet/sites/requests/plan-request.ts';
import { sendRequest } from '../fleet/sites/requests/send-request.ts';
import { SiteFiles } from '../fleet/sites/requests/site-files.ts';
import { printable, printableLines } from '../fleet/status/printable.ts';
import { fleetDirectoryOf } from './fleet-operation.ts';
import { readObjectRequest, readSecretRequest, readSiteRequest } from './request-words.ts';

type Words = readonly string[];

const ofObjects = (action: string) => (files: SiteFiles, input: Input, words: Words) =>
  ask(files, readObjectRequest(input, action, words));

const operations = {
  logs: ofObjects('logs'),
  get: ofObjects('get'),
  describe: ofObjects('describe'),
  restart: ofObjects('restart-workload'),
  secret,
  request,
  requests,
  bundle,
};
export type RequestOperation = keyof typeof operations;

export async function runRequestOperation(
  name: RequestOperation,
  input: Input,
  [site = '', ...words]: Words,
) {
  const directory = fleetDirectoryOf(input);
  const fleet = await readFleet(directory);
  const files = new SiteFiles(await openAccess(directory, fleet), findSite(fleet, site));
  process.stdout.write(await operations[name](files, input, words).catch(explainExpected));
}

/** Turns a failure of the bucket or the disk into a message without a stack trace. */
export function explainExpected(error: Error): never {
  const isExpected = 'syscall' in error || error instanceof DownloadError || error instanceof FleetError;
  throw isExpected ? new BuildError('publish', error.message) : error;
}

async function ask(files: SiteFiles, options: WaitOptions): Promise<string> {
  const { output, text, archive } = await awaitAnswer(files, options);
  if (archive !== '') return `The bundle is ready. Fetch it with: trivet fleet bundle ${files.site.name}\n`;
  if (!isReading(options)) return printableLines([text]);
  if (text !== '') options.note(text);
  return output;
}

/** A pipe gets exactly the value. */
async function secret(files: SiteFiles, input: Input, words: Words): Promise<string> {
  const value = await ask(files, readSecretRequest(input, words));
  return process.stdout.isTTY ? printableLines(value.trimEnd().split('\n')) : value;
}

async function request(files: SiteFiles, input: Input, words: Words): Promise<string> {
  const options = readSiteRequest(input, words);
  if (input.flag('wait')) return await ask(files, options);
  const { request, machine, intervalSeconds } = await sendRequest(files, options);
  const { number, action, expiresAt } = request;
  return printableLines([
    `Request ${number} asks ${machine} for ${/^[ou]/.test(action) ? 'an' : 'a'} ${action}. It is valid until ${timeOf(expiresAt)}.`,
    `The machine looks for it within ${intervalSeconds} seconds. Then run: trivet fleet ${isReading(request) ? 'bundle' : 'requests'} ${files.site.name}`,
  ]);
}

async function requests(files: SiteFiles): Promise<string> {
  const slot = mayDo(files.access.person, 'debug') ? await files.slot() : null;
  const report = await files.report();
  const open = slot && openRequestOf(slot, report, files.access.bucket.now());
  const rows = outcomesIn(report).map(
    ({ number, time, by = '-', machineId, action, target = '', state, text }) =>
      [
        String(number),
        time === undefined ? '-' : timeOf(time),
        by,
        report.machines.find(({ id }) => id === machineId)?.name ?? '-',
        `${action} ${target}`.trim(),
        text === '' ? state : `${state}: ${text}`,
      ].map((cell) => printable(cell)),
  );
  const heading = ['NUMBER', 'TIME', 'SIGNER', 'MACHINE', 'REQUEST', 'OUTCOME'];
  return printableLines([
    ...(rows.length > 0 ? alignColumns([heading, ...rows]) : [`${report.site} has had no requests.`]),
    ...(open ? [`The site has not reported on ${titleOf(open)} yet.`] : []),
    ...(report.unreadRequest
      ? [`The site ignores the request in the bucket. ${report.unreadRequest.reason}`]
      : []),
  ]);
}

async function bundle(files: SiteFiles, input: Input): Promise<string> {
  const { name } = files.site;
  const { number, time, archive } = await fetchBundle(files, readSiteRequest(input, ['support-bundle']));
  const file = input.text('out') ?? `support-${name}-${number}.tar.gz`;
  if (existsSync(file)) throw new BuildError('usage', `${file} exists: name another file with --out.`);
  writeFileSync(file, Buffer.from(archive, 'base64'), { mode: 0o600, flag: 'wx' });
  return `${file} has the support bundle that ${name} made at ${timeOf(time)}.\n`;
}
