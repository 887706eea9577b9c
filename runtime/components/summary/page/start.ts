/** Starts the addon `status-page`: keeps its port open, and gives all visitors one shared reading. */

import { messageOf } from '../../../base/message-of.ts';
import { problemIf } from '../../../base/problems/problem.ts';
import { repeat } from '../../../base/repeat.ts';
import { within } from '../../../base/within.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { managementPortsOf } from '../../../config/management-ports.ts';
import { readUplink } from '../../../machine/console/read-uplink.ts';
import { type SiteFacts, summarize } from '../../../machine/console/summary.ts';
import { explainTakers, followPortTakers } from '../../addons/port-takers.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../../component.ts';
import { fleetSiteOf } from '../../fleet/declaration.ts';
import { Readings } from '../../site-copy/readings.ts';
import { localTime } from '../read-site.ts';
import { openPort } from './open-port.ts';
import { renderPage } from './render-page.ts';

/** It sends no requests to the API. */
export const rights = (): AddonRights => ({});

const retryMilliseconds = 5_000;
/** However many visitors ask, the site is read at most once in this time. */
const timing = { freshSeconds: 2, waitSeconds: 5 };
/** It ends before `waitSeconds`, after which visitors would get an old "Working". */
const limitMilliseconds = 4_000;

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { config, clock, signal, configChanges } = context;
  const readPage = pageReader(context, (await context.use('summary')).read);
  const takersOf = followPortTakers(context);
  let open: { readonly port: number; readonly close: () => void } | null = null;
  let problem: string | null = null;
  const close = (): void => {
    open?.close();
    open = null;
  };
  const loop = { clock, signal, watches: [configChanges], everyMilliseconds: retryMilliseconds };
  const running = repeat(loop, async () => {
    const { port } = addonSettings(config(), 'status-page');
    if (open?.port === port) return;
    close();
    try {
      // The addon could open such a port first after a restart, and so keep the node from working.
      if (managementPortsOf(config()).includes(port)) throw new Error('the node needs it');
      open = { port, close: await openPort({ address: config().api.address, port, clock, readPage }) };
      problem = null;
    } catch (error) {
      const cause =
        (error as NodeJS.ErrnoException).code === 'EADDRINUSE' ? 'it is in use' : messageOf(error);
      problem = `The status page cannot listen on port ${port} (${cause}). Choose another port: trivet enable status-page --set port=${port === 7081 ? 7082 : 7081}`;
    }
  }).finally(close);
  const conflict = (port: number) =>
    explainTakers('status page', port, Object.values(takersOf(port)).flat())[0];
  return {
    problems: () =>
      problemIf('AddonPortClosed', 'Addon status-page', problem ?? (open && conflict(open.port))),
    details: () => (open ? [`every node serves it at http://ADDRESS:${open.port}`] : []),
    stop: () => running,
  };
}

function pageReader({ config, clock, signal, status }: ComponentContext, readSite: () => Promise<SiteFacts>) {
  const readings = new Readings(clock, signal);
  const orNull = <Value>(reading: Promise<Value>) => within(limitMilliseconds, reading).catch(() => null);
  return () =>
    readings.get('page', timing, async () => {
      const [own, site] = await Promise.all([orNull(status()), orNull(readSite())]);
      return renderPage(summarize({ status: own, site, uplink: readUplink() }), {
        site: fleetSiteOf(config())?.name ?? config().cluster.name,
        machine: own?.self.name ?? '',
        time: localTime(clock.wallNow(), config()),
      });
    });
}
