/**
 * Runs Debian's NFS-Ganesha on the host's loopback. It exports one directory as `/share`, with NFS 4.0 and
 * 4.1.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { debianFiles } from '../../../image/builder/packages/testing/debian-programs.ts';
import { hostArchitecture } from '../../../image/builder/tools/tools.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { freePorts } from '../../../runtime/testing/free-ports.ts';

export interface NfsServer {
  readonly port: number;
  readonly share: string;
  readonly process: ChildProcess;
}

/** Needs root, because the server opens files by their handles. */
export async function startNfsServer(t: Test, directory: string): Promise<NfsServer> {
  const root = await debianFiles('nfs-ganesha', 'nfs-ganesha-vfs');
  const libraries = path.join(root, 'usr/lib', hostArchitecture.multiarch);
  const at = (name: string) => path.join(directory, `nfs-${name}`);
  const [port = 0] = await freePorts(1);
  mkdirSync(at('share'));
  // With a plain IPv4 address, this version can listen on all addresses.
  writeFileSync(
    at('config'),
    `NFS_CORE_PARAM { Bind_Addr = ::ffff:127.0.0.1; NFS_Port = ${port}; Protocols = 4; Enable_UDP = false;
      Enable_NLM = false; Enable_RQUOTA = false; Plugins_Dir = "${libraries}/ganesha";
      allow_set_io_flusher_fail = true; }
    NFS_KRB5 { Active_krb5 = false; CCacheDir = "${at('tickets')}"; }
    NFSv4 { Graceless = true; Minor_Versions = 0, 1; Only_Numeric_Owners = true; UseGetpwnam = true;
      RecoveryRoot = "${at('state')}"; }
    EXPORT { Export_Id = 1; Path = "${at('share')}"; Pseudo = /share; Access_Type = RW; Squash = None;
      SecType = sys; FSAL { Name = VFS; } }\n`,
  );
  const loader = [path.join(libraries, path.basename(hostArchitecture.loader)), '--library-path'];
  const program = [...loader, `${libraries}:${root}/usr/lib/ganesha`, `${root}/usr/bin/ganesha.nfsd`];
  const files = ['-f', at('config'), '-L', at('log'), '-p', at('pid')];
  const server = spawn('setpriv', ['--pdeathsig', 'KILL', ...program, '-F', ...files], {
    stdio: ['ignore', 'ignore', 'inherit'],
    // Keep the server away from the host's message bus.
    env: { PATH: process.env.PATH, DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${at('no-bus')}` },
  });
  t.teardown(() => void server.kill('SIGKILL'));
  const report = () => (existsSync(at('log')) ? readFileSync(at('log'), 'utf8') : '');
  await waitUntil(
    { what: 'the NFS server runs', limitSeconds: 30, report },
    async () => report().includes('NFS SERVER INITIALIZED') || null,
  );
  return { port, share: at('share'), process: server };
}
