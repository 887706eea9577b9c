import t from 'tap';
import type { SystemStatus } from '../admin/protocol.ts';
import { isUpdateOfSite, noteOpened } from './update-of-site.ts';

const system = (state: string, other: string) => () => ({ state, other: { state: other } }) as SystemStatus;
const [onTrial, noImage] = [system('trial', 'good'), () => null];
const member = { 'member.json': '{}' };

t.test('an only member is updated if it can fall back, and is opened alone otherwise', async (t) => {
  const config = { dataDirectory: t.testdir(member) };
  t.strictSame(
    [onTrial, system('trial', 'empty'), system('good', 'good'), noImage].map((one) =>
      isUpdateOfSite(config, one),
    ),
    [true, false, false, false],
  );
});

t.test('a blank machine has no site', async (t) => {
  t.notOk(isUpdateOfSite({ dataDirectory: t.testdir({}) }, onTrial));
});

t.test('a later version of the recipe is not refused for what this protocol has already run', async (t) => {
  const config = { dataDirectory: t.testdir(member) };
  noteOpened(config);
  t.notOk(isUpdateOfSite(config, onTrial));
});
