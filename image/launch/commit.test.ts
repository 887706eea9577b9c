import t from 'tap';
import { commitOf } from '../../runtime/base/version.ts';

/** The files of a package. In an archive made by git, commit.txt contains the commit. */
function packageWith(commit: string, source: string) {
  return { image: { launch: { 'commit.txt': `${commit}\n` } }, runtime: { 'main.ts': source } };
}

t.test(
  'commitOf returns the commit that a git archive records, and otherwise a digest of the package',
  async (t) => {
    const unknown = '$Format:%H$';
    const packages = {
      archive: packageWith('0123456789abcdef0123456789abcdef01234567', 'a'),
      packed: packageWith(unknown, 'a'),
      again: packageWith(unknown, 'a'),
      other: packageWith(unknown, 'b'),
    };
    const directory = t.testdir({ node_modules: packages });
    const of = (name: keyof typeof packages): string => commitOf(`${directory}/node_modules/${name}`);
    t.equal(of('archive'), '0123456789ab');
    t.match(of('packed'), /^files-[0-9a-f]{12}$/);
    t.equal(of('again'), of('packed'));
    t.not(of('other'), of('packed'));
  },
);
