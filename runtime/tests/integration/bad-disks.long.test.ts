/**
 * Runs agents as processes. The leader's disk stops answering or fails. Another node must become a voter in
 * its place, and the other nodes must report the reason.
 */
import { execFileSync } from 'node:child_process';
import t, { type Test } from 'tap';
import type { NodeStatus } from '../../admin/protocol.ts';
import { mountSmallDisk } from '../../datastore/testing/small-disk.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

/** FS_IOC_GOINGDOWN: after this call, every access to the file system fails with an input/output error. */
const endFileSystem = `
import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587d, struct.pack('I', 2))
`;

const secret = 'a secret for tests, long enough';

/**
 * The replaced node must continue to report for this long, although its disk does not answer. This period
 * includes a disk write: ten seconds after the node has lost its vote, it deletes the key that only voters
 * have.
 */
const watchSeconds = 15;

interface Cluster {
  /** The directory of the leader's own disk. */
  readonly directory: string;
  readonly others: readonly TestNode[];
  readonly name: string;
  /** The leader's state as the other nodes see it. */
  readonly look: () => Promise<NodeStatus | undefined>;
}

/** Starts four nodes, each with its own disk. */
async function start(t: Test): Promise<Cluster | null> {
  const directories: string[] = [];
  for (let count = 0; count < 4; count += 1) {
    const disk = mountSmallDisk(t, 128);
    if (!('directory' in disk)) {
      t.pass(disk.reason, { skip: disk.reason });
      return null;
    }
    directories.push(disk.directory);
  }
  const nodes = await makeNodes(t, {
    size: 4,
    moreOf: (index) => ({ dataDirectory: directories[index] }),
    clusterOf: () => ({ name: 'test', secret, expect: 3 }),
  });
  for (const node of nodes) node.start();
  const { leader } = await untilHighlyAvailable(nodes);
  const infos = await Promise.all(nodes.map((node) => node.info()));
  const first = infos.findIndex(({ id }) => id === leader);
  const others = nodes.filter((_, index) => index !== first);
  const look = async (): Promise<NodeStatus | undefined> =>
    (await others[0]?.status())?.nodes.find(({ id }) => id === leader);
  return { directory: directories[first]!, others, name: infos[first]!.name, look };
}

async function untilReplaced({ others, look }: Cluster): Promise<void> {
  await others[0]?.put('greeting', 'hello');
  await until('the node with the bad disk is no longer a voter', async () => {
    const node = await look();
    return node !== undefined && node.role !== 'voter';
  });
  await untilHighlyAvailable(others);
}

async function untilAllWarn(nodes: readonly TestNode[], warning: RegExp): Promise<void> {
  for (const node of nodes)
    await until(`every node warns: ${warning}`, async () =>
      (await node.status()).warnings.some((each) => warning.test(each)),
    );
}

t.test('a leader whose disk does not answer is replaced as a voter, and other nodes say why', async (t) => {
  const cluster = await start(t as Test);
  if (cluster === null) return;
  const { directory, others, name, look } = cluster;
  execFileSync('fsfreeze', ['--freeze', directory]);
  try {
    await untilReplaced(cluster);
    t.equal(await others[1]?.get('greeting'), 'hello');
    await untilAllWarn(others, new RegExp(`^${name}: The disk does not answer`));
    for (let seconds = 0; seconds < watchSeconds; seconds += 1) {
      if ((await look())?.online !== true) t.fail(`the node stops reporting after ${seconds} s`);
      await new Promise((resolve) => setTimeout(resolve, 1_000));
    }
  } finally {
    execFileSync('fsfreeze', ['--unfreeze', directory]);
  }
});

t.test('a leader is replaced as a voter when its disk fails, and others report the reason', async (t) => {
  const cluster = await start(t as Test);
  if (cluster === null) return;
  const { directory, others, name } = cluster;
  execFileSync('python3', ['-c', endFileSystem, directory]);
  await untilReplaced(cluster);
  await untilAllWarn(others, new RegExp(`^${name}: .*(EIO|i/o error)`));
});
