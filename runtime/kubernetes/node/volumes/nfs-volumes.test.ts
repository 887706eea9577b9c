/** Checks what the helper is asked. The scenario `one-machine/volumes.long.test.ts` has a real server. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import t from 'tap';
import { type AskHelper, HelperError } from '../../../base/helper.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { podPathsOf } from '../pods/paths.ts';
import { kernelOptions, readNfsOptions } from './nfs-options.ts';
import { provideNfs } from './nfs-volumes.ts';

t.test('options of mount.nfs become those of the kernel', async (t) => {
  const options = readNfsOptions(['defaults, hard', 'nfsvers=3', 'noatime,_netdev,timeo=50']);
  t.same(options.versions, ['3']);
  t.equal(
    kernelOptions(options, '3', '::1'),
    'vers=3,proto=tcp6,nolock,mountproto=tcp6,hard,timeo=50,addr=::1',
  );
  t.same(readNfsOptions(['vers=4', 'minorversion=1']), { versions: ['4.1'], port: null, others: [] });
  for (const option of ['nfsvers=2', 'port=x', 'port=70000', 'sec=krb5p', 'proto=udp'])
    t.throws(() => readNfsOptions([option]), /the mount option/, option);
});

t.test('provideNfs finds a version, and explains failures', async (t) => {
  const listener = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  const paths = podPathsOf({ pods: '/p', logs: '/l', kubelet: '/k' }, { metadata: { uid: 'u' } });
  const find = async ({ name }: { name: string }) =>
    name === 'nas' ? { spec: { clusterIPs: ['127.0.0.1'] } } : null;
  const mountWith = async (
    { option = '', ...fields }: { server: string; option?: string; readOnly?: boolean },
    errors: readonly string[],
  ) => {
    const tried: string[] = [];
    const ask: AskHelper = async (request) => {
      const code = request.operation === 'mountNfs' && errors[tried.push(request.options) - 1];
      if (code) throw new HelperError(code, code);
      return {};
    };
    const volume = {
      name: 'v',
      ...fields,
      path: '/a',
      mountOptions: [`port=${port},mountport=${port}`, option],
    };
    await provideNfs({ paths, ask, api: { find } as unknown as ApiClient }, volume);
    return tried.at(-1);
  };
  const mount = (server: string, ...errors: readonly string[]) => mountWith({ server }, errors);
  const old = 'EPROTONOSUPPORT';
  t.match(await mount('nas.d.svc.cluster.local'), /^vers=4.2,.*addr=127.0.0.1$/);
  const server = '127.0.0.1';
  await t.rejects(mount(server, old, old, old), /Enable version 4.*"nolock"/, 'locks never fail silently');
  await t.rejects(mount(server, old, old, 'ENOENT'), /does not export this path.*"nolock"/);
  await t.rejects(mountWith({ server, option: 'nfsvers=3' }, []), /"nolock"/);
  for (const choice of [{ option: 'nolock' }, { option: 'ro' }, { readOnly: true }])
    t.match(await mountWith({ server, ...choice }, [old, old, 'ENOENT']), /^vers=3,/);
  await t.rejects(mount('127.0.0.1', old, 'EACCES', 'EACCES', old), /refuses this node/);
  await t.rejects(mount('127.0.0.1', 'ECONNRESET'), /has not answered/);
  await t.rejects(mount('typo.d.svc'), /cannot resolve/);
  await once(listener.close(), 'close');
  await t.rejects(mount('127.0.0.1'), /does not answer at port/);
});
