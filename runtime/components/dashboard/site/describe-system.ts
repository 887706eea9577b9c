/**
 * Describes addons and updates. The settings of addons are left out, because URLs in them may be private.
 * Pure.
 */
import type { AddonStatus, AddonsAnswer } from '../../../admin/addons.ts';
import type { RolloutAnswer, SystemStatus } from '../../../admin/protocol.ts';
import { addons, isAddonName } from '../../../config/addons/list.ts';
import type { State } from '../../site-copy/state.ts';
import type { SystemView } from '../views.ts';
import { withServer } from './describe-site.ts';
import type { Reports } from './observer.ts';

const addonStates: Readonly<Record<AddonStatus['state'], State>> = {
  disabled: { tone: 'neutral', text: 'Off' },
  starting: { tone: 'neutral', text: 'Starting' },
  stopping: { tone: 'neutral', text: 'Stopping' },
  waiting: { tone: 'warning', text: 'Waiting' },
  degraded: { tone: 'warning', text: 'Degraded' },
  running: { tone: 'good', text: 'Running' },
};

export function describeSystem(
  reports: Reports,
  answer: AddonsAnswer | null,
  rollout: RolloutAnswer | null,
): SystemView {
  const { own, others } = reports;
  return {
    addons: (answer?.addons ?? []).map(({ name, state, details, problems }) => ({
      name,
      summary: isAddonName(name) ? addons[name].summary : '',
      state: addonStates[state],
      lines: [...problems, ...details],
      command: state === 'disabled' ? withServer(`trivet enable ${name}`, reports) : '',
    })),
    updates: {
      lines: rolloutLines(rollout),
      command: withServer(`trivet update ${rollout?.paused ? 'resume' : 'status'}`, reports),
      machines: own.nodes.map(({ id, name, version }) => {
        const report = [own, ...others].find(({ self }) => self.id === id);
        if (report?.system) return { name, ...describeSlots(report.system) };
        return {
          name,
          text: `Trivet ${version}`,
          state: { tone: 'neutral', text: report ? 'Runs no image' : 'Unknown' },
        };
      }),
    },
  };
}

function rolloutLines(rollout: RolloutAnswer | null): readonly string[] {
  if (rollout === null) return ['The state of the updates cannot be read now.'];
  const { sources, text, paused, pin, problems } = rollout;
  const limits = [
    sources.length === 0 ? 'This site has no update source, so it does not update by itself.' : '',
    paused ? 'Updates are paused.' : '',
    pin === null ? '' : `The highest allowed version is ${pin}.`,
  ];
  return [text, ...limits, ...problems].filter((line) => line !== '');
}

function describeSlots({ name, version, state, other }: SystemStatus): { text: string; state: State } {
  const text = `${name} ${version}${other?.version ? `, with ${other.version} in the other slot` : ''}`;
  if (state === 'trial') return { text, state: { tone: 'warning', text: 'On trial' } };
  if (other?.state === 'failed') return { text, state: { tone: 'warning', text: 'Rolled back' } };
  if (other?.state === 'trial' || other?.state === 'staged')
    return { text, state: { tone: 'neutral', text: 'Waits for a restart' } };
  return {
    text,
    state: state === 'good' ? { tone: 'good', text: 'Good' } : { tone: 'neutral', text: 'Unknown' },
  };
}
