import t from 'tap';
import { candidateIdentity, isLostHolder } from './candidate-identity.ts';

t.test('isLostHolder recognizes ended processes of this node, and processes of lost members', async (t) => {
  const own = candidateIdentity('n1', 'second');
  const members = [
    { id: 'n1', name: 'a', isOnline: true },
    { id: 'n2', name: 'b', isOnline: true },
    { id: 'n3', name: 'c', isOnline: false },
  ];
  const isLost = (id: string, uid: string): boolean => isLostHolder(candidateIdentity(id, uid), own, members);
  t.equal(isLost('n1', 'first'), true);
  t.equal(isLost('n1', 'second'), false);
  t.equal(isLost('n2', 'x'), false);
  t.equal(isLost('n3', 'x'), true);
  t.equal(isLost('n4', 'x'), false, 'an unknown node is not lost, because it may be a new member');
  t.equal(
    isLostHolder(candidateIdentity('n3', 'x'), own, null),
    false,
    'no holder is lost while the members are unknown',
  );
});
