import t from 'tap';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { catalogue, type ProblemCode } from '../../base/problems/catalogue.ts';
import { headed, type Problem, problemOf } from '../../base/problems/problem.ts';
import { uplinkIn } from './read-uplink.ts';
import { type Observation, type SiteFacts, summarize } from './summary.ts';

const running: SiteFacts = {
  application: 'running',
  needsLostMachine: false,
  addresses: ['http://192.0.2.11:8080'],
  backup: { time: '2026-03-01 03:00 (UTC)' },
  pageUrl: null,
};
const problem = (code: ProblemCode, more: Partial<Problem> = {}) => ({
  ...problemOf(code, 'X', 'A.'),
  ...more,
});

function summaryOf(
  problems: readonly Problem[],
  site: Partial<SiteFacts> = {},
  change: object = {},
  uplink: Observation['uplink'] = 'connected',
) {
  const status = { self: { state: 'member' }, nodes: [{}], leader: 'a', time: 1, problems, ...change };
  return summarize({ status: status as unknown as ClusterStatus, site: { ...running, ...site }, uplink });
}
const headline = (...words: Parameters<typeof summaryOf>) => summaryOf(...words).headline;

t.test(
  'a single machine whose application serves is working, whatever its operators are warned of',
  async (t) => {
    t.strictSame(summaryOf([problem('DevelopmentKeys'), problem('ApplicationDegraded')]), {
      tone: 'good',
      headline: 'Working',
      advice: '',
      code: '',
      application: { state: 'running', addresses: ['http://192.0.2.11:8080'] },
      uplink: 'connected to the router',
      backup: '2026-03-01 03:00 (UTC)',
    });
    t.equal(headline([problem('ApplicationDown')]), 'Working', 'the present state replaces the older list');
  },
);

t.test('summarize says "Working" only if it knows that the application serves', async (t) => {
  for (const application of ['starting', 'down', 'stopped', 'none', 'unknown'] as const)
    t.not(headline([], { application }), 'Working', application);
  t.match(headline([problem('ApplicationDown')], { application: 'starting' }), 'is down');
  t.match(headline([], {}, { time: null }), 'not known');
  t.match(headline([problem('NoQuorum')], {}, { leader: null }), 'not known', 'a single machine that starts');
  t.match(headline([], {}, { refusal: 'No.' }), 'cannot run its new version');
  t.match(headline([], {}, {}, 'noLink'), 'has no network');
  t.equal(headline([], { addresses: [] }, {}, 'noLink'), 'Working', 'a kiosk needs no network');
  t.match(summaryOf([problem('CheckFailed')]), { headline: /does not answer/, application: { state: /^$/ } });
  t.match(summarize({ status: null, site: running, uplink: 'connected' }), {
    tone: 'critical',
    application: null,
  });
  for (const [code, { severity }] of Object.entries(catalogue))
    if (severity === 'critical' && code !== 'ApplicationDown')
      t.not(headline([problem(code as ProblemCode)], {}, { nodes: [{}, {}] }), 'Working', code);
});

t.test('summarize shows the cause that people at the site can repair, and not its effects', async (t) => {
  const offline = problem('MachineOffline', { nodes: ['till-2'] });
  const effects = [problem('RouteUnavailable'), problem('DiskFull'), offline];
  t.match(summaryOf(effects, { application: 'down', needsLostMachine: true }), {
    headline: 'The machine till-2 is off.',
    advice: /^Check the power/,
    code: 'MachineOffline',
  });
  t.equal(summaryOf(effects, { application: 'down' }).code, 'ApplicationDown');
  t.match(summaryOf([problem('MachineMissing')]), { tone: 'warning', application: { state: 'running' } });
  t.match(headline([problem('NoQuorum')], {}, { leader: null, nodes: [{}, {}] }, 'noLink'), 'no network');
});

t.test('the way to a new network comes before all else, also on a blank machine', async (t) => {
  const problems = [problem('NoQuorum'), problem('SetUpPageOpen')];
  for (const state of ['member', 'blank'])
    t.match(summaryOf(problems, { application: 'down' }, { self: { state }, nodes: [{}, {}] }, 'noLink'), {
      advice: /join the Wi-Fi network/,
    });
  t.match(summaryOf([problem('NetworkChangeUndone')]), {
    headline: 'Working',
    uplink: /old ones are in use/,
  });
});

t.test('a replacement says that it waits for its data, unless it lacks a network', async (t) => {
  const problems = [problem('ComponentFailing'), problem('AwaitsRestore')];
  for (const application of ['none', 'down', 'running'] as const)
    t.match(summaryOf(problems, { application }), { code: 'AwaitsRestore', headline: /saved data/ });
  t.equal(summaryOf([...problems, problem('SetUpPageOpen')]).code, 'SetUpPageOpen');
});

t.test('no text of a problem reaches the summary', async (t) => {
  const text = 'password=hidden';
  const texts = {
    key: text,
    subject: text,
    title: text,
    advice: text,
    command: text,
    log: text,
    namespace: text,
  };
  for (const code of [...Object.keys(catalogue), text])
    for (const severity of ['critical', 'warning'] as const) {
      const given = { ...problem('Test', { ...texts, severity, isOfUplink: true }), code } as Problem;
      const shown = JSON.stringify(summaryOf([given], {}, { reason: text, warnings: [text] }));
      if (shown.includes('hidden')) t.fail(`${code}: ${shown}`);
    }
  t.notMatch(JSON.stringify(summaryOf([], {}, { refusal: text })), 'hidden');
});

t.test('each text for the people at the site has a headline and a remedy without a command', async (t) => {
  for (const [code, { staff }] of Object.entries(catalogue)) {
    if (staff === undefined) continue;
    const { title, advice } = headed(staff);
    t.ok(title.length <= 80 && advice !== '' && !/trivet |kubectl|`/.test(staff), code);
  }
});

t.test('summarize names a failing uplink and failing backups in their own lines', async (t) => {
  const failing = [problem('ReportNotSent', { isOfUplink: true }), problem('BackupFailed')];
  t.match(summaryOf(failing), {
    headline: 'Working',
    uplink: /cannot be used/,
    backup: /03:00.*backups fail/,
  });
  t.match(summaryOf([problem('SecondUplinkInUse')], { backup: 'off' }), {
    uplink: /second/,
    backup: 'not set up',
  });
});

t.test('uplinkIn tells a missing router from a silent one', async (t) => {
  const route = 'Iface\neth0\t00000000\t010200C0\t0003\t0\t0\t100\t00000000\t0\t0\t0\n';
  const arp = (flags: string) =>
    `IP address\n192.0.2.1        0x1         ${flags}         00:00:00:00:00:00 * eth0\n`;
  const ipv6 = (link: string) => `${'0'.repeat(32)} 00 ${'0'.repeat(32)} 00 00000400 ${link}\n`;
  const of = (given: object) => uplinkIn({ route: '', ipv6_route: ipv6('lo'), arp: '', ...given });
  t.same(
    [{}, { route }, { route, arp: arp('0x2') }, { route, arp: arp('0x0') }, { ipv6_route: ipv6('eth0') }].map(
      of,
    ),
    ['noRouter', 'connected', 'connected', 'silentRouter', 'connected'],
  );
});
