/** Records what each role may do and what the audit log shows, so that neither changes by accident. */
import t from 'tap';
import { localCall } from '../../admin/server.ts';
import { createLog } from '../../base/logging/log.ts';
import { operatorRoles } from '../../config/team.ts';
import { recordOperator } from './audit-log.ts';
import { withinRole } from './operator-rights.ts';

/**
 * A request is a method with its parameters. Its outcome has the least role, whether the answer is redacted
 * for that role, the number of lines in the audit log, and the parameters in those lines.
 */
const outcomes: readonly (readonly [request: string, outcome: string])[] = [
  ['constructor', 'full 2'],
  ['__proto__', 'full 2'],
  ['of.a.later.version', 'full 2'],
  ['ping', 'read 0'],
  ['status withLogs', 'read 1'],
  ['status.singlePoints', 'read 1'],
  ['logs lines previous', 'read redacted 1'],
  ['logs unit=agent after', 'read redacted 0 unit'],
  ['logs unit=system lines previous', 'read redacted 1 unit'],
  ['logs unit=audit lines', 'full 2 unit'],
  ['logs unit=audit after', 'full 0 unit'],
  ['support.report part=pods', 'read redacted 1 part'],
  ['support.report part=failures', 'full 2 part'],
  ['join addresses token timeoutSeconds witness', 'full 2'],
  ['node.info', 'read 1'],
  ['node.formation', 'read 1'],
  ['node.remove node force', 'full 2 node force'],
  ['node.retire id', 'full 2 id'],
  ['node.evacuate node skipsObstacles', 'full 2 node'],
  ['members.shutdown names', 'full 2'],
  ['site.shutdown confirm isUrgent', 'full 2'],
  ['pods.stop', 'full 2'],
  ['nodes.enrolment', 'full 2'],
  ['nodes.enrolment action=list', 'read 1 action'],
  ['nodes.enrolment action=open', 'full 2 action'],
  ['nodes.enrolment action=close', 'full 2 action'],
  ['nodes.enrolment action=approve node', 'full 2 action node'],
  ['nodes.enrolment action=refuse node', 'full 2 action node'],
  ['token', 'full 2'],
  ['token action=list', 'read 1 action'],
  ['token action=create ttlSeconds role by', 'full 2 action role ttlSeconds'],
  ['token action=revoke id', 'full 2 action id'],
  ['vouchers action=list', 'read 1 action'],
  ['vouchers action=refuse id', 'full 2 action id'],
  ['vouchers action=allow id', 'full 2 action id'],
  ['vouchers action=claim claim', 'full 2 action'],
  ['settings', 'full 2'],
  ['settings action=list', 'read redacted 1 action'],
  ['settings action=set key value', 'full 2 action key'],
  ['settings action=merge key value', 'full 2 action key'],
  ['settings action=unset key', 'full 2 action key'],
  ['team action=list', 'read 1 action'],
  ['team action=add name key role lifetime by', 'full 2 action key name role'],
  ['team action=remove name revokesIssued', 'full 2 action name'],
  ['team action=grant name user expiresAt', 'full 2 action name user'],
  ['team action=revoke name', 'full 2 action name'],
  ['ca action=status', 'read 1 action'],
  ['ca action=rotate overlapSeconds', 'full 2 action overlapSeconds'],
  ['ca action=retire', 'full 2 action'],
  ['api-keys action=status', 'read 1 action'],
  ['api-keys action=rotate', 'full 2 action'],
  ['api-keys action=retire', 'full 2 action'],
  ['certificate request usages validSeconds', 'full 2'],
  ['certificates.ca', 'read 1'],
  ['kv.get key prefix', 'full 2 key prefix'],
  ['kv.put key value', 'full 2 key'],
  ['kv.del key prefix', 'full 2 key prefix'],
  ['kv.watch key prefix revision', 'full 2 key prefix'],
  ['recover confirm', 'full 2'],
  ['config.show', 'read redacted 1'],
  ['system.reset confirm', 'full 2'],
  ['system.power action=reboot force', 'full 2 action force'],
  ['system.services', 'read 1'],
  ['system.hardware', 'full 2'],
  ['containers.check', 'full 2'],
  ['kubernetes.check', 'full 2'],
  ['addons', 'read redacted 1'],
  ['addons.cleanUp name deleteData', 'full 2 name deleteData'],
  ['update.status', 'read 1'],
  ['update.contacts', 'full 2'],
  ['update.rollout action=status', 'read redacted 0 action'],
  ['update.rollout action=pause', 'full 2 action'],
  ['update.rollout action=resume', 'full 2 action'],
  ['update.rollout action=now retry', 'full 2 action'],
  ['update.rollout action=pin version', 'full 2 action version'],
  ['update.rollout action=unpin', 'full 2 action'],
  ['update.release action=status list', 'read redacted 1 action'],
  ['update.release action=rollback list force confirm', 'full 2 action force'],
  ['update.release action=accept list', 'full 2 action'],
  ['update.release action=retry list', 'full 2 action'],
  ['update.restart version retry force waitedSeconds', 'full 2 force version'],
  ['update.begin sha256 sizeBytes head retry', 'full 2'],
  ['update.piece sha256 offset data', 'full 0'],
  ['update.offer sha256', 'full 2'],
  ['backup.open', 'backup 2'],
  ['backup.open password', 'full 2'],
  ['backup.piece id offset', 'backup 0 id'],
  ['backup.close id', 'backup 2 id'],
  ['backup.volumes', 'backup 2'],
  ['backup.answer id answer', 'backup 0 id'],
  ['backups.list', 'read 1'],
  ['backups.show id', 'read 1 id'],
  ['backups.status', 'read 1'],
  ['backups.run', 'backup 2'],
  ['backups.check', 'backup 2'],
  ['backups.delete id', 'full 2 id'],
  ['backups.takeOver', 'full 2'],
  ['backups.restoreClaim id claim as confirm eraseFirst node disk', 'full 2 node id as'],
  ['restore.begin sizeBytes digest confirm from apiKeys password', 'full 2'],
  ['restore.piece data', 'full 0'],
  ['restore.finish volumes', 'full 2'],
  ['restore.secretKeys apiKeys from password', 'full 2'],
  ['restore.siteKey from', 'full 2'],
  ['restore.siteFacts repository id', 'full 2 id'],
  ['restore.keys repository', 'full 2'],
  ['restore.list repository', 'full 2'],
  ['restore.site repository id confirm replace withoutVolumes', 'full 2 id'],
  ['restore.openUpload sizeBytes', 'full 2'],
  ['restore.upload root request', 'full 0'],
  ['restore.claim volume root madeAt as confirm node disk', 'full 2 node as'],
  ['restore.claimFrom repository id claim as confirm node disk', 'full 2 node id as'],
  ['restore.claimFacts claim target id repository', 'full 2 id'],
  ['restore.namespace namespace source confirm isPlan', 'full 2 namespace'],
  ['volumes.list', 'read 1'],
  ['volumes.stored', 'read 1'],
  ['volumes.takeOver', 'full 2'],
  ['volumes.move claim storageClass node disk', 'full 2 node'],
  ['volumes.snapshot claim name', 'full 2 name'],
  ['volumes.revert snapshot confirm', 'full 2'],
  ['volumes.accept namespace claim node confirm', 'full 2 node namespace'],
  ['volumes.compare namespace claim begin', 'full 2 namespace'],
  ['volumes.bringBack id claim confirm', 'full 2 id'],
  ['volumes.erase id confirm', 'full 2 id'],
  ['disks.unused', 'full 2'],
  ['disks.erase uuid confirm', 'full 2 uuid'],
  ['disks.unlock uuid recoveryKey', 'full 2 uuid'],
  ['images.list', 'read 1'],
  ['images.begin blobs platforms force', 'full 2 force'],
  ['images.piece digest offset data isZstd', 'full 0'],
  ['images.commit digest size', 'full 0'],
  ['images.publish name digest force', 'full 2 force name'],
  ['images.remove name force', 'full 2 force name'],
  ['images.keepBefore step', 'full 2'],
  ['alerts.list', 'read redacted 1'],
  ['alerts.test', 'full 2'],
  ['dashboard.links groups', 'read 1'],
  ['dashboard.links user groups', 'full 2 user'],
  ['deletedPods.list', 'full 2'],
  ['deletedPods.read pod lines previous', 'full 2'],
  ['devices.list', 'read 1'],
  ['monitoring.grafana', 'full 2'],
  ['remote-access.status', 'read 1'],
  ['remote-access.open minutes', 'full 2 minutes'],
  ['remote-access.close', 'full 2'],
];

