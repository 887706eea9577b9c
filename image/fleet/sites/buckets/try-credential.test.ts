import t, { type Test } from 'tap';
import { Bucket, locationSchema } from '../../../../runtime/components/bucket/bucket.ts';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import { pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { tryCredential } from './try-credential.ts';

const requestPath = pathOf('request', 'oslo');

/** A server cannot tell credentials apart, so a second one stands for a site without rights. */
async function openBucket(t: Test) {
  const [server, ofSite] = [await servePuts(t), await servePuts(t)];
  server.isListing = true;
  ofSite.refuse = () => 403;
  const bucket = locationSchema.parse({ address: ofSite.address });
  const key = { name: 'oslo', bucket, credential: { id: 'oslo', secret: 'secret' } };
  const own = new Bucket(locationSchema.parse({ address: server.address }), null);
  return { server, check: () => tryCredential(key, own) };
}

for (const [index, moment] of ['writes', 'deletes'].entries())
  t.test(`tryCredential keeps a request that arrives before it ${moment} its placeholder`, async (t) => {
    const { server, check } = await openBucket(t);
    let reads = 0;
    // The server has already read the file for its answer.
    server.refuse = (method, path) => {
      if (method !== 'GET' || path !== requestPath) return null;
      if (reads === index) server.files.set(path, Buffer.from('restart'));
      reads += 1;
      return null;
    };
    t.equal((await check()).failure, null);
    t.strictSame([...server.files.keys()], [requestPath]);
    t.equal(String(server.files.get(requestPath)), 'restart');
  });

for (const conditions of ['obeyed', 'ignored', 'refused', 'unquoted'] as const)
  t.test(`tryCredential leaves no placeholder if conditions are ${conditions}`, async (t) => {
    const { server, check } = await openBucket(t);
    server.conditions = conditions;
    t.equal((await check()).failure, null);
    t.equal(server.files.size, 0);
  });
