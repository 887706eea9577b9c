import { execFileSync } from 'node:child_process';
import t from 'tap';
import { readFileKey } from './env-file.ts';

t.test('fileKeyRef reads quoted values, and nothing outside of the volume', async (t) => {
  const directory = t.testdir({
    secret: "A='of the node'",
    volume: {
      good: "\uFEFF# note\r\n A='two\r\nlines' # why\nB=\nC='$x'",
      bad: "B='1'\nA=hunter2",
      link: t.fixture('symlink', '../secret'),
      up: t.fixture('symlink', '..'),
    },
  });
  execFileSync('mkfifo', [`${directory}/volume/pipe`]);
  const read = (path: string, key = 'A', optional = false) =>
    readFileKey(`${directory}/volume`, { volumeName: 'v', path, key, optional });
  t.strictSame(
    ['A', 'B', 'C', 'D'].map((key) => read('./good', key, true)),
    ['two\nlines', '', '$x', null],
  );
  t.equal(read('none', 'A', true), null);
  t.throws(() => read('good', 'D'), /the key D is not in/);
  t.throws(() => read('bad'), /^line 2 in the file "bad" of the volume "v" must have the form KEY='VALUE'$/);
  for (const path of ['link', 'up/secret', '../secret', 'pipe'])
    t.throws(() => read(path), /regular file/, path);
});
