import { execFileSync } from 'node:child_process';
import t from 'tap';
import { isInstalled } from '../../base/process/is-installed.ts';
import { developmentKeys } from './development-keys.ts';
import { withModuleSignature } from './module-signature.ts';
import { reuseSignatures } from './reuse-signatures.ts';
import { signerOf } from './signer.ts';

const keys = await developmentKeys();
const signer = signerOf(keys);
const module = Buffer.from('a module');

t.test(
  'OpenSSL verifies the signature of a module',
  { skip: !isInstalled('openssl') && 'needs openssl' },
  async (t) => {
    const signed = withModuleSignature(module, signer.signModule(module));
    const trailer = signed.subarray(-40);
    t.equal(trailer.toString('latin1', 0, 8), '\0\0\x02\0\0\0\0\0');
    t.equal(trailer.toString('latin1', 12), '~Module signature appended~\n');
    const signature = signed.subarray(-40 - trailer.readUInt32BE(8), -40);
    const cwd = t.testdir({ module, signature, 'db.crt': keys.secureBoot.db.certificate.toString() });
    const words =
      'cms -verify -binary -inform DER -in signature -content module -CAfile db.crt -no_check_time';
    t.equal(
      String(execFileSync('openssl', [...words.split(' '), '-purpose', 'any'], { cwd, stdio: 'pipe' })),
      'a module',
    );
  },
);

t.test('a rebuild finds the signature of an unchanged module only', async (t) => {
  const moduleSignatures = [signer.signModule(Buffer.from('another')), signer.signModule(module)];
  const { signModule } = reuseSignatures({ ...signer, programs: [], fileSignatures: [], moduleSignatures });
  t.equal(signModule(module), moduleSignatures[1]);
  t.equal(signModule(Buffer.from('changed')).length, 0);
});
