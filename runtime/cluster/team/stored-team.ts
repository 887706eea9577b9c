/** Reads the facts about the team from a node's copy of the datastore. */
import { emptyTeam, parseTeam, type TeamRecord } from '../../config/team.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { RpcError } from '../../peers/rpc.ts';
import { splitBundle } from '../../peers/trust.ts';
import { hashOfBundle } from '../certificates/authority.ts';
import { readTrustBundle } from '../members/roster.ts';
import { readSettings } from '../settings.ts';

/** Throws `RpcError`. */
export function readTeam(view: StateView): { readonly record: TeamRecord; readonly revision: number } {
  const { text, revision } = readSettings(view, 'team');
  const record = revision === 0 ? emptyTeam : parseTeam(text);
  if (record === null)
    throw new RpcError('invalid', 'This version cannot read the list of operators: update the machines.');
  return { record, revision };
}

export function readAuthorityIds(view: StateView): readonly string[] {
  return splitBundle(readTrustBundle(view) ?? '').map(authorityId);
}

/** @param certificate that of a CA, in PEM */
export function authorityId(certificate: string): string {
  return hashOfBundle(certificate.trim()).slice(0, 8);
}
