import t from 'tap';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf, reportedBy } from '../../base/problems/problem.ts';
import { clockWarning } from '../../cluster/agreed-time.ts';
import { showProblems } from './show-problems.ts';
import { statusProblems } from './status-problems.ts';
import { statusOf } from './testing/statuses.ts';

const problemFor = (text: string | null) => statusProblems(statusOf('node-1', [text ?? '']), [])[0];

t.test('statusProblems joins the warnings of all nodes, after the lost machine', async (t) => {
  const own = statusOf('node-1', ['The disk is 91 % full. Free space.'], ['node-3']);
  const problems = statusProblems(own, [statusOf('node-2', ['The disk is 97 % full. Free space.'])]);
  t.same(
    problems.map(({ severity, title, nodes }) => `${severity} ${title} ${nodes}`),
    ['critical node-3 is offline. node-3', 'warning The disk is 91 % full. node-1,node-2'],
  );
  t.same(statusProblems(statusOf('node-1'), []), []);
  t.same(
    statusProblems(statusOf('node-1', [], ['node-2', 'node-3']), []).map(({ key }) => key),
    ['NoQuorum/node-1'],
  );
});

t.test('a warning keeps its key while amounts change, but not names', async (t) => {
  for (const [one, other, isSame] of [
    [clockWarning('node-1', 0, 3e6), clockWarning('node-1', 0, 3e9), true],
    [clockWarning('node-1', 0, 3e6), clockWarning('node-2', 0, 3e6), false],
    ['Only 1.2 GiB are free.', 'Only 900 MiB are free.', true],
    ['It expires in 1 day.', 'It expires in 12 days.', true],
    ['It failed at 2026-01-01T10:00:00Z (timeout).', 'It failed at 2026-01-02T11:00:00Z (refused).', true],
    ['A device answers at 192.0.2.1.', 'A device answers at 192.0.2.2.', false],
    ['A program uses port 80.', 'A program uses port 443.', false],
  ] as const)
    t.equal(problemFor(one)?.key === problemFor(other)?.key, isSame, `${one} ${other}`);
});

t.test('a command comes from the code, and never from what a warning quotes', async (t) => {
  const text = 'The requested address "x, kubectl get ns marker, trivet logs" is not one of the addon’s.';
  t.equal(problemFor(text)?.command, '');
  t.equal(problemOf('AddressUnusable', 'Address x', text).command, 'trivet addons');
});

t.test('a dead standby does not hide that the cluster is not highly available', async (t) => {
  const own = statusOf('node-1');
  const dead = { ...own.nodes[0]!, name: 'old', role: 'standby', online: false } as const;
  const problems = statusProblems({ ...own, reason: 'A disk is full.', nodes: [...own.nodes, dead] }, []);
  t.same(
    problems.map(({ key }) => key),
    ['MachineOffline/old', 'NotHighlyAvailable/'],
  );
});

t.test(
  'a status shows what is due here or hurts visitors elsewhere, but nothing that has ended',
  async (t) => {
    const [here, elsewhere] = ['node-1', 'node-2'].map((node) =>
      reportedBy(node, problemOf('IngressDown', 'Addon ingress', 'No proxy.')),
    );
    const shown = (found: Problem[], due: Problem[]) => showProblems(statusOf('node-1'), found, due).warnings;
    t.same(shown([here!], []), []);
    t.same(shown([here!], [here!]), ['No proxy.']);
    t.same(shown([], [here!, problemOf('ManifestNotApplied', 'Secret a/b', 'Refused.')]), []);
    t.same(shown([], [elsewhere!]), ['No proxy.']);
    const ofLeader = reportedBy('node-2', problemOf('RestoreIncomplete', 'Cluster', 'No clone.'));
    t.same(
      shown([], [ofLeader]),
      ['No clone.'],
      'only the node with the controllers knows why a clone fails',
    );
  },
);

t.test('a single machine has no problem for being alone, unless it is meant to have others', async (t) => {
  const whole = statusOf('node-1');
  const codesOf = (size: number, expectedNodes: number) =>
    statusProblems(
      { ...whole, nodes: whole.nodes.slice(0, size), reason: 'Add more.', expectedNodes },
      [],
    ).map(({ code, severity }) => `${code} ${severity}`);
  t.same(codesOf(1, 1), []);
  t.same(codesOf(2, 2), ['NotHighlyAvailable info']);
  t.same([codesOf(1, 3), codesOf(2, 3)], [['MachineMissing warning'], ['MachineMissing warning']]);
});

t.test('a machine that is joining is not offline', async (t) => {
  const { nodes, ...rest } = statusOf('node-1');
  const joining = { ...nodes[2]!, role: 'spare', online: false, isJoining: true } as const;
  const problems = statusProblems({ ...rest, reason: 'Wait.', nodes: [...nodes.slice(0, 2), joining] }, []);
  t.same(
    problems.map(({ severity }) => severity),
    ['info'],
  );
});
