import t from 'tap';
import { Disk, Inode } from './disk.ts';

/** Replaces a file through a temporary one, cuts the power, and returns each content that can remain. */
function contentsAfterCut(syncs: { readonly file?: true; readonly names?: true }, seconds = 0): string[] {
  const contents = [0, 0.99].flatMap((first) =>
    [0, 0.99].map((second) => {
      let now = 0;
      const disk = new Disk(() => now);
      disk.provide('/file', 'old');
      disk.syncAll();
      const inode = new Inode('file');
      disk.link(['/file.new', inode]);
      disk.write(inode, Buffer.from('new'), 0);
      if (syncs.file) disk.sync(inode);
      disk.link(['/file.new'], ['/file', inode]);
      if (syncs.names) disk.sync();
      now = seconds * 1000;
      const draws = [first, second];
      disk.losePower(() => draws.pop()!);
      return disk.get('/file').read().toString();
    }),
  );
  return [...new Set(contents)].sort();
}

t.test('Disk can lose in a power cut exactly what was neither synced nor written back', async (t) => {
  t.strictSame(contentsAfterCut({}), ['', 'new', 'old']);
  t.strictSame(contentsAfterCut({ file: true }), ['new', 'old']);
  t.strictSame(contentsAfterCut({ names: true }), ['', 'new']);
  t.strictSame(contentsAfterCut({ file: true, names: true }), ['new']);
  t.strictSame(contentsAfterCut({}, 30), ['new']);
});
