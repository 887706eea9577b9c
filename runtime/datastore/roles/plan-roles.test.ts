import t from 'tap';
import type { NodeId } from '../../raft/types.ts';
import { fc } from '../../testing/fast-check.ts';
import { type ObservedNode, planRoles, type RoleObservation, type RolePlan } from './plan-roles.ts';

const ids = (...names: string[]): NodeId[] => names as NodeId[];

/** Node properties that the short notation of `observe`, such as "a-", cannot express. */
type Traits = Partial<Pick<ObservedNode, 'failureDomain' | 'weight' | 'cost' | 'steady' | 'isWitness'>>;

/**
 * Creates an observation from texts: "a" is a node that is online and has caught up, "a-" is offline, "a~" is
 * online and behind, "a!" is about to stop, and "a*" was removed by an administrator. The first voter is the
 * leader.
 */
function observe(
  voters: string[],
  learners: string[],
  nodes: string[],
  traits: Record<string, Traits> = {},
): RoleObservation {
  return {
    leader: (voters[0] ?? '') as NodeId,
    configuration: { voters: ids(...voters), outgoing: [], learners: ids(...learners) },
    nodes: nodes.map((text): ObservedNode => {
      const id = text.replace(/[-~!*]/, '') as NodeId;
      return {
        id,
        online: !text.endsWith('-'),
        steady: true,
        caughtUp: !/[-~]$/.test(text),
        leaving: text.endsWith('!'),
        removing: text.endsWith('*'),
        failureDomain: null,
        weight: 0,
        cost: 5,
        ...traits[id],
      };
    }),
    roles: { voters: 3, standbys: 2 },
  };
}

/**
 * Parses failure domains: the first letter of each text is the node, the rest its domain, as in domains('a1',
 * 'b2').
 */
function domains(...texts: string[]): Record<string, Traits> {
  return Object.fromEntries(texts.map((text) => [text[0], { failureDomain: text.slice(1) }]));
}

