import t from 'tap';
import type { NodeId } from '../../raft/types.ts';
import { objectToForce } from './removal.ts';

t.test(
  'objectToForce refuses to remove a voter at once if the online voters would no longer form a quorum',
  async (t) => {
    const [a, b, c, d] = ['a', 'b', 'c', 'd'] as NodeId[];
    const status = { configuration: { voters: [a!, b!, c!], outgoing: [], learners: [d!] } };
    const online =
      (...ids: string[]) =>
      (id: NodeId) =>
        ids.includes(id);
    t.equal(objectToForce(status, c!, online('a', 'b', 'c')), null);
    t.match(objectToForce(status, c!, online('a', 'c')), /1 of 3 voters would be online, and 2 are needed/);
    t.equal(
      objectToForce(status, d!, online('a', 'b')),
      null,
      'a node that does not vote can always be removed',
    );
    const joint = { configuration: { voters: [a!], outgoing: [a!, b!, c!], learners: [] } };
    t.match(
      objectToForce(joint, c!, online('a', 'c')),
      /1 of 3/,
      'during a change of voters, the outgoing voters need a quorum too',
    );
  },
);
