import t from 'tap';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import { healthyReport, makeSite } from '../../../runtime/components/fleet/testing/reports.ts';
import type { SiteEntry } from '../sites/fleet-directory.ts';
import { summarizeFleet } from './fleet-status.ts';
import { formatFleet, formatSite } from './status-text.ts';

const { entry } = makeSite('any');
const silent = { time: Date.now() - 86_400_000 };
const broken = (code: string, subject: string): Partial<Report> => ({
  problems: [{ kind: code, code, subject, severity: 'critical', title: `${subject} is down.`, advice: '' }],
});
const running = (image: string) => ({
  applications: [{ name: 'Deployment shop/till', images: [], running: [image] }],
});

function readingsOf(...groups: readonly (readonly [number, Partial<Report>, Partial<SiteEntry>?])[]) {
  const readings = groups
    .flatMap((group) => Array.from({ length: group[0] }, () => group))
    .map(([, fields, site], index) => ({
      kind: 'read' as const,
      site: { ...entry, name: `shop-${index + 1}`, ...site },
      report: healthyReport(`shop-${index + 1}`, fields),
    }));
  return { readings, nowMilliseconds: Date.now(), warnings: [], clockProblem: null };
}

t.test('silent sites hide no broken one, and equal problems are counted together', async (t) => {
  const status = summarizeFleet(
    readingsOf(
      [42, silent],
      [1, broken('MachineOffline', 'Node node-1')],
      [1, broken('MachineOffline', 'Node node-2')],
      [20, broken('ApplicationDown', 'Deployment shop/till')],
      [1, broken('ApplicationDown', 'Deployment shop/menu')],
    ),
  );
  t.strictSame(
    status.problems.map(({ sites }) => sites.length),
    [20, 2, 1, 42],
  );
  const text = formatFleet(status, { showsAll: false });
  t.equal(text.match(/^shop-\d+ +critical/gm)?.length, 23);
  t.match(text, /^20 +critical +Deployment shop\/till is down. +shop-45, .* and 16 more$/m);
});

t.test('closing excuses only silence, and only until its day', async (t) => {
  const { counts } = summarizeFleet(
    readingsOf(
      [4, silent, { closed: {} }],
      [2, silent, { closed: { until: '2020-04-01' } }],
      [1, broken('ApplicationDown', 'till'), { closed: {} }],
    ),
  );
  t.has(counts, { closed: 4, silent: 2, critical: 1 });
});

t.test('the summary says which sites run which release', async (t) => {
  const published = { published: { revision: 8 } };
  const readings = readingsOf(
    [3, { ...running('example.net/till:1'), configuration: { revision: 7, isApplied: true } }, published],
    [2, { ...running('example.net/till:2'), configuration: { revision: 8, isApplied: true } }, published],
    [1, running('example.net/still:2')],
  );
  const text = formatFleet(summarizeFleet(readings), { showsAll: true, application: 'till' });
  t.match(text, /^Revisions: 8 \(applied at 2 of 5\ssites\)$/m);
  t.match(text, /^Deployment shop\/till: till:1 \(3\ssites\), till:2 /m);
  t.match(text, /^shop-4 .* till:2/m);
  t.strictSame(
    summarizeFleet(readings, { runs: ['till:2'] }).sites.map(({ name }) => name),
    ['shop-4', 'shop-5'],
  );
});

t.test('images have the version that the user has named, and a hash only to tell builds apart', async (t) => {
  const at = (version: string, wanted: string, found = wanted) => {
    const [images, running] = [wanted, found].map((one) => [`trivet.local/web:1-${one.repeat(12)}`]);
    return { applications: [{ name: 'Deployment web', images: images!, running: running!, version }] };
  };
  const readings = readingsOf(
    [4, at('2.1', 'a')],
    [3, at('2.0', 'b')],
    [2, at('2.0', 'c')],
    [1, at('2.1', 'a', 'b')],
  );
  const status = summarizeFleet(readings);
  t.match(
    formatFleet(status, { showsAll: false }),
    /web: web:2.1 \(4\ssites\), web:2.0 \[b{12}\] \(3\ssites\), web:2.0 \[c{12}\] \(2\ssites\), web:1 \(1/,
  );
  t.match(formatSite(status.sites.find(({ name }) => name === 'shop-10')!), 'web: web:2.1 (runs web:1)');
  t.equal(summarizeFleet(readings, { runs: ['web:2.1'] }).sites.length, 4);
});

t.test('formatSite calls a revision on trial neither applied nor not applied', async (t) => {
  const origin = 'fleet revision 8';
  const show = (outcome: string): string => {
    const fields = {
      manifests: [{ name: 'fleet', origin, isApplied: true }],
      releases: [{ origin, outcome }],
      configuration: { revision: 8, isApplied: outcome === 'passed' },
    };
    return formatSite(summarizeFleet(readingsOf([1, fields, { published: { revision: 8 } }])).sites[0]!);
  };
  t.match(show('trial'), /configuration is on trial.*fleet: on trial.*revision 8, on trial/s);
  for (const outcome of ['trial', 'stopped']) t.notMatch(show(outcome), /applied/);
  t.match(show('passed'), /fleet: applied.*revision 8, applied/s);
});

t.test('unconfirmed keys are a warning, and advice about keys is not', async (t) => {
  const pendingOf = ({ name }: SiteEntry) => [
    { severity: name === 'shop-1' ? 'warning' : 'info', text: 'Keys.' } as const,
  ];
  const status = summarizeFleet(readingsOf([3, {}]), { pendingOf });
  t.has(status.counts, { warning: 1, healthy: 2 });
  t.match(formatFleet(status, { showsAll: false }), 'Note for 2 sites: Keys.');
});
