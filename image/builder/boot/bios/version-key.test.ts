import t from 'tap';
import { compareVersions } from '../../../../runtime/base/version-order.ts';
import { versionKey } from './section.ts';

t.test('versionKey orders versions as systemd-boot does', async (t) => {
  const parts = ['', '0', '9', '10', 'a', 'B', '.', '-', '~'];
  const versions = parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => `1${a}${b}${c}`)));
  const keyed = [...new Set(versions)].map((version) => [version, versionKey(version)] as const);
  const wrong = keyed.flatMap(([a, first]) =>
    keyed.flatMap(([b, second]) => (first > second === compareVersions(a, b) > 0 ? [] : `${a} and ${b}`)),
  );
  t.strictSame(wrong.slice(0, 5), []);
});

t.test('versionKey keeps the keys that machines have', async (t) => {
  t.equal(versionKey('0.14~rc'), '111n00110n0214011arc.1');
});
