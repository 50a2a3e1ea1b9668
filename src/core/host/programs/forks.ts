// Estimates how many private pages a forked process still shares with its parent. The kernel counts them as resident in both, and tells the
// truth only to root, in a file that is slow to read.
//
// A process stops sharing a page when it frees it, or when it writes to it, which takes a page fault. So each fault that has not made the
// process larger counts as a copy. Some faults copy nothing, so over time the estimate rises towards the kernel's figure.

export interface Pages {
  /** The resident pages that belong to no file and no shared memory. */
  readonly privatePages: number;
  readonly faults: number;
}

const lostSince = (then: Pages, now: Pages): number =>
  Math.max(0, now.faults - then.faults - (now.privatePages - then.privatePages));

export class Fork {
  readonly #child: Pages;
  readonly #parent: Pages;

  /** Takes both processes as they are when the child is first seen. The faults of a child count from its fork. */
  constructor(child: Pages, parent: Pages) {
    this.#child = { privatePages: Math.min(child.privatePages, parent.privatePages), faults: 0 };
    this.#parent = { privatePages: parent.privatePages, faults: parent.faults };
  }

  /** The pages that the child still has from its parent. */
  inherited(child: Pages): number {
    return Math.max(0, this.#child.privatePages - lostSince(this.#child, child));
  }

  /** Those of them that the parent no longer has. Its children share them. @param parent null if it has ended. */
  leftBehind(child: Pages, parent: Pages | null): number {
    return Math.min(
      this.inherited(child),
      parent === null ? Number.POSITIVE_INFINITY : lostSince(this.#parent, parent),
    );
  }
}
