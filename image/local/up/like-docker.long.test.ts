/**
 * Runs a Compose project whose programs tell what they see, and compares that with the recorded answers of a
 * running Docker. Each difference must be in the manual's list.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import recorded from './testing/like-docker/docker-answers.json' with { type: 'json' };
import { observe } from './testing/like-docker/observe.ts';
import { images, writeProject } from './testing/like-docker/write-project.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

/** Trivet's answers, by the row of docs/compose.md that explains them. */
const intended: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'A service starts again after a crash or a power cut': {
    'after a power cut: app: starts of a server without a policy': '2',
  },
  'A finished service runs again only if it changes': {
    'second version: app: runs of without-policy': '1',
    'second version: app: runs of retries': '4',
  },
  'A restart deletes the PID files': {
    'after a crash: app: finds an old PID file': 'no',
    'after a power cut: app: finds an old PID file': 'no',
  },
  '`tmpfs` keeps its files': { 'after a crash: app: tmpfs keeps a file': 'yes' },
  '`depends_on` also holds after a power cut': {
    'after a power cut: app: a service waits inside a shared network': '0',
  },
  'A name has one address': { 'first start: app: addresses of three replicas': '1' },
  'The names of other networks resolve': { 'first start: quiet: resolves a name of another network': 'yes' },
  'A secret gets the `mode`': { 'first start: my_db: the mode of a secret with a mode': '400' },
};

t.test('a Compose project sees what it sees under Docker', { ...withNodes, timeout }, async (t) => {
  const folder = t.testdir();
  writeProject(folder);
  const recipe = {
    extends: 'cloud-x86_64',
    name: 'judge',
    compose: 'compose.yaml',
    images: Object.keys(images).map((name) => ({
      name,
      reference: `judge.test/${name}:1`,
      archive: `${name}.oci`,
    })),
    release: { stableSeconds: 15 },
  };
  writeFileSync(`${folder}/judge.yaml`, JSON.stringify(recipe));
  const { up, trivet, kubectl } = openWorkstation(t);
  const answers = await observe(folder, {
    up: () => up(`${folder}/judge.yaml`, '--offline', '--timeout=900'),
    exec: (service, script) => {
      const name = service.replace('_', '-');
      const workload = `deployment/${name === 'behind' ? 'vpn' : name}`;
      return kubectl(['exec', workload, '-c', name, '--', 'sh', '-c', script]);
    },
    cutPower: async () => {
      for (const state of ['off', 'on']) t.has(await trivet('machines', state, 'node-1'), { code: 0 });
    },
  });
  const expected: Record<string, string> = Object.assign({ ...recorded.answers }, ...Object.values(intended));
  t.strictSame(Object.keys(answers), Object.keys(expected), 'the record has these questions');
  for (const [question, answer] of Object.entries(answers)) t.equal(answer, expected[question], question);
  // The recorded Compose has no hooks.
  t.equal(await kubectl(['exec', 'deployment/app', '-c', 'app', '--', 'cat', '/notes/hook']), 'hook');
  const manual = readFileSync('docs/compose.md', 'utf8');
  for (const row of Object.keys(intended)) t.ok(manual.includes(`| ${row}`), `the manual lists: ${row}`);
  t.match((await trivet('update', 'status')).out, /has passed its trial/);

  // A fleet does not see the image, so its pods have no mount for the image's VOLUME.
  const script = 'echo x >>/data/runs; [ $(wc -l </data/runs) = 2 ] && echo kept && sleep 999';
  const rules = '--annotations=trivet/docker={"containers":{"unseen":{}}}';
  await kubectl(['run', 'unseen', '--image=judge.test/declared:1', rules, '--', 'sh', '-c', script]);
  await t.resolves(
    until('a restart keeps it', async () => (await kubectl(['logs', 'unseen']).catch(String)) === 'kept', 90),
  );
});
