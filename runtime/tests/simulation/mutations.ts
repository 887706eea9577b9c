/**
 * Known bugs of consensus implementations. Each one is a small change of this project's source, which the
 * simulator or a test must detect. The 26 typical bugs have the numbers 1 to 26; all others have the number
 * 0. The files stay as they are: `mutation-hook.ts` makes the change in memory while Node loads a file.
 */

export interface Patch {
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

export interface Mutation {
  /** From 1 to 26 for a typical bug; 0 for any other bug. */
  readonly fault: number;
  readonly name: string;
  readonly patches: readonly Patch[];
  /** Whether to run the simulator to detect this bug. */
  readonly simulation: boolean;
  /**
   * A test file that fails with this bug; null if only the simulator detects the bug. The test runs if
   * `simulation` is false, or if the simulator has found nothing.
   */
  readonly test: string | null;
  /** Whether a seed's run has the parts that the bug is in. Other seeds are skipped. Default: all have. */
  readonly suits?: (seed: number) => boolean;
}

export interface ImpossibleFault {
  readonly fault: number;
  readonly name: string;
  readonly reason: string;
}

export const impossibleFaults: readonly ImpossibleFault[] = [
  {
    fault: 14,
    name: 'lease reads with a slow or stopped clock',
    reason: 'there are no lease reads: every linearizable read asks a quorum (raft/reads.ts)',
  },
  {
    fault: 26,
    name: 'state changed across an await',
    reason: 'the core has no async code: `npm run check` refuses async and await in runtime/raft',
  },
];

export const mutations: readonly Mutation[] = [
  {
    fault: 1,
    name: 'a vote is sent before it is on disk',
    patches: [
      {
        file: 'runtime/raft/election.ts',
        find: "sendAfterPersist(node, from, { type: 'voteResponse', term: node.term, preVote, granted });",
        replace: "send(node, from, { type: 'voteResponse', term: node.term, preVote, granted });",
      },
    ],
    simulation: true,
    test: 'runtime/raft/election.test.ts',
  },
  {
    fault: 2,
    name: "a candidate's repeated vote request is refused",
    patches: [
      {
        file: 'runtime/raft/election.ts',
        find: ': node.vote === from || (node.vote === null && node.leader === null);',
        replace: ': node.vote === null && node.leader === null;',
      },
    ],
    simulation: false,
    test: 'runtime/raft/election.test.ts',
  },
  {
    fault: 3,
    name: 'entries of an earlier term are committed by counting copies',
    patches: [
      {
        file: 'runtime/raft/replication.ts',
        find: 'if (reached <= log.commit || log.termAt(reached) !== node.term) return;',
        replace: 'if (reached <= log.commit) return;',
      },
    ],
    simulation: false,
    test: 'runtime/raft/replication.test.ts',
  },
  {
    fault: 4,
    name: 'a configuration is changed before the leader has committed in its term',
    patches: [
      {
        file: 'runtime/raft/membership.ts',
        find: "if (!hasCommittedInTerm(node)) return 'the leader has not yet committed an entry of its term';",
        replace: '',
      },
    ],
    simulation: false,
    test: 'runtime/raft/membership.test.ts',
  },
  {
    fault: 5,
    name: 'a node votes for every candidate that asks',
    patches: [
      {
        file: 'runtime/raft/election.ts',
        find: ': node.vote === from || (node.vote === null && node.leader === null);',
        replace: ': true;',
      },
    ],
    simulation: true,
    test: null,
  },
  {
    fault: 6,
    name: 'a configuration stays in force after its log entry was truncated',
    patches: [
      {
        file: 'runtime/raft/log.ts',
        find: 'this.#configurations = this.#configurations.filter((at) => at.index < index);',
        replace: '',
      },
    ],
    simulation: true,
    test: 'runtime/raft/membership.test.ts',
  },
  {
    fault: 7,
    name: 'responses of an earlier replication stream are accepted',
    patches: [
      {
        file: 'runtime/raft/replication.ts',
        find: '  if (message.session !== progress.session) return;\n',
        replace: '',
      },
    ],
    simulation: false,
    test: 'runtime/raft/replication.test.ts',
  },
  {
    fault: 8,
    name: 'a node with a damaged log continues under the same identity with an empty log',
    patches: [
      {
        file: 'runtime/datastore/recovery.ts',
        // biome-ignore lint/suspicious/noTemplateCurlyInString: it is the text of a source file
        find: '    throw new DamagedError(`The consensus log is damaged: ${recovered.damaged}.`);',
        replace:
          '    { await log.reset(blankBase, { term: 0, vote: null, commit: 0 }); state.remove(); return { log, machine: state.open(), base: blankBase, entries: [] }; }',
      },
    ],
    simulation: true,
    test: null,
  },
  {
    fault: 9,
    name: 'a leader ignores a higher term in a response',
    patches: [
      {
        file: 'runtime/raft/receive.ts',
        find: '    default:\n      return true;\n',
        replace:
          "    case 'appendResponse':\n    case 'heartbeatResponse':\n      return false;\n    default:\n      return true;\n",
      },
    ],
    simulation: false,
    test: 'runtime/raft/election.test.ts',
  },
  {
    fault: 10,
    name: 'no pre-vote: a node that was cut off comes back with a higher term',
    patches: [
      {
        file: 'runtime/raft/election.ts',
        find: '  becomePreCandidate(node);\n  askForVotes(node, true, false);\n  takeVote(node, node.id, true);\n',
        replace: '  campaign(node, false);\n',
      },
    ],
    simulation: false,
    test: 'runtime/raft/election.test.ts',
  },
  {
    fault: 11,
    name: 'no quorum check: a leader without responses stays the leader',
    patches: [{ file: 'runtime/raft/tick.ts', find: 'if (!hearsQuorum(node)) {', replace: 'if (false) {' }],
    simulation: false,
    test: 'runtime/raft/election.test.ts',
  },
  {
    fault: 12,
    name: 'a read is served before the first commit of the term',
    patches: [
      {
        file: 'runtime/raft/reads.ts',
        find: 'if (reads.queued.length === 0 || reads.running !== null || !hasCommittedInTerm(node)) return;',
        replace: 'if (reads.queued.length === 0 || reads.running !== null) return;',
      },
    ],
    simulation: true,
    test: 'runtime/raft/reads.test.ts',
  },
  {
    fault: 13,
    name: "a follower's request for a read counts as a quorum, whatever the number of voters",
    patches: [
      {
        file: 'runtime/raft/reads.ts',
        find: 'return hasCommittedInTerm(node) && hasQuorum(node.log.configuration, confirms);',
        replace: 'return hasCommittedInTerm(node) && confirms(follower);',
      },
    ],
    simulation: false,
    test: 'runtime/raft/reads.test.ts',
  },
  {
    fault: 13,
    name: 'a read is served without a quorum, even by a leader that has been replaced',
    patches: [
      {
        file: 'runtime/raft/reads.ts',
        find: '  if (!hasQuorum(node.log.configuration, confirmed)) return;\n',
        replace: '  void confirmed;\n',
      },
    ],
    simulation: true,
    test: 'runtime/raft/reads.test.ts',
  },
  {
    fault: 15,
    name: 'after a rejection, the leader does not go further back in the log',
    patches: [
      {
        file: 'runtime/raft/replication.ts',
        find: 'progress.becomeProbe(toIndex(Math.min(message.index, meeting + 1)));',
        replace: 'progress.becomeProbe(progress.next);',
      },
    ],
    simulation: true,
    test: null,
  },
  {
    fault: 16,
    name: 'a snapshot carries an old configuration',
    patches: [
      {
        file: 'runtime/raft/log.ts',
        find: 'const at = this.#configurations.findLast((each) => each.index <= index);',
        replace: 'const at = this.#configurations.at(0);',
      },
    ],
    simulation: true,
    test: null,
  },
  {
    fault: 17,
    name: 'the state is copied as a file while it is written to',
    patches: [
      {
        file: 'runtime/datastore/storage-thread.ts',
        find: "    source.prepare('VACUUM INTO ?').run(snapshotFile);",
        replace: "    (await import('node:fs')).copyFileSync(stateFile, snapshotFile);",
      },
    ],
    simulation: false,
    test: 'runtime/datastore/snapshots.test.ts',
  },
  {
    fault: 18,
    name: 'the leader assumes that a follower still has entries that the follower has lost',
    patches: [
      {
        file: 'runtime/raft/replication.ts',
        find: '    if (meeting < progress.match) progress.regress(++node.sessions, meeting);\n',
        replace: '',
      },
    ],
    simulation: false,
    test: 'runtime/raft/replication.test.ts',
  },
  {
    fault: 19,
    name: 'a torn last write keeps the node from starting',
    patches: [
      {
        file: 'runtime/datastore/log/recovery.ts',
        find: ' this.#truncatedTail = this.#damaged === null;',
        replace: "      this.#damage('torn');",
      },
    ],
    simulation: true,
    test: null,
  },
  {
    fault: 20,
    name: 'damage in the middle of the log is taken for a torn tail',
    patches: [
      {
        file: 'runtime/datastore/log/recovery.ts',
        find: '      let frame = findFrame(segment, nonce, end);\n',
        replace: '      let frame = null as ReturnType<typeof findFrame>;\n',
      },
    ],
    simulation: true,
    test: 'runtime/datastore/log/recovery.test.ts',
  },
  {
    fault: 21,
    name: 'messages of a faulty peer are not checked',
    patches: [
      {
        file: 'runtime/raft/raft.ts',
        find: 'if (isWellFormed(message, this.#node.id)) receive(this.#node, message);',
        replace: 'receive(this.#node, message);',
      },
    ],
    simulation: false,
    test: 'runtime/raft/validation.test.ts',
  },
  {
    fault: 22,
    name: 'a full disk stops the node instead of making it wait',
    patches: [
      {
        file: 'runtime/datastore/persist-queue.ts',
        find: "if (!(error instanceof LogStorageError) || error.code !== 'diskFull') {",
        replace: 'if (error instanceof LogStorageError) {',
      },
    ],
    simulation: false,
    test: 'runtime/datastore/persist-queue.test.ts',
  },
  {
    fault: 23,
    name: 'a write is confirmed before it is synced',
    patches: [
      {
        file: 'runtime/datastore/log/writer.ts',
        find: '      await file.writeSynced(bytes, offset);',
        replace: '      await file.write(bytes, offset);',
      },
    ],
    simulation: true,
    test: 'runtime/datastore/log/log-storage.test.ts',
  },
  {
    fault: 23,
    name: 'a leader counts its own copy before its disk has it',
    patches: [
      {
        file: 'runtime/raft/replication.ts',
        find: 'id === node.id ? log.durable :',
        replace: 'id === node.id ? log.lastIndex :',
      },
    ],
    simulation: true,
    test: 'runtime/raft/replication.test.ts',
  },
  {
    fault: 24,
    name: 'a command that is proposed again is applied again',
    patches: [
      {
        file: 'runtime/datastore/state-machine/sessions.ts',
        find: "if (answer === undefined) return { kind: 'new' };",
        replace: "if (answer === undefined || answer !== null) return { kind: 'new' };",
      },
    ],
    simulation: true,
    test: 'runtime/datastore/state-machine/state-machine.test.ts',
  },
  {
    fault: 25,
    name: 'a learner is promoted before it has caught up',
    patches: [
      {
        file: 'runtime/raft/membership.ts',
        // biome-ignore lint/suspicious/noTemplateCurlyInString: it is the text of a source file
        find: 'return late === undefined ? null : `node ${late} is not a learner that has caught up`;',
        replace: 'return late === undefined ? null : null;',
      },
    ],
    simulation: false,
    test: 'runtime/raft/membership.test.ts',
  },
  {
    fault: 0,
    name: 'a follower confirms entries before they are on its disk',
    patches: [
      {
        file: 'runtime/raft/following.ts',
        find: '  sendAfterPersist(node, message.from, { ...answer, hintIndex: index, hintTerm: term });',
        replace: '  send(node, message.from, { ...answer, hintIndex: index, hintTerm: term });',
      },
    ],
    simulation: true,
    test: 'runtime/raft/replication.test.ts',
  },
  {
    fault: 0,
    name: 'a leader renews a lease without confirming its leadership',
    patches: [
      {
        file: 'runtime/datastore/local-core.ts',
        find: '    if (!(await this.#leadsForSure())) return null;\n    const seconds',
        replace: '    if (!this.leads) return null;\n    const seconds',
      },
    ],
    simulation: true,
    test: 'runtime/datastore/lease-renewal.test.ts',
  },
  {
    fault: 0,
    name: 'a former spare, which has discarded its log, votes before its new log has reached the old commit index',
    patches: [
      {
        file: 'runtime/raft/node.ts',
        find: 'return node.log.durable >= node.voteFloor;',
        replace: 'return true;',
      },
    ],
    simulation: true,
    test: 'runtime/raft/election.test.ts',
  },
  {
    fault: 0,
    name: 'history is compacted only by its number of revisions, and fills a small disk',
    patches: [
      {
        file: 'runtime/datastore/plan-space.ts',
        find: 'const byAge = isDue ? revisionOfAge(historyMilliseconds) : 0;',
        replace: 'const byAge = 0;',
      },
    ],
    simulation: false,
    test: 'runtime/datastore/plan-space.test.ts',
  },
  {
    fault: 0,
    name: "the state's write-ahead log is never restarted under steady writes",
    patches: [
      {
        file: 'runtime/datastore/replica.ts',
        find: '    this.#writeAhead.consider();\n',
        replace: '',
      },
    ],
    simulation: false,
    test: 'runtime/datastore/write-ahead.test.ts',
  },
  {
    fault: 0,
    name: 'at the space limit, existing objects cannot be changed, so finalizers block deletion',
    patches: [
      {
        file: 'runtime/datastore/replica.ts',
        find: "      isSpaceAlarmed && growth === 'keeps'\n",
        replace: '      false\n',
      },
    ],
    simulation: false,
    test: 'runtime/datastore/embedded-store.test.ts',
  },
  {
    fault: 0,
    name: 'a slow write is reported as not accepted, although it is carried out later',
    patches: [
      {
        file: 'runtime/datastore/leader-client.ts',
        find: "      isTaken ||= outcome.kind === 'pending';\n",
        replace: '',
      },
    ],
    simulation: false,
    test: 'runtime/datastore/commands-in-flight.test.ts',
  },
  {
    fault: 0,
    name: 'a node with a full disk counts as healthy',
    patches: [
      {
        file: 'runtime/datastore/disk-health.ts',
        find: '  if (disk.isFull)',
        replace: '  if (disk.waitingMilliseconds < 0)',
      },
    ],
    simulation: false,
    test: 'runtime/datastore/disk-health.test.ts',
  },
];
