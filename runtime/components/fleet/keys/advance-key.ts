/** Decides how a site's key changes. Each of its parts only moves forward. Pure. */
import { openSecret } from '../format/envelope.ts';
import { type Handover, handoverSchema } from '../format/handover.ts';
import type { ReaderKey } from '../format/keys.ts';
import { changeSiteKey, type SiteKey } from '../format/site-key.ts';
import {
  followTrust,
  laterTrust,
  type Preface,
  readSigned,
  reportReadersOf,
  type Trust,
} from '../format/trust.ts';

/** Takes the newer documents from the preface of a configuration, whoever has signed that file. */
export function learnPreface(key: SiteKey, preface: Preface): SiteKey {
  const trusting = withTrust(key, followTrust(key.trust, preface));
  return withHandover(trusting, readSigned(preface.handover, handoverSchema, trusting.fleetKey));
}

/**
 * Joins the cluster's key and a machine's, so that an old bundle, backup or `site-key.yaml` undoes nothing.
 * A stored key of another origin wins, because somebody has made the cluster another site.
 */
export function mergeKeys(stored: SiteKey, own: SiteKey | null): SiteKey {
  if (own?.origin !== stored.origin || own.text === stored.text) return stored;
  const { seed, formerSeed, seedNumber } = own.seedNumber > stored.seedNumber ? own : stored;
  const { bucket, credential, credentialNumber, accessNumber } =
    own.accessNumber > stored.accessNumber ? own : stored;
  const parts = { seed, formerSeed, seedNumber, bucket, credential, credentialNumber, accessNumber };
  const merged = withTrust(
    withEpoch(changeSiteKey(stored, parts), own.epoch),
    laterTrust(stored.trust, own.trust),
  );
  return own.fleetKey === merged.fleetKey ? withHandover(merged, own.handover) : merged;
}

/** Returns `key` unless its handover has a newer seed for this machine. */
export function withNewSeed(key: SiteKey, machine: ReaderKey): SiteKey {
  const sealed = key.handover?.seed;
  if (sealed === undefined || sealed.number <= key.seedNumber) return key;
  const seed = openSecret(sealed, key.name, machine);
  if (seed === null) return key;
  const renewed = changeSiteKey(key, { seed, formerSeed: key.seed, seedNumber: sealed.number });
  return withEpoch(renewed, key.handover?.epoch);
}

/** Returns `key` unless its handover has a newer bucket or credential for this machine. */
export function withNewAccess(key: SiteKey, machine: ReaderKey): SiteKey {
  const access = key.handover?.access;
  if (access === undefined || access.number <= key.accessNumber) return key;
  const { number: accessNumber, bucket = key.bucket, credential: sealed } = access;
  if (sealed === undefined || sealed.number <= key.credentialNumber)
    return changeSiteKey(key, { accessNumber, bucket });
  const text = openSecret(sealed, key.name, machine);
  if (text === null) return key;
  return changeSiteKey(key, {
    accessNumber,
    bucket,
    credential: JSON.parse(text),
    credentialNumber: sealed.number,
  });
}

/** The handover of a replaced fleet key no longer counts. */
function withTrust(key: SiteKey, trust: Trust): SiteKey {
  return changeSiteKey(key, {
    trust,
    fleetKey: trust.fleetKey,
    readers: trust.list === null ? key.readers : reportReadersOf(trust.list),
    handover: trust.fleetKey === key.fleetKey ? key.handover : null,
  });
}

function withHandover(key: SiteKey, handover: Handover | null): SiteKey {
  const isNewer = handover?.origin === key.origin && handover.number > (key.handover?.number ?? 0);
  const latest = isNewer ? changeSiteKey(key, { handover }) : key;
  return withEpoch(latest, latest.handover?.epoch);
}

/** A revoked machine must not begin the new folder of backups with its own password. */
function withEpoch(key: SiteKey, epoch = 0): SiteKey {
  return epoch > (key.epoch ?? 0) && epoch <= key.seedNumber ? changeSiteKey(key, { epoch }) : key;
}
