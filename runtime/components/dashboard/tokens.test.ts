import t from 'tap';
import { fakeClock } from '../../testing/fake-clock.ts';
import { type Grant, maxTokens, Tokens } from './tokens.ts';

function grantOf(owner: string): Grant {
  const user = { name: owner, uid: '', groups: [], extra: {} };
  return { user, credential: owner === 'operator' ? null : { owner, isValid: async () => true } };
}

t.test('a user with too many tokens loses their own, and no user ends those of an operator', async (t) => {
  const tokens = new Tokens(fakeClock());
  const add = (owner: string) => tokens.add(grantOf(owner), 1000);
  const [operator, alice] = [add('operator'), add('alice')];
  const many = Array.from({ length: 3 * maxTokens }, () => add('script'));
  t.same(
    many.filter((token) => tokens.find(token)),
    many.slice(1 - maxTokens),
  );
  t.equal(tokens.find(alice)?.user.name, 'alice');
  for (let index = 0; index < 3 * maxTokens; index++) add(`user-${index}`);
  t.equal(tokens.find(operator)?.user.name, 'operator');
});
