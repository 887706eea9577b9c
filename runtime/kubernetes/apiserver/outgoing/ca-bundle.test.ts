/** Checks which certificates in a `caBundle` make a webhook or an aggregated API server trusted. */
import https from 'node:https';
import t from 'tap';
import { listen } from '../../../base/http/testing/servers.ts';
import { openServiceCaller } from '../aggregation/service-caller.ts';
import {
  clientUsage,
  type Issued,
  makeAuthority,
  serverUsage,
} from '../authentication/testing/certificates.ts';
import { askWebhook } from './ask-webhook.ts';

const root = await makeAuthority('CN=root');
const intermediate = await root.issue('CN=intermediate', { isAuthority: true });
const names = { hostName: 'hook.d.svc', usages: [serverUsage] };
const own = await intermediate.issue('CN=hook', names);
const sibling = await intermediate.issue('CN=hook', names);
const server = https.createServer({ key: own.privateKey, cert: own.pem }, (_, answer) => answer.end('{}'));
const port = await listen(t, server);
const resolve = async () => ({ host: '127.0.0.1', port });

function callWebhook(bundle: string, name: string): Promise<unknown> {
  const address = { service: { namespace: 'd', name }, caBundle: btoa(bundle) };
  return askWebhook(address, resolve, {}, { timeoutSeconds: 30, maxBytes: 100 });
}

async function callAggregated(authorities: string, name: string): Promise<unknown> {
  const identity = () => ({ certificate: sibling.pem, privateKey: sibling.privateKey });
  const caller = openServiceCaller({ resolve, identity });
  const api = { group: 'g.example.com', version: 'v1', groupPriority: 1, versionPriority: 1 };
  const service = {
    namespace: 'd',
    name,
    port: 443,
    authorities,
    skipsVerification: false,
    isAvailable: true,
  };
  const user = { name: 'me', uid: '', groups: [], extra: {} };
  const request = { method: 'GET', path: '/', user, signal: new AbortController().signal };
  return await caller.call({ ...api, ...service }, request).finally(() => caller.close());
}

for (const call of [callWebhook, callAggregated])
  t.test(`${call.name} trusts each certificate of the bundle, also if it is not self-signed`, async (t) => {
    await t.resolves(call(own.pem, 'hook'), 'the server’s own certificate');
    await t.resolves(call(intermediate.pem, 'hook'), 'an intermediate CA without its root');
    const untrusted = { message: /unable to (verify the first|get local issuer) certificate$/ };
    await t.rejects(call(sibling.pem, 'hook'), untrusted, 'another certificate with the same names');
    await t.rejects(call(root.pem, 'hook'), untrusted, 'a root, if the server sends no chain to it');
    await t.rejects(call(own.pem, 'other'), /altnames/, 'the name must still match');
  });

t.test('a webhook’s certificate may have the subject of its CA, as those of Knative have', async (t) => {
  const subject = 'CN=hook.d.svc';
  const authority = await makeAuthority(subject);
  const good = await authority.issue(subject, names);
  const counts = { connections: 0, requests: 0 };
  server.on('connection', () => counts.connections++).on('request', () => counts.requests++);
  const call = ({ privateKey: key, pem: cert }: Issued, bundle = authority.pem, name = 'hook') => {
    server.setSecureContext({ key, cert });
    return callWebhook(bundle, name);
  };
  await t.resolves(call(good));
  await t.resolves(call(good));
  t.strictSame(counts, { connections: 3, requests: 2 }, 'only the first call needs two handshakes');
  const stranger = await makeAuthority(subject);
  await t.rejects(call(await stranger.issue(subject, names)), /self-signed/, 'another CA with that subject');
  await t.rejects(call(good, authority.pem, 'other'), /altnames/);
  const past = { validFrom: new Date(0), validTo: new Date(1e6) };
  await t.rejects(call(await authority.issue(subject, { ...names, ...past })), /expired/);
  const expired = await root.issue(subject, { isAuthority: true, ...past });
  await t.rejects(call(await expired.issue(subject, names), expired.pem), /expired/, 'an expired CA');
  await t.rejects(call(await authority.issue(subject, { ...names, usages: [clientUsage] })), /purpose/);
  await t.rejects(call(await good.issue(subject, names), good.pem), /self-signed/, 'an issuer that is no CA');
  t.equal(counts.requests, 2, 'an untrusted server gets no request');
});
