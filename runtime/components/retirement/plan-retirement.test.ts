import t from 'tap';
import { formatSightings, parseSightings } from '../problems/sightings.ts';
import type { VolumeView } from '../volumes/volume-view.ts';
import {
  judgeMember,
  planRetirement,
  type SiteLook,
  type SiteRecord,
  volumesKeeping,
} from './plan-retirement.ts';

/**
 * Each phase is minutes and members: a capital letter is online, a small one offline, and `!` marks a dead
 * voter. The leader changes every ten minutes. Returns the members that are due at the end.
 */
function dueAfter(...phases: readonly (readonly [minutes: number, members: string])[]): string {
  let plan: ReturnType<typeof planRetirement> | null = null;
  for (const [minutes, members] of phases) {
    const nodes = members.split(' ').map((word): SiteLook['nodes'][number] => {
      const name = word.toLowerCase().replace('!', '');
      return { id: name, name, online: /[A-Z]/.test(word), role: word === name ? 'standby' : 'voter' };
    });
    for (let minute = 1; minute <= minutes; minute += 1) {
      let record: SiteRecord | null = plan?.record ?? null;
      if (record && minute % 10 === 0)
        record = { ...record, sightings: parseSightings(formatSightings(record.sightings)) };
      plan = planRetirement(record, {
        nodes,
        expected: 3,
        retireSeconds: 1_800,
        elapsedSeconds: 60,
        wallNow: 0,
      });
    }
  }
  return plan?.due.map(({ name }) => name).join(' ') ?? '';
}

t.test('planRetirement retires only a member that another machine has replaced', async (t) => {
  t.equal(dueAfter([9, 'A B C'], [45, 'A B c D']), 'c', 'also when leaders change');
  t.equal(dueAfter([9, 'A B C'], [25, 'A B c D']), '', 'not too early');
  t.equal(dueAfter([9, 'A B C'], [900, 'A B c!'], [1, 'A B c D']), 'c');
  t.equal(dueAfter([9, 'A B C'], [900, 'A B c! D']), '', 'a voter hands over its seat first');
  t.equal(dueAfter([9, 'A B C'], [3, 'A B C D'], [45, 'A B c D']), 'c', 'the new machine may come first');
  t.equal(dueAfter([9, 'A B C'], [9, 'A B C D'], [900, 'A B c D']), '', 'a grown site keeps its alert');
  t.equal(dueAfter([9, 'A B C D E'], [900, 'A B C d e F']), '', 'one machine does not replace two');
  t.equal(dueAfter([1, 'A'], [900, 'A b']), '', 'a site that is forming has its expected size');
  t.equal(dueAfter([900, 'A B c D']), '', 'nothing is guessed without a record');
  t.equal(dueAfter([9, 'A B C D'], [1, 'A B C'], [45, 'A B c E']), 'c', 'a removal makes the site smaller');
});

t.test('a dead member stays for a claim that a new machine with its name has not found', async (t) => {
  const lost: VolumeView = {
    namespace: 'shop',
    name: 'data',
    volume: 'one',
    node: 'c',
    sizeBytes: 1,
    storageClass: '',
    users: [],
    state: { tone: 'critical', text: 'Lost' },
    advice: '',
    copies: [],
  };
  t.strictSame(volumesKeeping('c', [{ id: 'new', name: 'c', online: true, role: 'voter' }], [lost]), [
    'shop/data',
  ]);
});

t.test('a dead member stays for a CSI disk, even if no other node can take it yet', async (t) => {
  const disk = { node: 'c', title: 'shop/data', namespace: 'shop', canMove: false };
  t.strictSame(judgeMember('c', [], [disk]), { mayRetire: false, titles: ['shop/data'] });
  t.strictSame(judgeMember('c', [], [{ ...disk, canMove: true }]), { mayRetire: false, titles: [] });
  t.strictSame(judgeMember('c', ['shop/logs'], []), { mayRetire: false, titles: ['shop/logs'] });
  t.strictSame(judgeMember('b', [], [disk]), { mayRetire: true, titles: [] });
});
