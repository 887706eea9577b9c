/** Recognizes the sites whose Trivet is too old for this one’s orders and keys. Pure. */
import { previousVersion, protocolOfSite } from '../../../runtime/base/previous-version.ts';
import { oldestProtocol } from '../../../runtime/base/protocol.ts';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';

/** It names no site, so that equal texts can be grouped. */
export const updateAdvice = `Its Trivet is too old. Update it to ${previousVersion} first, with an image of that version and: trivet fleet rollout`;

/** A site without a valid report counts as new enough. */
export function isOutdated(report: Report | null): boolean {
  return report !== null && protocolOfSite(report) < oldestProtocol;
}
