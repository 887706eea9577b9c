/**
 * Registers the plugins that put a socket into `plugins_registry`, instead of calling `kubelet.sock`.
 * (pkg/kubelet/pluginmanager)
 */
import { lstatSync, readdirSync, watch } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../base/message-of.ts';
import { GrpcSocket } from '../engine/grpc-socket.ts';
import { methods } from './plugin-api.ts';
import type { RegistrationOptions } from './registration-server.ts';

const limitMilliseconds = 10_000;

export function watchRegistry(options: RegistrationOptions): void {
  const { directory, log, signal } = options;
  const report = (error: unknown): void =>
    log.warn({ error: messageOf(error) }, `a plugin in ${directory} cannot be used`);
  const visit = (name: string): void =>
    void registerSocket(options, path.join(directory, name)).catch(report);
  watch(directory, { signal }, (event, name) => {
    if (event === 'rename' && name !== null) visit(name);
  }).on('error', report);
  for (const name of readdirSync(directory)) visit(name);
}

async function registerSocket({ register, signal }: RegistrationOptions, socket: string): Promise<void> {
  if (!lstatSync(socket, { throwIfNoEntry: false })?.isSocket()) return;
  const connection = new GrpcSocket(socket, path.basename(socket));
  const limits = { limitMilliseconds, signal };
  try {
    // The socket may be a leftover from before the machine's restart.
    if (!(await connection.isConnected(limitMilliseconds))) return;
    const { type, name, endpoint, versions } = await connection.call(methods.info, {}, limits);
    if (type !== 'DevicePlugin')
      throw new Error(`${name} is a ${type}, but Trivet supports only device plugins`);
    const error = await register({ resource: name, socket: endpoint || socket, versions }).then(
      () => '',
      messageOf,
    );
    await connection.call(methods.notify, { isRegistered: error === '', error }, limits);
  } finally {
    connection.close();
  }
}
