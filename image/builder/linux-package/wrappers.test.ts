import { spawnSync } from 'node:child_process';
import t from 'tap';
import { compareVersions } from '../../../runtime/base/version-order.ts';
import { isInstalled } from '../../base/process/is-installed.ts';
import { packageVersionOf } from './wrappers.ts';

const ascending = 'v1 v2 0.9 1.0~rc1 1.0 1.0-beta 1.0-rc1 1.0-rc2 1.0-2 1.0-10 1.0.a 1.0.1 1.0.1-1 1.1'.split(
  ' ',
);
const judges = {
  deb: ['dpkg', (a: string, b: string) => ['--compare-versions', a, 'lt', b]],
  rpm: ['rpm', (a: string, b: string) => ['--eval', `%{lua: assert(rpm.vercmp("${a}", "${b}") < 0)}`]],
} as const;

for (const format of ['deb', 'rpm'] as const) {
  const [program, isOlder] = judges[format];
  const skip = !isInstalled(program, process.env.PATH) && `needs ${program}`;
  t.test(`${program} orders the versions of packages as Trivet does`, { skip }, async (t) => {
    t.strictSame(ascending.toSorted(compareVersions), ascending);
    const spelled = ascending.map((version) => packageVersionOf(version, format));
    for (const [index, newer] of spelled.slice(1).entries())
      t.equal(
        spawnSync(program, isOlder(spelled[index]!, newer)).status,
        0,
        `${spelled[index]} before ${newer}`,
      );
  });
}
