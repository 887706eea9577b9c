import t from 'tap';
import { oldestProtocol, protocol } from '../../base/protocol.ts';
import { type FeatureReport, isOutdated, knownFeatures, planFeatures } from './features.ts';
import { reportSchema } from './reports.ts';

const present: FeatureReport = { features: knownFeatures, isOnTrial: false };
const earlier: FeatureReport = { features: [], isOnTrial: false };

t.test('planFeatures returns a feature if all members know it and no member is on trial', async (t) => {
  t.same(planFeatures([], [present, present, present]), knownFeatures);
  t.same(
    planFeatures([], [present, earlier, present]),
    [],
    'a feature stays off while one member has an earlier version',
  );
  t.same(
    planFeatures([], [present, null, present]),
    [],
    'a feature stays off while one member has not reported',
  );
  t.same(
    planFeatures([], [present, { ...present, isOnTrial: true }]),
    [],
    'a feature stays off while one member may return to its previous version',
  );
  t.same(
    planFeatures(knownFeatures, [present, present]),
    [],
    'a feature that is on is not switched on again',
  );
  t.same(planFeatures([], []), [], 'no feature is switched on before there is a roster');
});

const reportOf = (more: object) =>
  reportSchema.parse({ name: 'a', version: '9', port: 1, appliedIndex: 0, ...more });

t.test('isOutdated returns true if a member has reported, but lacks a feature that is on', async (t) => {
  t.equal(isOutdated([], reportOf({ protocol })), false);
  t.equal(isOutdated(knownFeatures, reportOf({ protocol })), true);
  t.equal(isOutdated([...knownFeatures, 'of-a-later-version'], reportOf({ protocol, ...present })), true);
  t.equal(isOutdated(knownFeatures, null), false, 'a member without a report may hold data');
});

t.test('isOutdated returns true for a protocol that is too old, even with all features', async (t) => {
  t.equal(isOutdated(knownFeatures, reportOf({ ...present, team: 'digest' })), true, '0.4.0');
  t.equal(isOutdated([], reportOf({})), true, '0.1.0');
  t.equal(isOutdated([], reportOf({ protocol: oldestProtocol - 1 })), true);
  t.equal(isOutdated(knownFeatures, reportOf({ ...present, knowsKubeconfigs: true })), false, '0.5.0');
});
