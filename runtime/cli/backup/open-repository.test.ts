import t from 'tap';
import { sealForOperator } from '../../cluster/backup/operator-copies.ts';
import { provideOperatorKey } from '../../cluster/operator/operator-key.ts';
import { Input } from '../words/command.ts';
import { openCopies, readOption, readSecret } from './open-repository.ts';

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

t.test('a byte-order mark is left out of saved text, and a passphrase is read as before', async (t) => {
  const folder = t.testdir({ utf8: '\ufeffwords\r\n', utf16: Buffer.from('\ufeffwords\r\n', 'utf16le') });
  const input = new Input([], { utf8: `${folder}/utf8`, utf16: `${folder}/utf16` });
  t.equal(readOption(input, 'utf8'), 'words');
  t.equal(readOption(input, 'utf16'), 'words');
  t.equal(readSecret(input, 'utf8'), 'words');
  t.equal(readSecret(input, 'utf16'), '\ufffd\ufffdw\0o\0r\0d\0s\0\r\0\n\0');
});