const cases: [string, RoleObservation, { voters: string[]; learners: string[] } | null][] = [
  ['leaves a single node alone', observe(['a'], [], ['a']), null],
  ['makes only one of two nodes a voter', observe(['a'], [], ['a', 'b']), { voters: ['a'], learners: ['b'] }],
  [
    'keeps a single voter in a cluster of two nodes, even if both have caught up',
    observe(['a'], ['b'], ['a', 'b']),
    null,
  ],
  [
    'makes new nodes learners first',
    observe(['a'], [], ['a', 'b~', 'c~']),
    { voters: ['a'], learners: ['b', 'c'] },
  ],
  ['adds two voters only when both have caught up', observe(['a'], ['b', 'c'], ['a', 'b', 'c~']), null],
  [
    'goes from one voter to three in one step',
    observe(['a'], ['b', 'c'], ['a', 'b', 'c']),
    { voters: ['a', 'b', 'c'], learners: [] },
  ],
  [
    'makes the fourth node a standby',
    observe(['a', 'b', 'c'], [], ['a', 'b', 'c', 'd']),
    { voters: ['a', 'b', 'c'], learners: ['d'] },
  ],
  [
    'leaves the sixth node as a spare',
    observe(['a', 'b', 'c'], ['d', 'e'], ['a', 'b', 'c', 'd', 'e', 'f']),
    null,
  ],
  ['keeps a lost voter that no other node can replace', observe(['a', 'b', 'c'], [], ['a', 'b', 'c-']), null],
  [
    'gives the seat of a lost voter to a standby that has caught up',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c-', 'd']),
    { voters: ['a', 'b', 'd'], learners: [] },
  ],
  [
    'does not promote a standby that is behind',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c-', 'd~']),
    null,
  ],
  [
    'makes a returning node a standby',
    observe(['a', 'b', 'd'], [], ['a', 'b', 'c', 'd']),
    { voters: ['a', 'b', 'd'], learners: ['c'] },
  ],
  [
    'gives the seat of a lost standby to a spare',
    observe(['a', 'b', 'c'], ['d', 'e'], ['a', 'b', 'c', 'd-', 'e', 'f']),
    { voters: ['a', 'b', 'c'], learners: ['e', 'f'] },
  ],
  [
    'keeps a lost standby when there is no spare',
    observe(['a', 'b', 'c'], ['d', 'e'], ['a', 'b', 'c', 'd-', 'e']),
    null,
  ],
  [
    'gives the seat of a voter that is about to stop to a standby',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c!', 'd']),
    { voters: ['a', 'b', 'd'], learners: ['c'] },
  ],
  [
    'keeps a voter that is about to stop if no other node can take its seat',
    observe(['a', 'b', 'c'], [], ['a', 'b', 'c!']),
    null,
  ],
  [
    'replaces an offline voter before one that is about to stop',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b!', 'c-', 'd']),
    { voters: ['a', 'b', 'd'], learners: [] },
  ],
  [
    'gives the seat of the only voter to the standby when the voter is about to stop',
    observe(['a'], ['b'], ['a!', 'b']),
    { voters: ['b'], learners: ['a'] },
  ],
  [
    'gives the seat of a removed voter to a standby',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c*', 'd']),
    { voters: ['a', 'b', 'd'], learners: [] },
  ],
  [
    'keeps a removed voter while a spare catches up, because otherwise only one voter would remain',
    observe(['a', 'b', 'c'], [], ['a', 'b', 'c*', 'd~']),
    { voters: ['a', 'b', 'c'], learners: ['d'] },
  ],
  [
    'makes a spare a learner to replace a removed voter, even if no standbys are wanted',
    { ...observe(['a', 'b', 'c'], [], ['a', 'b', 'c*', 'd~']), roles: { voters: 3, standbys: 0 } },
    { voters: ['a', 'b', 'c'], learners: ['d'] },
  ],
  [
    'keeps a removed voter while a standby catches up',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c*', 'd~']),
    null,
  ],
  [
    'drops a removed voter if there are more voters than configured',
    { ...observe(['a', 'b', 'c'], [], ['a', 'b', 'c*', 'd~']), roles: { voters: 1, standbys: 2 } },
    { voters: ['a'], learners: ['b', 'd'] },
  ],
  [
    'does not promote a removed standby',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c-', 'd*']),
    { voters: ['a', 'b', 'c'], learners: [] },
  ],
  [
    'takes the seat from a removed voter, and makes a second voter a standby to keep the number odd',
    observe(['a', 'b', 'c'], [], ['a', 'b', 'c*']),
    { voters: ['a'], learners: ['b'] },
  ],
  [
    'takes the seats from a removed voter and a lost one, to keep the number odd',
    observe(['a', 'b', 'c'], [], ['a', 'b-', 'c*']),
    { voters: ['a'], learners: [] },
  ],
  [
    'gives the seat of a voter that is no longer a member to a standby',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'd']),
    { voters: ['a', 'b', 'd'], learners: [] },
  ],
  [
    'takes the seat from a removed standby',
    observe(['a'], ['b'], ['a', 'b*']),
    { voters: ['a'], learners: [] },
  ],
  [
    'gives the seat of the only voter to the standby when the voter is removed',
    observe(['a'], ['b'], ['a*', 'b']),
    { voters: ['b'], learners: [] },
  ],
  ['keeps the last voter even if it is removed', observe(['a'], [], ['a*']), null],
  [
    'prefers a standby in a failure domain without a voter',
    observe(['a', 'b', 'c'], ['d', 'e'], ['a', 'b', 'c-', 'd', 'e'], domains('a1', 'b2', 'c3', 'd1', 'e3')),
    { voters: ['a', 'b', 'e'], learners: ['d'] },
  ],
  [
    'prefers the standby with the lowest weight',
    observe(['a', 'b', 'c'], ['d', 'e'], ['a', 'b', 'c-', 'd', 'e'], { d: { weight: 5 } }),
    { voters: ['a', 'b', 'e'], learners: ['d'] },
  ],
  [
    'prefers the standby with a much lower cost',
    observe(['a', 'b', 'c'], ['d', 'e'], ['a', 'b', 'c-', 'd', 'e'], { d: { cost: 300 } }),
    { voters: ['a', 'b', 'e'], learners: ['d'] },
  ],
  [
    'moves a seat to a failure domain without a voter, but not the seat of the leader',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c', 'd'], domains('a1', 'b1', 'c2', 'd3')),
    { voters: ['a', 'c', 'd'], learners: ['b'] },
  ],
  [
    'moves no voter while a standby is offline',
    observe(['a', 'b', 'c'], ['d', 'e'], ['a', 'b', 'c', 'd', 'e-'], domains('a1', 'b1', 'c2', 'd3', 'e3')),
    null,
  ],
  [
    'moves no seat to an unstable node',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c', 'd'], {
      ...domains('a1', 'b1', 'c2', 'd3'),
      d: { failureDomain: '3', steady: false },
    }),
    null,
  ],
  [
    'replaces a standby by a spare in a failure domain without a seat',
    observe(
      ['a', 'b', 'c'],
      ['d', 'e'],
      ['a', 'b', 'c', 'd', 'e', 'f'],
      domains('a1', 'b1', 'c1', 'd1', 'e1', 'f2'),
    ),
    { voters: ['a', 'b', 'c'], learners: ['d', 'f'] },
  ],
  [
    'moves the seat of the node with the highest weight to one with a lower weight',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c', 'd'], { b: { weight: 5 }, c: { weight: 9 } }),
    { voters: ['a', 'b', 'd'], learners: ['c'] },
  ],
  [
    'prefers more failure domains to lower weights',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c', 'd'], {
      ...domains('a1', 'b2', 'd1'),
      c: { failureDomain: '3', weight: 9 },
    }),
    null,
  ],
  [
    'does not move a seat for a small difference in cost',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c', 'd'], { b: { cost: 30 }, d: { cost: 10 } }),
    null,
  ],
  [
    'moves a seat to a node with a much lower cost',
    observe(['a', 'b', 'c'], ['d'], ['a', 'b', 'c', 'd'], { b: { cost: 400 }, d: { cost: 10 } }),
    { voters: ['a', 'c', 'd'], learners: ['b'] },
  ],
];

