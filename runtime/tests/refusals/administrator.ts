/** Makes a self-signed client certificate of the group system:masters. */
import { execFileSync } from 'node:child_process';
import { splitBundle } from '../../peers/trust.ts';

export function makeAdministrator(): { readonly cert: string; readonly key: string } {
  const words = 'req -x509 -newkey rsa:2048 -nodes -subj /O=system:masters/CN=root -keyout -';
  const key = execFileSync('openssl', words.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  return { cert: splitBundle(key).join(''), key };
}
