import t from 'tap';
import { type FeatureReport, knownFeatures, knowsAll, planFeatures } from './features.ts';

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

t.test('knowsAll returns false if a member has reported, but lacks a feature that is on', async (t) => {
  t.equal(knowsAll([], earlier), true);
  t.equal(knowsAll(knownFeatures, earlier), false);
  t.equal(knowsAll([...knownFeatures, 'of-a-later-version'], present), false);
  t.equal(knowsAll(knownFeatures, null), true, 'a member without a report may hold data');
});