const secretUrl = 'https://me:word@example.test/';

async function send(request: string, role: string) {
  const [method = '', ...words] = request.split(' ');
  const params = Object.fromEntries(words.map((word) => [word.split('=')[0], word.split('=')[1] ?? 'x']));
  const lines: string[] = [];
  const log = createLog((line) => void lines.push(line), 'info');
  const call = { ...localCall(method, params), operator: 'eve', role };
  const answer = await recordOperator(call, log, () => withinRole(call, async () => secretUrl)).catch(
    (error: { code: string }) => error.code,
  );
  return { role, answer, lines };
}

async function outcomeOf(request: string): Promise<string> {
  const all = await Promise.all(operatorRoles.map((role) => send(request, role)));
  const { role, answer, lines } = all.find((one) => one.answer !== 'forbidden')!;
  // A repeated request is logged only if it is refused.
  const { lines: refusal } = await send(request, 'unknown');
  const fields = [...refusal.at(-1)!.matchAll(/ (\w+)=/g)].map(([, name]) => name).slice(2, -1);
  return [role, ...(answer === secretUrl ? [] : ['redacted']), lines.length, ...fields].join(' ');
}

t.test('each request has its role, its redaction and its entries in the audit log', async (t) => {
  for (const [request, outcome] of outcomes) t.equal(await outcomeOf(request), outcome, request);
});

t.test('a full operator gets every answer unchanged, and an unknown role gets none', async (t) => {
  for (const [request] of outcomes) {
    const answers = [(await send(request, 'full')).answer, (await send(request, 'unknown')).answer];
    t.strictSame(answers, [secretUrl, 'forbidden'], request);
  }
});
