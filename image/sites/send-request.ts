/** Publishes a request for one machine of a site, and fetches the support bundle that answers one. */
import { timeOf } from '../../runtime/base/clock.ts';
import { open } from '../../runtime/components/fleet/format/envelope.ts';
import { maxFileBytes, pathOf } from '../../runtime/components/fleet/format/layout.ts';
import {
  bundleSchema,
  requestSchema,
  type SiteRequest,
} from '../../runtime/components/fleet/format/orders.ts';
import { openReport, type Report } from '../../runtime/components/fleet/format/report.ts';
import { BuildError } from '../build-error.ts';
import { printable } from '../fleet/status/printable.ts';
import { readReportsKey, type Site } from './fleet-directory.ts';
import { type FleetAccess, nextNumber, readOrder, sealOrder } from './order-files.ts';

export interface RequestOptions extends Pick<SiteRequest, 'action' | 'operator' | 'force'> {
  readonly machine: string | undefined;
  readonly hours: number;
  /** Whether to replace a request that has no answer yet. */
  readonly replace: boolean;
}

export async function sendRequest(access: FleetAccess, site: Site, options: RequestOptions) {
  const { bucket, reader } = access;
  const { action, operator, force, hours, replace } = options;
  const report = await readReport(access, site);
  const { clusterId, intervalSeconds } = report;
  const machine = chooseMachine(report, options);
  const last = await readOrder(access, 'request', site, requestSchema);
  if (
    !replace &&
    last?.clusterId === clusterId &&
    last.number > (report.request?.number ?? 0) &&
    last.expiresAt > bucket.now()
  )
    throw new BuildError(
      'publish',
      `${site.name} has not answered request ${last.number} (${last.action}) yet: wait, or add --replace.`,
    );
  const number = nextNumber([last?.number, report.request?.number]);
  const expiresAt = bucket.now() + hours * 3_600_000;
  const request: SiteRequest = {
    number,
    action,
    clusterId,
    machineId: machine.id,
    expiresAt,
    operator,
    force,
    reader: reader.publicKey,
  };
  await bucket.put(pathOf('request', site.name), sealOrder(access, 'request', site, request));
  return { number, machine: machine.name, expiresAt: timeOf(expiresAt), intervalSeconds };
}

/** Refuses the bundle of an earlier request while a later one is open. */
export async function fetchBundle(access: FleetAccess, site: Site) {
  const { bucket, reader } = access;
  const { name, signingKey } = site;
  const last = await readOrder(access, 'request', site, requestSchema);
  const wanted = last?.action === 'support-bundle' ? last.number : 0;
  const file = await bucket.get(pathOf('bundle', name), maxFileBytes.bundle);
  const bundle = file && open(file, bundleSchema, { kind: 'bundle', site: name, signer: signingKey, reader });
  if (bundle !== null && bundle.number >= wanted) return bundle;
  if (wanted === 0)
    throw new BuildError(
      'publish',
      `${name} has sent no bundle: trivet fleet request ${name} support-bundle`,
    );
  const { request } = await readReport(access, site);
  throw new BuildError(
    'publish',
    request?.number === wanted && request.state === 'failed'
      ? `Request ${wanted} has failed: ${printable(request.text)}`
      : `${name} has not answered request ${wanted} yet: try again later.`,
  );
}

async function readReport({ bucket, directory }: FleetAccess, site: Site): Promise<Report> {
  const file = await bucket.get(pathOf('report', site.name), maxFileBytes.report);
  if (file === null)
    throw new BuildError(
      'publish',
      `${site.name} has no report, so its machines are unknown: wait until it reports.`,
    );
  return openReport(file, site, await readReportsKey(directory));
}

function chooseMachine({ site, machines, reporter }: Report, { action, machine }: RequestOptions) {
  const name = machine ?? (action === 'restart' && machines.length > 1 ? null : reporter);
  const found = machines.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new BuildError(
    'usage',
    `--machine must name a machine of ${site}: ${printable(machines.map((one) => one.name).join(', '))}`,
  );
}
