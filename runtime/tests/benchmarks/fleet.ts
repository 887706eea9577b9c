/** `npm run bench -- fleet`: measures the time and memory of `trivet fleet status` and `apply`. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { till } from '../../../image/fleet/sites/testing/team.ts';
import { startSeaweed, withSeaweed } from '../../../image/fleet/testing/seaweed.ts';
import { SimulatedFleet } from '../../../image/fleet/testing/simulated-fleet.ts';
import { messageOf } from '../../base/message-of.ts';
import { servePuts } from '../../components/bucket/testing/put-server.ts';
import { median } from './statistics.ts';

const help = `Usage: npm run bench -- fleet [OPTIONS]

Runs "trivet fleet status" three times for each number of simulated sites, and prints the medians. Then runs
"trivet fleet apply" with values for each site: the first time, for a new release, and without a change.

  --sites N,N   numbers of sites (default 1000,10000)
  --seaweed     uses SeaweedFS (weed) from the PATH, in place of a web server that has the files in memory
  --help        prints this text
`;
const printUsage =
  '--import=data:text/javascript,process.on("exit",()=>console.error(JSON.stringify(process.resourceUsage())))';

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      sites: { type: 'string', default: '1000,10000' },
      seaweed: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return void process.stdout.write(help);
  if (!/^[1-9]\d*(,[1-9]\d*)*$/.test(values.sites))
    throw new Error('--sites must be numbers such as 1000,10000');
  if (values.seaweed && withSeaweed.skip) throw new Error(`--seaweed ${withSeaweed.skip}`);
  for (const size of values.sites.split(','))
    console.log(await measure(Number(size), values.seaweed ?? false));
}

async function measure(size: number, isS3: boolean): Promise<string> {
  await using stack = new AsyncDisposableStack();
  const owner = { teardown: (end: () => void) => stack.defer(end) };
  const directory = mkdtempSync(path.join(os.tmpdir(), 'trivet-fleet-'));
  stack.defer(() => rmSync(directory, { recursive: true }));
  const address = isS3
    ? `s3:http://127.0.0.1:${await startSeaweed(owner)}/fleet`
    : (await servePuts(owner)).address;
  const fleet = new SimulatedFleet(directory, address, size);
  if (isS3) await fleet.createBucket();
  await fleet.report();
  const status = () => runCommand(fleet, 'status', `: ${size} healthy`);
  const lines = [format('status', [await status(), await status(), await status()])];
  await importValues(fleet);
  const steps = [
    ['the first time', 1, `for ${size} of`],
    ['a new release', 2, `for ${size} of`],
    ['no change', 2, 'No site has changes'],
  ] as const;
  for (const [name, version, expected] of steps) {
    writeFileSync(path.join(fleet.directory, 'all/till.yaml'), applicationOf(version));
    lines.push(format(`apply, ${name}`, [await runCommand(fleet, 'apply', expected)]));
  }
  return lines.map((line) => `${size} sites, ${line}`).join('\n');
}

async function importValues(fleet: SimulatedFleet): Promise<void> {
  const rows = fleet.sites.map(({ name }, index) => `${name},"Shop: #${index}",${1 + (index % 5)}\n`);
  writeFileSync(path.join(fleet.directory, 'sites.csv'), `site,value sign,value tills\n${rows.join('')}`);
  mkdirSync(path.join(fleet.directory, 'all'));
  fleet.writeFleetKey();
  await runCommand(fleet, 'import fleet/sites.csv', 'value sign');
}

/** Both objects differ for each site, so each is checked by itself. */
function applicationOf(version: number): string {
  return `${till.replace('till:1', `till:${version}`)}---
apiVersion: v1
kind: Secret
metadata: { name: till, annotations: { trivet/values: "true", trivet/restart-on-change: "true" } }
stringData: { value: "\${values.sign}", host: "\${site.name}.\${labels.region}" }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: till, annotations: { trivet/patch: merge } }
spec: { replicas: "\${values.tills | number}" }
`;
}

function format(name: string, runs: readonly Awaited<ReturnType<typeof runCommand>>[]): string {
  const middle = (key: keyof (typeof runs)[0]): string => median(runs.map((run) => run[key])).toFixed(1);
  return `${name}: ${middle('seconds')} s, CPU ${middle('processorSeconds')} s, at most ${middle('mebibytes')} MiB resident`;
}

async function runCommand(fleet: SimulatedFleet, words: string, expected: string) {
  const start = performance.now();
  const { out, err } = await fleet.run(words, [printUsage]);
  const seconds = (performance.now() - start) / 1000;
  if (!out.includes(expected))
    throw new Error(`trivet fleet ${words} has not printed "${expected}":\n${out}${err}`);
  const { userCPUTime, systemCPUTime, maxRSS } = JSON.parse(
    err.trim().split('\n').at(-1)!,
  ) as NodeJS.ResourceUsage;
  return { seconds, processorSeconds: (userCPUTime + systemCPUTime) / 1e6, mebibytes: maxRSS / 1024 };
}

await main().catch((error: unknown) => {
  console.error(messageOf(error));
  process.exitCode = 1;
});
