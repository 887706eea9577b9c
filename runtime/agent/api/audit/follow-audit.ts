/** Audits requests as the setting `api.audit` says at the moment. */

import { derived } from '../../../base/derived.ts';
import { statfsSync } from '../../../base/host/files.ts';
import { monotonicNow } from '../../../base/host/time.ts';
import type { Log } from '../../../base/logging/log.ts';
import { defaultAuditPolicy } from '../../../config/audit-schema.ts';
import type { ConfigInForce } from '../../../config/cluster-settings.ts';
import { type Audit, type AuditOptions, openAudit } from '../../../kubernetes/apiserver/audit/open-audit.ts';
import { limitAuditSize } from './audit-size.ts';
import { auditFileOf } from './read-audit.ts';

interface Options extends Pick<AuditOptions, 'registry' | 'nowMilliseconds'> {
  readonly config: () => ConfigInForce;
  readonly log: Log;
}

/** `trivet status` shows a lost event for this long. Further ones in this time are not logged. */
const reportedMilliseconds = 3_600_000;

export function followAudit(
  options: Options,
  onEvent: () => void,
): Audit & { warnings: () => readonly string[] } {
  const gaps = new Map<'disk' | 'share', { readonly text: string; readonly untilMilliseconds: number }>();
  const report = (cause: 'disk' | 'share', text: string): void => {
    if (monotonicNow() >= (gaps.get(cause)?.untilMilliseconds ?? 0)) options.log.error(text);
    gaps.set(cause, { text, untilMilliseconds: monotonicNow() + reportedMilliseconds });
  };
  const onFault = (sentence: string): void =>
    report('disk', `The audit log has gaps: ${sentence}. Check api.audit.file, and this machine’s disk.`);
  const onDropped = (address: string): void =>
    report(
      'share',
      `The audit log leaves out requests without a valid credential, because they have used up their share. The last came from ${address}: correct or block that client, or raise api.audit.maxFiles.`,
    );
  let latest: Audit | null = null;
  const current = derived(
    () => [options.config().api.audit],
    (_settings) => {
      latest = openConfigured(options, { onEvent, onFault, onDropped });
      gaps.clear();
      return latest;
    },
  );
  return {
    around: (asked, run) => current()?.around(asked, run) ?? run(asked.request),
    warnings: () =>
      current()
        ? [...gaps.values()].filter((gap) => monotonicNow() < gap.untilMilliseconds).map(({ text }) => text)
        : [],
    close: async () => await latest?.close(),
  };
}

function openConfigured(
  { config, registry, nowMilliseconds }: Options,
  listeners: Required<Pick<AuditOptions, 'onEvent' | 'onFault' | 'onDropped'>>,
): Audit | null {
  const {
    api: { audit },
    dataDirectory,
  } = config();
  if (audit === undefined) return null;
  const wanted = { fileBytes: audit.maxSizeBytes, maxFiles: audit.maxFiles };
  const { blocks, bsize } = statfsSync(dataDirectory);
  // The size of the data disk limits the log only if the log is at its default path. A configured file is
  // usually on another disk, so only the configured limits apply to it.
  const size = audit.file === undefined ? limitAuditSize(wanted, blocks * bsize) : wanted;
  return openAudit({
    policy: audit.policy ?? defaultAuditPolicy,
    registry,
    nowMilliseconds,
    ...listeners,
    file: auditFileOf(config()),
    maxBytes: size.fileBytes,
    maxFiles: size.maxFiles,
  });
}
