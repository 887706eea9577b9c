import t from 'tap';
import { realClock } from '../../base/clock.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf } from '../../base/problems/problem.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { statusOf } from '../problems/testing/statuses.ts';
import { type AlertSettings, parseAlerts, stateOf } from './alert.ts';
import { postedAlert } from './messages.ts';
import { Notifier, type NotifierOptions } from './notifier.ts';
import type { Observation } from './plan-alerts.ts';
import { findReceivers } from './receivers.ts';
import { observeSite } from './watch-site.ts';

const url = 'http://127.0.0.1/a';
const site = (
  ofThird: readonly (string | Problem)[] | 'offline',
  ofFirst: readonly (string | Problem)[] = [],
) =>
  observeSite(
    ofThird === 'offline'
      ? { own: statusOf('node-1', ofFirst, ['node-3']), others: [] }
      : { own: statusOf('node-1', ofFirst), others: [statusOf('node-3', ofThird)] },
    null,
  );

function open(more: Partial<AlertSettings> = {}) {
  const settings = { ...addonSettings({ addons: {} }, 'alerts'), webhook: url, ...more };
  const dead = new Set<string>();
  const sent: string[] = [];
  let now = 0;
  const options: NotifierOptions = {
    // The wall clock jumps by years in both directions.
    clock: { ...realClock, now: () => now, wallNow: () => (now % 60_000) * 1e7 },
    settings: () => settings,
    receivers: () => findReceivers(settings, new Map()).usable,
    send: async ({ kind }, alerts) => {
      if (dead.has(kind)) return 'It is dead.';
      sent.push(
        [
          kind,
          ...alerts.map(
            (alert) => `${stateOf(alert)} ${alert.title}${alert.endsAt === null ? '' : alert.advice}`,
          ),
        ].join(' '),
      );
      return null;
    },
  };
  let notifier = new Notifier(options, { alerts: [], sightings: '' });
  return {
    dead,
    notifier: () => notifier,
    moveToAnotherNode: (alerts = JSON.stringify(notifier.alerts)) => {
      notifier = new Notifier(options, { alerts: parseAlerts(alerts), sightings: notifier.sightings });
    },
    /** Returns the messages of this time. */
    pass: async (seconds: number, observation: Observation) => {
      for (const end = now + seconds * 1000; now < end; now += 20_000) await notifier.step(observation);
      return sent.splice(0);
    },
  };
}

t.test('a power cut sends one message, and the return one more', async (t) => {
  const { pass, moveToAnotherNode, notifier } = open();
  const lost = site('offline', [
    problemOf('VolumeDegraded', 'PersistentVolume a', 'The copy on node-3 does not run.'),
  ]);
  t.same(await pass(170, lost), []);
  t.same(await pass(600, lost), ['webhook firing node-3 is offline.']);
  moveToAnotherNode();
  t.same(await pass(600, lost), []);
  const returned = site([
    problemOf(
      'UnplannedRestart',
      'Node node-3',
      'This machine started at 10:00 without a shutdown: it lost power. See the log.',
    ),
  ]);
  t.same(await pass(600, returned), [
    'webhook resolved node-3 is offline.node-3 started at 10:00 without a shutdown: it lost power.',
  ]);
  moveToAnotherNode();
  t.same([await pass(600, returned), await pass(600, site([])), notifier().alerts], [[], [], []]);
});

t.test('a short problem sends nothing, and one that comes and goes sends one message', async (t) => {
  const { pass } = open();
  t.same(
    [await pass(120, site('offline')), await pass(120, site([])), await pass(120, site('offline'))].flat(),
    [],
  );
  const sent = [];
  for (let round = 0; round < 20; round++)
    sent.push(await pass(20, site([`It has ${round} MB.`])), await pass(40, site([])));
  t.same(sent.flat(), ['webhook firing It has 3 MB.']);
});

t.test('the warning of a machine does not end when the machine is lost', async (t) => {
  const { pass } = open({ ignore: ['MachineOffline'] });
  t.same(await pass(600, site(['It is full.'])), ['webhook firing It is full.']);
  t.same(await pass(600, site('offline')), []);
  t.same(await pass(600, site([])), ['webhook resolved It is full.']);
});

t.test('a dead receiver holds up no other, and later gets what it has missed', async (t) => {
  const { pass, dead, notifier } = open({ ntfy: url });
  dead.add('webhook');
  t.same(await pass(600, site(['A.'])), ['ntfy firing A.']);
  t.same(await pass(6000, site(['B.'])), ['ntfy resolved A.', 'ntfy firing B.']);
  t.same(notifier().failures(), ['It is dead.']);
  dead.clear();
  t.same(await pass(320, site(['B.'])), ['webhook resolved A. firing B.']);
  t.same(notifier().failures(), []);
});

