/** Runs the image's HAProxy on loopback. `TRIVET_HAPROXY` names another build of the program. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { addonSettings } from '../../../config/addons/list.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { referenceProgram } from '../../../testing/reference-program.ts';
import { until } from '../../../testing/until.ts';
import { ProxyControl } from '../haproxy/control.ts';
import { Haproxy } from '../haproxy/proxy.ts';
import type { Endpoint } from '../haproxy/servers.ts';
import { planRoutes } from '../routes/plan-routes.ts';
import { freeSchemePorts, openApplication, type Visit, visit } from './http.ts';
import { objectsOf, pemFor } from './objects.ts';

export const settings = { ...addonSettings({ addons: {} }, 'ingress'), maxConnections: 200 };

/** Starts HAProxy whenever its configuration exists, as the image's path unit does. */
export async function openUnit(t: Test, addresses = ['127.0.0.1']) {
  const program = process.env.TRIVET_HAPROXY ?? referenceProgram('haproxy');
  const directory = mkdtempSync(path.join(tmpdir(), 'ingress-'));
  const ports = await freeSchemePorts();
  const host = {
    program,
    selfSigned: async () => pemFor('fallback'),
    directory,
    ports,
    addresses,
    threads: 2,
    isRoot: process.getuid?.() === 0,
  };
  const file = `${directory}/haproxy.cfg`;
  let child: ChildProcess | null = null;
  let log = '';
  const timer = setInterval(() => {
    if (child !== null || !existsSync(file)) return;
    child = spawn(program, ['-W', '-db', '-S', `${directory}/master.sock`, '-f', file], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.stderr?.on('data', (piece) => {
      log += piece;
    });
    child.on('exit', () => {
      child = null;
    });
  }, 20);
  t.teardown(async () => {
    clearInterval(timer);
    if (child?.kill()) await once(child, 'exit');
    if (!t.passing()) t.comment(log.slice(-2000));
    rmSync(directory, { recursive: true });
  });
  return {
    host,
    ports,
    control: new ProxyControl(directory),
    get: (url: string, options?: Visit) => visit(ports, url, options),
  };
}

/** The Services `a` and `b` each have one application at first. */
export async function openProxy(t: Test, changed: Partial<typeof settings> = {}, addresses?: string[]) {
  const unit = await openUnit(t, addresses);
  const [a, b] = [await openApplication(t, 'a'), await openApplication(t, 'b')];
  const endpoints: Record<string, readonly Endpoint[]> = { 'default/a': [a], 'default/b': [b] };
  const lost: Endpoint[] = [];
  const refusals = new Map<ApiObject, string>();
  const proxy = new Haproxy(unit.host);
  /** Resolves when HAProxy serves these objects. */
  const serve = async (objects: readonly ApiObject[], controller = proxy, isDraining = false) => {
    const step = async () => {
      const table = planRoutes(objectsOf(objects, refusals));
      const outcome = await controller.apply({
        table,
        settings: { ...settings, ...changed, isDraining },
        reserved: [],
        endpointsOf: ({ service }) => ({ serving: endpoints[service] ?? [], lost }),
      });
      if (outcome.kind === 'refused') for (const entry of outcome.objects) refusals.set(...entry);
      return outcome.kind === 'current' && { ...table, ...outcome };
    };
    return (await step()) || until('HAProxy has the routes', step);
  };
  return { ...unit, a, b, endpoints, lost, proxy, serve };
}
