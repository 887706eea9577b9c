/** The helper's operations for the files that containers keep. They need root. */
import t from 'tap';
import { canStartPrivateHosts } from '../../../runtime/base/private-host/private-host.ts';
import { startHelper } from './testing/start-helper.ts';

t.setTimeout(300_000);
const options = { skip: !canStartPrivateHosts() && 'the helper needs root' };

t.test('a second container gets the files of the first, without its PID files', options, async (t) => {
  const { pods, ask, shell } = await startHelper(t);
  const snapshots = `${pods}/io.containerd.snapshotter.v1.overlayfs/snapshots`;
  await shell(
    `mkdir -p layer ${snapshots}/1/fs ${snapshots}/1/work ${snapshots}/2/fs ${snapshots}/2/work/work`,
  );
  const keep = (snapshot: string) => ask({ operation: 'keepLayer', path: `${pods}/layer`, snapshot });
  await keep(`${snapshots}/1`);
  await shell(
    `cd ${snapshots}/1/fs && echo 7 > a.pid && seq 99 > data.pid && echo row > rows && touch -d -1hour data.pid`,
  );
  await shell(`rm -r ${snapshots}/1`);
  await keep(`${snapshots}/2`);
  t.equal(await shell(`ls ${snapshots}/2/fs/`), 'data.pid\nrows');
  t.match(
    (await ask({ operation: 'listWritten', path: `${pods}/layer`, seconds: 600 })).text,
    /^\d+ \/fs\/rows\n$/,
  );
  await t.rejects(keep(`${snapshots}/2/../..`), /must be a directory of containerd/);
  await t.rejects(ask({ operation: 'nft', input: '', namespace: `${pods}/layer` }), /must be that of a pod/);
});
