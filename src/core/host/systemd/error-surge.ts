// Tells from a unit's errors in each slot of time whether it suddenly logs many more than is usual for it.
//
// Invariant: a surge does not change what is usual, so it lasts as long as the errors do.
import { limits } from '../../base/limits.ts';

const { errorsMin, errorsFactor, surgeSlots, learningSlots, usualSlots } = limits.systemd;

export type SavedSurge = readonly [usual: number, isOn: boolean];

export class ErrorSurge {
  /** The errors in a slot. */
  #usual = 0;
  #slotsToLearn: number;
  /** The slots in a row that speak against the current state. */
  #streak = 0;
  isOn = false;

  /** @param wasQuiet true if the unit was seen to run without errors. Otherwise its first errors show what is usual. */
  constructor(wasQuiet: boolean) {
    this.#slotsToLearn = wasQuiet ? 0 : learningSlots;
  }

  /** Continues where `saved` has left off. */
  static restore([usual, isOn]: SavedSurge): ErrorSurge {
    const surge = new ErrorSurge(true);
    surge.#usual = Number(usual) || 0;
    surge.isOn = isOn;
    return surge;
  }

  /** Null while it learns. The figure is rounded, so that it seldom changes. */
  get saved(): SavedSurge | null {
    return this.#slotsToLearn > 0 ? null : [Math.round(this.#usual), this.isOn];
  }

  /** @param isStarting true if the unit has just been started. */
  observe(errors: number, isStarting: boolean): void {
    if (this.#slotsToLearn > 0) {
      this.#slotsToLearn--;
      this.#usual = Math.max(this.#usual, errors);
      return;
    }
    const bar = Math.max(errorsMin, errorsFactor * this.#usual);
    const speaksAgainst = this.isOn ? errors < bar / 2 : errors >= bar && !isStarting;
    this.#streak = speaksAgainst ? this.#streak + 1 : 0;
    if (!this.isOn && errors < bar) this.#usual += (errors - this.#usual) / usualSlots;
    if (this.#streak < (this.isOn ? 2 * surgeSlots : surgeSlots)) return;
    this.isOn = !this.isOn;
    this.#streak = 0;
  }
}
