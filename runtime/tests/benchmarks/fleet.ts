/** `npm run bench:fleet`: measures the time and memory of `trivet fleet status`. */
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { SimulatedFleet } from '../../../image/fleet/testing/simulated-fleet.ts';
import { startSeaweed, withSeaweed } from '../../../image/up/testing/seaweed.ts';
import { messageOf } from '../../base/message-of.ts';
import { servePuts } from '../../components/fleet/testing/put-server.ts';
import { median } from './statistics.ts';

const help = `Usage: npm run bench:fleet -- [OPTIONS]

Runs "trivet fleet status" three times for each number of simulated sites, and prints the medians.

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
  const runs = [await runStatus(fleet), await runStatus(fleet), await runStatus(fleet)];
  const middle = (key: keyof (typeof runs)[0]): string => median(runs.map((run) => run[key])).toFixed(1);
  return `${size} sites: ${middle('seconds')} s, processor ${middle('processorSeconds')} s, at most ${middle('mebibytes')} MiB resident`;
}

async function runStatus(fleet: SimulatedFleet) {
  const start = performance.now();
  const { out, err } = await fleet.run('status', [printUsage]);
  const seconds = (performance.now() - start) / 1000;
  if (!out.includes(`: ${fleet.sites.length} healthy`))
    throw new Error(`not all reports were read:\n${out}${err}`);
  const { userCPUTime, systemCPUTime, maxRSS } = JSON.parse(err) as NodeJS.ResourceUsage;
  return { seconds, processorSeconds: (userCPUTime + systemCPUTime) / 1e6, mebibytes: maxRSS / 1024 };
}

await main().catch((error: unknown) => {
  console.error(messageOf(error));
  process.exitCode = 1;
});
