import t from 'tap';
import { sealForOperator } from '../../cluster/backup/operator-copies.ts';
import { provideOperatorKey } from '../../cluster/operator/operator-key.ts';
import { Input } from '../words/command.ts';
import { openCopies } from './open-repository.ts';

t.test('openCopies uses the key of the connection, which TRIVET_KEYS can name', async (t) => {
  const folder = t.testdir();
  const copies = ['variable', 'option'].map((name) =>
    sealForOperator(name, provideOperatorKey(`${folder}/${name}`).publicKey),
  );
  Object.assign(process.env, {
    TRIVET_SERVER: '127.0.0.1:1',
    TRIVET_KEYS: `${folder}/variable`,
    XDG_CONFIG_HOME: folder,
  });
  t.equal(openCopies(copies, new Input([], {})), 'variable');
  t.equal(openCopies(copies, new Input([], { keys: `${folder}/option` })), 'option');
});
