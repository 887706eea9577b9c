/** Opens the API on a real port with a real store, and clients for HTTP/1.1 and HTTP/2. */
import { generateKeyPairSync } from 'node:crypto';
import http2 from 'node:http2';
import https from 'node:https';
import type { Test } from 'tap';
import {
  createCertificateAuthority,
  issueNodeCertificate,
} from '../../../../cluster/certificates/certificates.ts';
import type { Store } from '../../../../datastore/store.ts';
import { openSoloStore } from '../../../../datastore/testing/solo-store.ts';
import type { NodeId } from '../../../../raft/types.ts';
import { allowMasters } from '../../authorization/authorizer.ts';
import { webhookCaller } from '../../custom-resources/conversion/call-webhook.ts';
import { openCustomKinds } from '../../custom-resources/custom-kinds.ts';
import { settleDefinitions } from '../../custom-resources/settle-definitions.ts';
import { noAdmission } from '../../handlers/admission.ts';
import { realDependencies } from '../../handlers/dependencies.ts';
import { type Kinds, openKinds } from '../../handlers/kinds.ts';
import { registry } from '../../handlers/testing/open-kind.ts';
import { convertStored } from '../../kinds/convert.ts';
import { strategyOf } from '../../kinds/strategies.ts';
import { builtInGroupVersions } from '../../resources/built-in.ts';
import { type ApiServerOptions, apiServer } from '../api-server.ts';
import { openListener } from '../listener.ts';

const clusterId = '0011223344556677';

async function makeCertificate() {
  const authority = await createCertificateAuthority('test', clusterId);
  const { publicKey, privateKey } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const nodeId = 'aaaaaaaaaaaaaaaa' as NodeId;
  const certificate = await issueNodeCertificate(authority, { clusterId, nodeId }, publicKey, 0);
  return { privateKey, certificate, caCertificate: authority.certificate };
}

interface Reply {
  readonly code: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
  readonly bytes: Buffer;
}

/**
 * @param more replaces options; by default every user may do everything
 * @param withStore returns further options that need the store
 */
export async function openServer(
  t: Test,
  more: Partial<ApiServerOptions> = {},
  withStore: (store: Store, kinds: Kinds) => Partial<ApiServerOptions> = () => ({}),
) {
  const store = more.store ?? (await openSoloStore(t, t.testdir(), { compactEvery: 1_000_000 })).store;
  const faults: unknown[] = [];
  const builtIn = openKinds({
    registry,
    store,
    groupVersions: builtInGroupVersions(),
    strategyOf,
    convert: convertStored,
  });
  // Tests have no services, so webhooks must have a URL.
  const callWebhook = webhookCaller(async (_, name) => {
    throw new Error(`service ${JSON.stringify(name)} not found`);
  });
  const kinds = openCustomKinds({ registry, store, builtIn, callWebhook });
  const settling = settleDefinitions({
    kinds,
    dependencies: realDependencies,
    onFault: (error) => faults.push(error),
  });
  const user = { name: 'me', uid: '', groups: ['system:masters'], extra: {} };
  const certificate = await makeCertificate();
  const server = apiServer({
    registry,
    store,
    kinds,
    dependencies: realDependencies,
    random: () => 0,
    health: [{ name: 'ping', readinessOnly: false, run: async () => {} }],
    special: {},
    documents: () => [],
    version: { major: '1', minor: '36', gitVersion: 'v1.36.4' },
    ownAddress: () => '192.0.2.1:6443',
    around: (asked, run) => run(asked.request),
    onFault: (error) => faults.push(error),
    access: {
      authenticate: async () => ({ kind: 'user', user, audiences: [] }),
      authorizer: async () => allowMasters,
      admission: () => noAdmission,
    },
    ...more,
    ...withStore(store, kinds),
  });
  const listener = await openListener({
    address: '127.0.0.1',
    port: 0,
    certificate,
    handle: server.handle,
    upgrades: server.upgrades,
  });
  t.teardown(async () => {
    await listener.close();
    await settling.close();
    kinds.close();
  });
  return {
    store,
    kinds,
    registry,
    certificate,
    faults,
    listener,
    server,
    ...clientOf(t, listener.port, certificate.caCertificate),
  };
}

function clientOf(t: Test, port: number, ca: string) {
  const agent = new https.Agent({ keepAlive: true, ca, checkServerIdentity: () => undefined });
  t.teardown(() => agent.destroy());
  const open = (method: string, path: string, headers: Record<string, string | string[]> = {}) =>
    https.request({ host: '127.0.0.1', port, method, path, headers, agent });
  const ask = (
    method: string,
    path: string,
    { body, headers = {} }: { body?: unknown; headers?: Record<string, string | string[]> } = {},
  ): Promise<Reply> =>
    new Promise((resolve, reject) => {
      const bytes =
        body === undefined
          ? ''
          : typeof body === 'string' || body instanceof Uint8Array
            ? body
            : JSON.stringify(body);
      // Without Content-Length, Node.js sends the body of a DELETE unframed, so the server does not see it as
      // a body.
      const length = { 'content-length': String(Buffer.byteLength(bytes)) };
      const request = open(method, path, { ...length, ...headers });
      request.once('error', reject);
      request.once('response', (response) => {
        const pieces: Buffer[] = [];
        response.on('data', (piece: Buffer) => pieces.push(piece));
        response.once('error', reject);
        response.once('end', () => {
          const received = Buffer.concat(pieces);
          resolve({
            code: response.statusCode ?? 0,
            headers: response.headers,
            text: received.toString(),
            bytes: received,
          });
        });
      });
      request.end(bytes);
    });
  const connect2 = () => {
    const session = http2.connect(`https://127.0.0.1:${port}`, { ca, checkServerIdentity: () => undefined });
    session.on('error', () => {});
    t.teardown(() => session.destroy());
    return session;
  };
  return { ask, open, connect2 };
}
