/**
 * Two machines and a witness with 256 MiB keep a replicated volume, and a page on it, through the loss of
 * each machine and of each link. `image/local/up/witness.long.test.ts` adds the ingress and its floating
 * address.
 */
import t from 'tap';
import { withNodes } from '../../image/local/up/testing/up-cluster.ts';
import { untilWhole } from '../../runtime/admin/testing/cluster-waits.ts';
import { OutageMeter } from '../../runtime/testing/outage.ts';
import { until } from '../../runtime/testing/until.ts';
import { checkHistory, countAcknowledged } from './history.ts';
import type { LabMachine } from './lab/lab-machine.ts';
import { linksBetween } from './lab/lab-switch.ts';
import { withStorage } from './with-storage.ts';
import { Writers } from './writers.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

/** Only the first pod writes the page, so every later one must find it on the volume. */
const servePage = '[ -e /outside/$POD/1 ] || { echo open >/data/index.html; sync; }; httpd -p 8080 -h /data';
/** Each fault lasts until this many further records are acknowledged. */
const recordsInFault = 50;

t.test('two machines and a witness lose no record', { ...withNodes, timeout }, (t) =>
  withStorage({ keep: false, hasWitness: true }, async (lab) => {
    const [one, two, witness] = lab.machines as [LabMachine, LabMachine, LabMachine];
    const writers = new Writers(lab, 1);
    const history = () => writers.historyOf('writer-0');
    const visit = async () =>
      (await Promise.any([one, two].map(({ address }) => lab.visit(`http://${address}:8080/`)))) === 'open';
    const untilRecovered = async () => {
      await lab.untilAnswering();
      const [record] = await writers.untilComplete();
      const { leader } = await untilWhole(lab.cluster, { accepts: (_, leading) => leading !== witness });
      const [writer, copy] = record?.writer === one.name ? [one, two] : [two, one];
      return { writer, copy, leader, follower: leader === one ? two : one };
    };
    const survive = async (name: string, pod: 'moves' | 'stays', cause: () => Promise<void>) => {
      const starts = history().length;
      let count = 0;
      using page = new OutageMeter(visit);
      using writes = new OutageMeter(async () => {
        const before = count;
        count = countAcknowledged(history());
        return count > before;
      });
      writers.hurry(true);
      await writers.untilWriting();
      await cause();
      writers.hurry(false);
      if (pod === 'moves') await writers.untilMoved('writer-0', site.writer.name);
      const goal = countAcknowledged(history()) + recordsInFault;
      await until('the pod writes and serves during the fault', () => count >= goal && page.streak > 10, 180);
      await lab.breakLinks([]);
      for (const machine of lab.machines) machine.powerOn();
      site = await untilRecovered();
      const outage = `writes paused ${writes.text}, the page ${page.text}`;
      t.equal(history().length - starts, Number(pod === 'moves'), `${name}: the pod ${pod}; ${outage}`);
    };
    const split = (a: LabMachine, b: LabMachine) => lab.breakLinks(linksBetween(a.name, [b.name]));

    await writers.start('replicated', undefined, servePage);
    await writers.untilWriting();
    let site = await untilRecovered();
    t.comment(await lab.trivet(['status']));

    await survive('the writer is lost', 'moves', () => site.writer.cutPower());
    await survive('the witness is lost', 'stays', () => witness.cutPower());
    await survive('no link between leader and witness', 'stays', () => split(site.leader, witness));
    await survive('no link between follower and witness', 'stays', () => split(site.follower, witness));
    await survive('the other copy is lost', 'stays', () => site.copy.cutPower());
    t.equal(site.leader.name, site.writer.name);
    await survive('no link between the machines, the writer leads', 'stays', () => split(one, two));
    while (site.leader === site.writer) {
      await site.leader.run(
        'pid=$(cat /run/agent.pid); kill $pid; while [ -e /proc/$pid ]; do sleep 1; done',
      );
      site = await untilRecovered();
    }
    await survive('no link between the machines, the other leads', 'moves', () => split(one, two));

    // A new pod reads the records of the last one.
    await lab.kubectl(['delete', 'pod', 'writer-0']);
    await writers.untilWriting();
    t.strictSame(checkHistory(history()), [], `${countAcknowledged(history())} records are kept`);
    t.equal(
      await witness.run('ls /var/lib/trivet/pods/replicas 2>/dev/null; grep oom_kill /proc/vmstat'),
      'oom_kill 0',
    );
    t.comment(
      await witness.run('head -3 /proc/meminfo; grep -E "VmHWM|Rss" /proc/$(cat /run/agent.pid)/status'),
    );
  }),
);
