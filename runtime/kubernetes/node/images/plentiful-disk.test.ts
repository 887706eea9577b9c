import { execFileSync } from 'node:child_process';
import t from 'tap';
import { localVariables } from '../../../base/local-node.ts';
import { spareBytesOf } from './plentiful-disk.ts';

t.test('the spare space is a share of a small disk, and does not grow with a large one', async (t) => {
  t.equal(spareBytesOf(10e9), 1.5e9);
  t.equal(spareBytesOf(4e12), 25 * 1024 ** 3);
});

t.test('a local node takes pods with the 1 GB that `trivet up` asks for, also on a large disk', async (t) => {
  const script = `
    const { diskShortage } = await import('${import.meta.resolve('../pressure/shortage.ts')}');
    const isShort = (free) => diskShortage({ diskBytes: 250e9, usedDisk: 1 - free / 250e9, freeInodes: 1 }) !== null;
    process.stdout.write(String([17e9, 1e9, 0.4e9].map(isShort)));`;
  const run = (env: NodeJS.ProcessEnv): string =>
    execFileSync(process.execPath, ['--input-type=module', '-e', script], { env, encoding: 'utf8' });
  t.equal(run({ [localVariables.isNode]: '1' }), 'false,false,true');
  t.equal(run({}), 'true,true,true');
});