t.test('heartbeats and alerts for Alertmanager are repeated', async (t) => {
  t.same(await open({ heartbeat: url }).pass(600, site([])), ['heartbeat', 'heartbeat', 'heartbeat']);
  t.equal((await open({ webhook: '', alertmanager: url }).pass(480, site(['A.']))).length, 5);
});

t.test('thousands of broken applications leave room for a lost machine', async (t) => {
  const { pass, notifier } = open();
  const problems = Array.from({ length: 2000 }, (_, index) =>
    problemOf('ApplicationDown', `${index}`, {
      title: 'x'.repeat(5000),
      namespace: 'a',
      severity: 'critical',
    }),
  );
  await pass(400, { problems, isHeld: () => false });
  t.same(await pass(200, { problems: [...problems, ...site('offline').problems], isHeld: () => false }), [
    'webhook firing node-3 is offline.',
  ]);
  t.ok(JSON.stringify(notifier().alerts).length < 100_000);
});

const only = (...problems: Problem[]): Observation => ({ problems, isHeld: () => false });

t.test('the delay continues on a site that keeps restarting', async (t) => {
  const { pass, moveToAnotherNode } = open();
  const down = only(problemOf('ApplicationDown', 'Deployment a/b', { title: 'It is down.', namespace: 'a' }));
  const sent = [];
  for (let restarts = 0; restarts < 8; restarts++) {
    sent.push(...(await pass(120, down)));
    moveToAnotherNode();
  }
  t.same(sent, ['webhook firing It is down.']);
});

t.test('a firing alert is sent again with a new severity, and gets a new text silently', async (t) => {
  const { pass, notifier } = open();
  const offline = (severity: Problem['severity'], title: string) =>
    only(problemOf('MachineOffline', 'Node a', { severity, title }));
  t.same(await pass(300, offline('critical', 'A.')), ['webhook firing A.']);
  t.same([await pass(40, offline('warning', 'B.')), await pass(40, offline('critical', 'A.'))], [[], []]);
  t.same(await pass(300, offline('warning', 'B.')), ['webhook firing B.']);
  t.same(await pass(700, offline('warning', 'C.')), []);
  t.has(notifier().alerts, [{ severity: 'warning', title: 'C.' }]);
});

t.test('a dead machine holds other alerts only while the cluster repairs itself', async (t) => {
  const { pass, moveToAnotherNode } = open({ ignore: ['MachineOffline'] });
  await pass(600, site(['It is full.']));
  const lost = site('offline', [problemOf('VolumeDegraded', 'PersistentVolume a', 'One copy.')]);
  t.same(await pass(1_500, lost), []);
  moveToAnotherNode();
  t.same(await pass(1_000, lost), ['webhook resolved It is full.', 'webhook firing One copy.']);
});

t.test(
  'a stored alert without a code ends, and its successor has the labels that routes match',
  async (t) => {
    const { pass, moveToAnotherNode, notifier } = open();
    await pass(600, site([], ['The volume a/b is unavailable.']));
    moveToAnotherNode(JSON.stringify(notifier().alerts.map(({ code, subject, isHealth, ...rest }) => rest)));
    const typed = problemOf('VolumeUnavailable', 'PersistentVolume a', 'The volume a/b is unavailable.');
    t.same(await pass(900, site([], [typed])), [
      'webhook resolved The volume a/b is unavailable.',
      'webhook firing The volume a/b is unavailable.',
    ]);
    const { alerts } = notifier();
    t.has(postedAlert({ site: 's', clusterId: 'c', alerts }, alerts[0]!).labels, {
      alertname: 'StatusWarning',
      severity: 'warning',
      node: 'node-1',
      code: 'VolumeUnavailable',
      impact: 'critical',
    });
  },
);

t.test('alerts have no logs and no values of Secrets, and a receiver is not told of itself', async (t) => {
  const { pass, notifier } = open({ ntfy: url });
  const fields = { title: 'hunter2', advice: 'hunter2', log: 'hunter2', redactedTitle: 'Refused.' };
  t.same(await pass(600, only(problemOf('AlertsNotDelivered', 'Receiver ntfy', fields))), [
    'webhook firing Refused.',
  ]);
  t.notMatch(JSON.stringify(notifier().alerts), /hunter2/);
});
