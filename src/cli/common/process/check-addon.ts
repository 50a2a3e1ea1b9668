import { addonProblem } from '../../../actors/base/stores/native-functions.ts';
import { warn } from './log.ts';

export function warnOfBrokenAddon(): void {
  if (addonProblem !== null) warn(addonProblem);
}
