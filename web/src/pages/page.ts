// The interface of a page. Each page has a folder that exports one, and is listed in pages/index.ts.
import type { Component } from 'solid-js';
import type { Section } from '../frame/sections.ts';

export interface Page {
  /** Matches the whole path. The first group, if any, is passed to the page as `id`. */
  readonly path: RegExp;
  readonly section: Section;
  /** The part of the manual that the bar links to: the path in `docs` without `.md`, and with a heading if needed. */
  readonly manual?: string;
  /** The title of the browser tab. */
  readonly title: (id: string) => string;
  /** The keyboard shortcuts of the page, shown at its foot. */
  readonly keys: readonly (readonly [key: string, does: string])[];
  readonly view: Component<{ id: string }>;
}
