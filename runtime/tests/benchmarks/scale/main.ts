/** `npm run bench -- scale`: what ten times the usual site costs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../../../base/message-of.ts';
import { openDefinitions } from './definitions.ts';
import { openIngresses } from './ingresses.ts';
import { openMembers } from './members.ts';
import { openPods } from './pods.ts';
import { measureSite } from './site.ts';

const help = `Usage: npm run bench -- scale [OPTIONS]

Measures 30 members, 3,000 pods, 200 custom resource definitions and 1,000 Ingresses, and a tenth of each.
All times are CPU time. Those of single actions leave out the idle share.

  --only PART           members, pods, definitions or ingresses
  --definitions FOLDER  YAML files with definitions, which that part needs. Copies fill up to 200.
`;
const parts = [
  { name: 'members', size: 30, open: openMembers },
  { name: 'pods', size: 3_000, open: openPods },
  { name: 'ingresses', size: 1_000, open: openIngresses },
  { name: 'definitions', size: 200, open: openDefinitions },
];

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { only: { type: 'string' }, definitions: { type: 'string' }, help: { type: 'boolean' } },
  });
  if (values.help) return void process.stdout.write(help);
  const { only, definitions = '' } = values;
  const chosen = parts.filter(({ name }) => name === (only ?? name));
  if (chosen.length === 0)
    throw new Error(`--only ${only}: name one of ${parts.map(({ name }) => name).join(', ')}`);
  for (const { name, size, open } of chosen) {
    if (name === 'definitions' && definitions === '' && only === undefined) {
      process.stdout.write('definitions: not measured, because --definitions names no folder\n');
      continue;
    }
    await using cleanUp = new AsyncDisposableStack();
    const directory = mkdtempSync(path.join(tmpdir(), 'trivet-bench-'));
    cleanUp.defer(() => rmSync(directory, { recursive: true, force: true }));
    const site = await open({ directory, cleanUp, definitions });
    for (const count of [size / 10, size])
      for await (const [title, figure] of measureSite(site, count))
        process.stdout.write(`${`${count} ${name}: ${title}`.padEnd(60)}${figure.toFixed(0).padStart(8)}\n`);
  }
}

await main().catch((error: unknown) => {
  process.stderr.write(`bench scale: ${messageOf(error)}\n`);
  process.exitCode = 1;
});
