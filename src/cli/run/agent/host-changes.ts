// Connects an agent to what tells it about the changes of its host.
import { annotateChanges, type ChangePorts } from '../../../actors/agent/watch/changes/annotate-changes.ts';
import { counterFileAt } from '../../../actors/agent/watch/host/counter-file.ts';
import { rpm } from '../../../actors/transports/host/rpm.ts';
import { type Flag, isOn, type Values } from '../../common/flags.ts';

export const annotateFlag: Flag = {
  value: 'on|off',
  default: 'on',
  help: 'annotate boots, changed packages, new images of containers, and restarts of units',
};

/** Returns the function that starts it. @throws VedetteError INVALID_ARGUMENT */
export function changesOf(values: Values) {
  const isWanted = isOn(values, 'annotate');
  return (ports: Omit<ChangePorts, 'fileOf' | 'rpm'>, mayWrite: () => boolean) => {
    const fileOf = (name: string) => counterFileAt(`${values.text('data')}/changes-${name}`, { mayWrite });
    return isWanted ? annotateChanges({ ...ports, rpm, fileOf }) : null;
  };
}
