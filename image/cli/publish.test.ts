import path from 'node:path';
import t, { type Test } from 'tap';
import { Input } from '../../runtime/cli/words/command.ts';
import { empty } from '../../runtime/testing/empty.ts';
import { makeBuild } from '../fleet/testing/make-build.ts';
import { keysCommand } from './keys.ts';
import { publishCommand } from './publish.ts';

const base = t.testdir();
const keys = path.join(base, 'keys');
const directory = path.join(base, 'updates');

/** Returns the standard output of a command. */
async function outputOf(t: Test, work: () => Promise<void>): Promise<string> {
  const captured = t.capture(process.stdout, 'write', () => true);
  try {
    await work();
  } finally {
    captured.restore();
  }
  return captured()
    .map(({ args }) => String(args[0]))
    .join('');
}

const runKeys = ({ action = 'create', key }: { action?: string; key?: string }): Promise<void> =>
  keysCommand(new Input(key === undefined ? [action] : [action, key], { dir: keys }));
const publish = ({
  images = [],
  ...options
}: {
  images?: string[];
  [name: string]: unknown;
}): Promise<void> =>
  publishCommand(new Input([directory, ...images], { channel: 'stable', keys, ...options }));

t.test('an operator can make keys, publish an image, replace a key and pause a channel', async (t) => {
  const created = await outputOf(t, () => runKeys({}));
  t.match(created, /index\.key +signs the list of updates[\s\S]*root\.key +signs root\/1\.json/);
  const image = path.join(base, 'out');
  await makeBuild(image, keys, { version: '1.0' });
  const published = await outputOf(t, () => publish({ images: [image], share: '0.1' }));
  t.match(
    published,
    /^kitchen 1\.0 {2}x86_64 cloud {2}0\.0 MB {2}for 10 % of the clusters {2}files\/[0-9a-f]{64}\.update\nstable\.json has the number \d{10}\n$/,
  );
  const replaced = await outputOf(t, () => runKeys({ action: 'replace', key: 'index' }));
  t.match(replaced, /^\S+index\.key is new\. The old key is in \S+index-1\.key\.\n[\s\S]*trivet publish DIR/);
  const changed = await outputOf(t, () => publish({ pause: true, withdraw: ['1.0'] }));
  t.match(changed, /^withdrawn: 1\.0\npaused: no cluster begins an update until --resume\nstable\.json has/);
  t.match(JSON.parse(await outputOf(t, () => publish({ json: true, resume: true }))), {
    channel: 'stable',
    index: 'stable.json',
    number: Number,
    paused: false,
    withdrawn: [/^1\.0$/],
    versions: empty,
  });
});

t.test('trivet keys and trivet publish refuse a wrong command line, with exit code 2', async (t) => {
  const usage = (message: RegExp) => ({ code: 'usage', exitCode: 2, message });
  await t.rejects(publish({ share: '10' }), usage(/^--share 10: must be a number from 0 to 1, such as 0\.1/));
  await t.rejects(publish({ share: '' }), usage(/^--share : must be/));
  await t.rejects(publish({ channel: 'a/b' }), usage(/^--channel a\/b: the name must begin with a letter/));
  await t.rejects(runKeys({ key: 'index' }), usage(/^trivet keys create takes no "index"/));
  await t.rejects(
    runKeys({ action: 'replace', key: 'db' }),
    usage(/"db" cannot be replaced; use index, image/),
  );
  await t.rejects(runKeys({ action: 'replace' }), usage(/no key is named; use index, image or root/));
});
