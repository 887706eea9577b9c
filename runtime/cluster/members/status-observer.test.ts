import t from 'tap';
import { protocol } from '../../base/protocol.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { bytesOf, keyOf } from '../own-records.ts';
import { putMark } from '../previous-records.ts';
import type { Liveness } from './liveness.ts';
import { ReportBook, reportSchema } from './reports.ts';
import { RoleObserver } from './role-observer.ts';
import { memberRecord, readRoster } from './roster.ts';
import { StatusObserver } from './status-observer.ts';

t.test('a member whose protocol is too old is named with its step, and may not hold data', async (t) => {
  const facts = { own: { protocol }, previous: { knowsKubeconfigs: true }, late: { team: 'of 0.4.0' } };
  const book = new ReportBook();
  const members = Object.entries(facts).map(([name, more], index) => {
    const id = String(index).repeat(16) as NodeId;
    book.receive(id, reportSchema.parse({ name, version: '7', port: 1, appliedIndex: 0, ...more }), 'x:1', 0);
    return { id, name, address: 'x:1', version: '7', failureDomain: null, weight: 0, spareOnly: false };
  });
  const identity = members[0]!;
  const items = ({ key }: { readonly key: Uint8Array }) =>
    Buffer.from(key).equals(keyOf(memberRecord))
      ? members.map((one) => ({ value: bytesOf(memberRecord, one) }))
      : [];
  let hasMark = false;
  const get = (key: Uint8Array) => (hasMark && Buffer.from(key).equals(putMark.key) ? putMark : null);
  const configuration = { voters: [identity.id], outgoing: [], learners: [] };
  const context = {
    identity,
    settings: { now: { roles: { voters: 3, standbys: 0 } } },
    replica: {
      machine: { view: { get, number: () => 1, items } },
      status: () => ({ role: 'leader', leader: identity.id, commit: 0, configuration }),
    },
  } as unknown as MemberContext;
  const liveness = {
    isOnline: () => true,
    isAwaited: () => false,
    isJoining: () => false,
  } as unknown as Liveness;
  const observer = new RoleObserver(context, () => book.get(identity.id)!.report, book, liveness);
  t.equal(observer.candidates().length, 3, 'in a site that was never updated, all keep their seats');
  hasMark = true;
  t.strictSame(
    observer.candidates().map(({ name }) => name),
    ['own', 'previous'],
  );
  const roster = () => readRoster(context.replica.machine.view);
  const status = new StatusObserver(context, { book, liveness, observer, roster }).status({
    ofNode: [],
    ofLeader: () => [],
  });
  const outdated = status.problems?.filter(({ code }) => code === 'MemberOutdated');
  t.equal(outdated?.length, 1);
  t.match(outdated, [{ subject: 'Node late', advice: 'Update it to Trivet 0.5.0 first.' }]);
});
