import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net, { type AddressInfo, type Server } from 'node:net';
import t, { type Test } from 'tap';
import { fetchFrom } from '../authentication/oidc-provider.ts';
import { makeAuthority, serverUsage } from '../authentication/testing/certificates.ts';
import { askWebhook } from './ask-webhook.ts';

async function portOf(t: Test, server: Server): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}

t.test('providers and webhooks outside of the site are reached through the proxy', async (t) => {
  const authority = await makeAuthority('CN=outside');
  const issue = { hostName: 'outside.example', usages: [serverUsage] };
  const { pem, privateKey } = await authority.issue('CN=server', issue);
  const outside = https.createServer({ cert: pem, key: privateKey }, (_, response) =>
    response.end('{"a":1}'),
  );
  const outsidePort = await portOf(t, outside);
  const seen: string[] = [];
  const proxy = http.createServer().on('connect', (request, client) => {
    seen.push(`${request.url} ${request.headers['proxy-authorization']}`);
    const server = net.connect(outsidePort, '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    client.pipe(server).pipe(client);
    for (const socket of [client, server]) socket.on('error', () => {});
  });
  const before = process.env.HTTPS_PROXY;
  process.env.HTTPS_PROXY = `http://ada:pass%20word@127.0.0.1:${await portOf(t, proxy)}`;
  t.teardown(() => {
    if (before === undefined) delete process.env.HTTPS_PROXY;
    else process.env.HTTPS_PROXY = before;
  });
  const fetch = fetchFrom({ issuer: 'https://outside.example', ca: authority.pem });
  t.same(await fetch('https://outside.example/keys'), { a: 1 });
  const address = {
    url: 'https://outside.example:8443/check',
    caBundle: Buffer.from(authority.pem).toString('base64'),
  };
  const noService = async (): Promise<never> => Promise.reject(new Error('no service was named'));
  t.same(await askWebhook(address, noService, {}, { timeoutSeconds: 5, maxBytes: 1_000 }), { a: 1 });
  const credentials = `Basic ${Buffer.from('ada:pass word').toString('base64')}`;
  t.same(seen, [`outside.example:443 ${credentials}`, `outside.example:8443 ${credentials}`]);
});
