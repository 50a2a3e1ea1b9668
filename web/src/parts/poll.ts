// Repeats a request until the calling component is removed. Each request starts after the response to the previous one.
import { onCleanup } from 'solid-js';

export function poll(everyMs: () => number, ask: () => Promise<void>): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isOver = false;

  async function turn(): Promise<void> {
    await ask();
    if (!isOver) timer = setTimeout(() => void turn(), everyMs());
  }

  void turn();
  onCleanup(() => {
    isOver = true;
    clearTimeout(timer);
  });
}
