/** Runs the script `prepare-directories` in a mount namespace of its own. */
import { execFileSync, spawnSync } from 'node:child_process';
import path from 'node:path';
import t from 'tap';
import { placeExpectedFiles } from './skeleton.ts';

const script = path.join(import.meta.dirname, 'files/usr/lib/trivet/prepare-directories');
const skip = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'needs a mount namespace';

/** Does what the units do in one start of the machine, and returns the output of the commands. */
function boot(root: string, commands: string): string {
  const start = `for d in opt mnt srv etc/cni; do mount -o bind,ro $d $d; done
    sh "$0" "$PWD"
    for d in opt mnt srv etc/cni; do mount --rbind var/$d $d; done`;
  const words = ['--mount', 'sh', '-ec', `${start}\n${commands}`, script];
  return execFileSync('unshare', words, { cwd: root, encoding: 'utf8' });
}

t.test('pods write beside the files of the image, which stay read-only', { skip }, async (t) => {
  const root = t.testdir({
    opt: { 'my app': { run: 'image\n' }, cni: { bin: { trivet: t.fixture('symlink', 'native') } } },
    srv: { '.page': 'page\n' },
    mnt: {},
    etc: { cni: {} },
    var: { srv: { '.page': { data: 'of a pod\n' } } },
  });
  const first = `cat 'opt/my app/run' srv/.page srv/.page.replaced/data
    touch 'opt/my app/run' 2>/dev/null || echo read-only
    echo data >mnt/data; echo mesh >opt/cni/bin/mesh; rm opt/cni/bin/trivet
    echo chain >etc/cni/net.d/list; cat run/trivet/cni/list; rm run/trivet/cni/list`;
  t.equal(boot(root, first), 'image\npage\nof a pod\nread-only\nchain\n');
  const second = 'cat mnt/data opt/cni/bin/mesh; readlink opt/cni/bin/trivet; ls etc/cni/net.d';
  t.equal(boot(root, second), 'data\nmesh\nnative\n', 'data stays, and the own plugin returns');
});

t.test('the C library reads /etc/localtime as UTC', async (t) => {
  const tree = t.testdir();
  await placeExpectedFiles(tree);
  const env = { ...process.env, TZ: `:${tree}/etc/localtime` };
  t.equal(execFileSync('date', ['+%Z %z'], { env, encoding: 'utf8' }), 'UTC +0000\n');
});
