import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { Command } from '../../../runtime/testing/command.ts';

const script = readFileSync(path.join(import.meta.dirname, 'files/usr/lib/trivet/run-engine'), 'utf8');
const tasks = 'io.containerd.runtime.v2.task';

t.test('run-engine removes the work directories of containers from before the boot', async (t) => {
  for (const isFirstStart of [true, false]) {
    const cwd = t.testdir({
      root: { [tasks]: { 'k8s.io': { container: {} } } },
      state: isFirstStart ? {} : { [tasks]: {} },
      'config.toml': 'root = "root"\nstate = "state"\n',
    });
    // Keep the script away from this machine's own directories.
    const confined = script.replaceAll('/run/containerd/', 'run/').replaceAll('/var/lib/cni/', 'cni/');
    writeFileSync(path.join(cwd, 'run-engine'), confined);
    await new Command('sh', ['sh'], { cwd }).output('run-engine true config.toml');
    t.ok(existsSync(path.join(cwd, 'state/trivet-run')));
    t.strictSame(readdirSync(path.join(cwd, 'root', tasks, 'k8s.io')), isFirstStart ? [] : ['container']);
  }
});
