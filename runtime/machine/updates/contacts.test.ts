import t from 'tap';
import { contactsToKeep, noContacts } from './contacts.ts';

t.test('contactsToKeep keeps what has answered once, and the router only if it is alone', async (t) => {
  t.strictSame(contactsToKeep(noContacts), []);
  t.strictSame(contactsToKeep({ source: false, router: true }), ['router']);
  t.strictSame(contactsToKeep({ ...noContacts, peer: true }, { source: true, router: true }), [
    'peer',
    'source',
  ]);
});