for (const [name, observation, expected] of cases) {
  t.test(`planRoles ${name}`, async (t) => t.same(planRoles(observation), expected));
}

const anyNode = fc.record({
  online: fc.boolean(),
  steady: fc.boolean(),
  caughtUp: fc.boolean(),
  leaving: fc.boolean(),
  removing: fc.constant(false),
  failureDomain: fc.constantFrom(null, '1', '2', '3'),
  weight: fc.constantFrom(0, 0, 1, 5),
  cost: fc.constantFrom(null, 1, 5, 30, 200, 1000),
  role: fc.constantFrom('voter', 'learner', 'none'),
});

const anyObservation = fc
  .record({
    others: fc.array(anyNode, { maxLength: 8 }),
    standbys: fc.constantFrom(0, 2),
    voters: fc.constantFrom(1, 3, 5),
  })
  .map(({ others, ...roles }): RoleObservation => {
    const all = others.map((each, i) => ({ ...each, id: `n${i}` as NodeId }));
    const withRole = (role: string): NodeId[] =>
      all.filter((each) => each.role === role).map((each) => each.id);
    const voters = [...ids('leader'), ...withRole('voter')];
    if (voters.length % 2 === 0) voters.pop();
    const well = { online: true, steady: true, caughtUp: true, leaving: false, removing: false };
    const leader = { ...well, weight: 3, cost: 50 };
    return {
      leader: 'leader' as NodeId,
      configuration: { voters, outgoing: [], learners: withRole('learner') },
      nodes: [{ id: 'leader' as NodeId, failureDomain: '1', ...leader }, ...all],
      roles,
    };
  });

/** Applies one plan after the other until `planRoles` returns null. Returns all steps. */
function walk(observation: RoleObservation): { before: RoleObservation; plan: RolePlan }[] {
  const steps: { before: RoleObservation; plan: RolePlan }[] = [];
  let before = observation;
  for (let plan = planRoles(before); plan !== null; plan = planRoles(before)) {
    // No observation here needs more than 48 plans.
    if (steps.length > 48) throw new Error('the plans do not come to an end');
    steps.push({ before, plan });
    before = { ...before, configuration: { ...plan, outgoing: [] } };
  }
  return steps;
}

t.test(
  'planRoles keeps the leader, keeps the number of voters odd, never reduces that number, and terminates',
  async (_t) => {
    await fc.assert(
      fc.property(anyObservation, (observation) => {
        for (const { before, plan } of walk(observation)) {
          if (plan.voters.length % 2 === 0) throw new Error('an even number of voters');
          if (plan.voters.length < before.configuration.voters.length)
            throw new Error('the plan has fewer voters than before');
          if (!plan.voters.includes('leader' as NodeId)) throw new Error('the leader lost its seat');
        }
      }),
      { numRuns: 3000 },
    );
  },
);

