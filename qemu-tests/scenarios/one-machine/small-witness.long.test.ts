/**
 * A witness boots with 256 MiB. It also installs an update and passes its trial, for which a second program
 * runs beside the agent.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { askInfo, readStatus, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { patiently, reachNode } from '../testing/operated-site.ts';
import { formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(4_800_000);

const recipe = 'qemu-tests/scenarios/testing/witness.yaml';
const lab = stageLab(t, await stageImage(recipe), { memoryMebibytes: 256 });
const newer = path.join(lab.directory, 'newer.yaml');
writeFileSync(newer, `extends: ${path.resolve(recipe)}\nversion: "9.0.0"\n`);
const gateway = await lab.addGateway(1, null);
const [machine] = (await lab.startMachines(1)) as [Machine];
await waitForCluster([machine], formingLimitSeconds);
const node = await reachNode({ lab, gateway, keys: copyOperatorKey(lab.directory) }, machine);
await patiently('it has a Node', async () => /NotReady +witness/.exec(await node.kubectl('get', 'nodes')));
t.comment(JSON.stringify(await askInfo(machine)));

const raw = await buildRecipe(newer, { outputDirectory: path.join(lab.directory, 'newer'), quiet: true });
t.comment(await node.trivet('update', 'install', raw.replace(/\.raw$/, '.update'), '--wait'));
t.has(await readStatus(machine), {
  system: { version: '9.0.0', state: 'good' },
  nodes: [{ isWitness: true }],
});
t.notMatch(machine.console.lines.join('\n'), /out of memory/i);
