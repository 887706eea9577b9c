/** Runs an operator's commands through the launcher, in processes that imitate Windows and macOS. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { checkout } from '../../../image/base/checkout.ts';
import { manifestOf } from '../../../image/fleet/sites/testing/desk.ts';
import { bucketKey } from '../../../image/fleet/testing/seaweed.ts';
import { untilLeading } from '../../admin/testing/cluster-waits.ts';
import { servePuts } from '../../components/bucket/testing/put-server.ts';
import { summarize } from '../../testing/command.ts';
import { trivetFrom } from '../../testing/commands.ts';
import { makePerson } from './testing/person.ts';
import { loopbackCluster, makeNodes } from './testing/test-cluster.ts';

t.setTimeout(900_000);
t.testdir({});
const { home, publicKey } = makePerson(t, 'Ada Lovelace');

/** Returns the exit code, a space, and the output. */
async function trivet(words: string, platform = 'win32'): Promise<string> {
  const env = {
    ...bucketKey,
    HOME: home,
    XDG_CONFIG_HOME: home,
    NODE_OPTIONS: `--import ${import.meta.resolve('./testing/other-system.ts')}`,
    TRIVET_TEST_PLATFORM: platform,
  };
  const launcher = trivetFrom(path.join(checkout, 'image/launch/trivet.mjs'));
  return summarize(await launcher.with({ cwd: home, env }).run(words));
}

t.test('commands that need Linux say what to do instead', async (t) => {
  t.match(await trivet('build a.yaml'), /^1 .*needs Linux\. Run it in a Linux container/);
  t.match(await trivet('flash a.raw', 'darwin'), /^1 .*Raspberry Pi Imager/);
  t.match(await trivet('flash --help', 'darwin'), /^0 /);
});

t.test('an operator manages a cluster from Windows', async (t) => {
  t.testdir({});
  const more = { operators: [{ name: 'ada', key: publicKey }] };
  const node = (await makeNodes(t, { size: 1, api: true, expect: 1, more }))[0]!;
  node.start();
  await untilLeading(loopbackCluster([node]));
  t.match(await trivet(`kubeconfig --merge --server ${node.address}`), /^0 /);
  t.match(await trivet(`backup b --server ${node.address}`), /^0 .*complete and verified/s);
});

t.test('an operator manages a fleet from Windows', async (t) => {
  const server = await servePuts(t);
  t.match(await trivet(`fleet create s3:${server.address}`), /^0 /);
  t.match(await trivet('fleet add oslo'), /^0 /);
  mkdirSync(path.join(home, 'fleet/all/shop'), { recursive: true });
  writeFileSync(path.join(home, 'fleet/all/shop/menu.yaml'), manifestOf('ConfigMap', 'menu', 'tea'));
  t.match(await trivet('fleet apply'), /^0 .*ConfigMap menu/s);
  t.match([...server.files.keys()].join(), /oslo/);
});