t.test(
  'planRoles makes a node a voter only if it is a standby, online, caught up and not about to stop',
  async (_t) => {
    await fc.assert(
      fc.property(anyObservation, (observation) => {
        for (const { before, plan } of walk(observation)) {
          const promoted = plan.voters.filter((id) => !before.configuration.voters.includes(id));
          for (const id of promoted) {
            const node = before.nodes.find((each) => each.id === id);
            const isFit = node?.online && node.caughtUp && !node.leaving;
            if (!isFit || !before.configuration.learners.includes(id))
              throw new Error(`${id} is not fit to vote`);
          }
        }
      }),
      { numRuns: 3000 },
    );
  },
);

t.test(
  'planRoles demotes one healthy voter at a time, and only while all voters and standbys are healthy',
  async (_t) => {
    await fc.assert(
      fc.property(anyObservation, (observation) => {
        const isUp = (id: NodeId): boolean =>
          before.nodes.some((node) => node.id === id && node.online && !node.leaving);
        let before = observation;
        for (const step of walk(observation)) {
          before = step.before;
          const { voters, learners } = before.configuration;
          const unseated = voters.filter((id) => isUp(id) && !step.plan.voters.includes(id));
          if (unseated.length > 1) throw new Error('two healthy voters were moved at once');
          if (unseated.length === 1 && ![...voters, ...learners].every(isUp)) {
            throw new Error('a healthy voter was moved while another node was offline or about to stop');
          }
        }
      }),
      { numRuns: 3000 },
    );
  },
);

t.test('planRoles takes all roles from removed nodes, and keeps an odd number of voters', async (_t) => {
  await fc.assert(
    fc.property(anyObservation, fc.array(fc.boolean(), { maxLength: 8 }), (well, removed) => {
      const nodes = well.nodes.map((node, i) => ({ ...node, removing: removed[i - 1] ?? false }));
      const observation = { ...well, nodes };
      const first = walk(observation).at(-1)?.plan ?? observation.configuration;
      // Now the learners catch up.
      const later = {
        ...observation,
        configuration: { ...first, outgoing: [] },
        nodes: nodes.map((node) => ({ ...node, caughtUp: node.online })),
      };
      const { voters, learners } = walk(later).at(-1)?.plan ?? first;
      if (voters.length % 2 === 0) throw new Error('an even number of voters');
      const seated = [...voters, ...learners];
      if (nodes.some((node) => node.removing && seated.includes(node.id)))
        throw new Error('a removed node has a seat');
    }),
    { numRuns: 3000 },
  );
});

t.test(
  'planRoles spreads the voters over as many failure domains as possible if all nodes are healthy',
  async (t) => {
    await fc.assert(
      fc.property(fc.array(fc.constantFrom('1', '2', '3'), { minLength: 2, maxLength: 8 }), (others) => {
        const present = { online: true, steady: true, caughtUp: true, leaving: false, removing: false };
        const well = { ...present, weight: 0, cost: 5 };
        const nodes = ['1', ...others].map((failureDomain, i) => ({
          id: `n${i}` as NodeId,
          failureDomain,
          ...well,
        }));
        const configuration = { voters: ids('n0', 'n1', 'n2'), outgoing: [], learners: [] };
        const roles = { voters: 3, standbys: 2 };
        const steps = walk({ leader: 'n0' as NodeId, configuration, nodes, roles });
        const voters = steps.at(-1)?.plan.voters ?? configuration.voters;
        const reached = new Set(
          nodes.filter(({ id }) => voters.includes(id)).map((node) => node.failureDomain),
        );
        t.equal(reached.size, Math.min(3, new Set(nodes.map((node) => node.failureDomain)).size));
      }),
      { numRuns: 300 },
    );
  },
);

t.test('planRoles seats one witness, but never as the only voter', async (t) => {
  const witness = { isWitness: true, cost: 500 };
  const votersOf = (voters: string, learners: string, traits = {}) =>
    planRoles(
      observe([...voters], [...learners], [...voters, ...learners], { v: witness, w: witness, ...traits }),
    )?.voters.join('');
  t.equal(votersOf('w', 'a'), 'a');
  t.equal(votersOf('a', 'w'), undefined);
  t.equal(votersOf('w', 'ab'), 'abw');
  t.equal(votersOf('abw', 'c'), undefined, 'a faster machine does not take its seat');
  t.equal(votersOf('abw', 'c', domains('a1', 'b2', 'c3')), 'abc');
  t.equal(votersOf('avw', 'b'), 'abv');
});
