import t from 'tap';
import { isForwarded } from './forwarded-port.ts';

t.test('isForwarded tells a tunnel from a command on a node, and from a remote site', async (t) => {
  const check = (host: string, port: number, own: string) =>
    isForwarded({ host, port }, ['192.0.2.11:7000'], () => [own]);
  t.ok(check('127.0.0.1', 7000, '192.0.2.99'));
  t.ok(check('localhost', 40_000, '192.0.2.11'), 'the computer may have the same address as an inner node');
  t.notOk(check('127.0.0.1', 7000, '192.0.2.11'));
  t.notOk(check('192.0.2.11', 7000, '192.0.2.99'));
});
