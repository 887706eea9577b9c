/** Decides what a rollback does with the claims that a failed release has got. Pure. */
import type { Handover } from '../handover/record.ts';

export interface DataFacts {
  /** The present fingerprints, by claim. */
  readonly fingerprints: ReadonlyMap<string, string | null>;
  /** The claims on which a replaced program still runs. A rollback shows that program nothing new. */
  readonly stillOld: ReadonlySet<string>;
}

export interface DataVerdict {
  /** These claims go back to their copies. */
  readonly returns: readonly Handover[];
  /** These keep what was written under a new key, so the key must stay too. */
  readonly keeps: readonly Handover[];
  /** A clause if the earlier program would meet newer data. */
  readonly obstacle: string | null;
}

/** @param hasConsent whether an operator gives up the writes since the copies */
export function judgeData(
  handovers: readonly Handover[],
  facts: DataFacts,
  hasConsent: boolean,
): DataVerdict {
  const changed = handovers.filter(({ claim, done, hasRun }) => {
    if (done === null || !hasRun || facts.stillOld.has(claim)) return false;
    return done.fingerprint === null || done.fingerprint !== facts.fingerprints.get(claim);
  });
  const returns = changed.filter(({ copy, servedBy }) => copy !== null && (hasConsent || servedBy === null));
  const keeps = changed.filter((one) => !returns.includes(one));
  const blocked = keeps.find(({ cause }) => cause === 'program');
  return { returns, keeps, obstacle: blocked ? explain(blocked) : null };
}

function explain({ claim, copy, lack, servedBy }: Handover): string {
  const changed = `its program may have changed the PVC ${claim}`;
  return copy === null
    ? `${changed}, of which there is no copy. ${lack.replace(/\.$/, '')}`
    : `${changed}, and ${servedBy} may have confirmed writes to clients since`;
}
